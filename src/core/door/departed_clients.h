// Remembers the HTTP/1 clients that have closed their connection while their request was in flight. Pure.
//
// HAProxy does not report that, since a client may close its sending side and still wait for the response. The kernel
// knows when the FIN came. A FIN that follows the request by kClientWaited or more means that the client has left.
// No request is cancelled, so a client that half-closes late is only miscounted.
//
// Invariants:
//  1. Each departure is counted at most once.
//  2. A client is forgotten after two listings that lack its socket.
#pragma once

#include <map>
#include <vector>

#include "base/endpoint.h"
#include "base/time.h"

namespace hs {

// A socket that its peer has closed, and that is still open on this box.
struct PeerClosedSocket {
  Endpoint peer;
  // The time since the FIN, since data was last received, and since data was last sent or the connection began.
  Duration closed_ago{}, received_ago{}, sent_ago{};
};

class DepartedClients {
 public:
  // Returns whether a client that was not listed before can be counted by CountOpenRequest.
  bool RecordSockets(Time now, const std::vector<PeerClosedSocket>& sockets);

  // Both count a request of `client` as abandoned if the client has left, unless it may have held a long poll.
  // They return whether this call counted it.
  //
  // For a request in flight, only the socket shows when it began. TLS sends data when it closes, which hides that.
  bool CountOpenRequest(const Endpoint& client);
  bool CountEndedRequest(const Endpoint& client, Time began, Time responded);

  // Returns whether the client left while it waited for this response.
  bool HasLeft(const Endpoint& client, Time began, Time responded) const;

 private:
  struct Client {
    Time closed_at;
    Duration waited{};  // from its last data to its FIN; 0 if a response followed that data
    bool listed = true;
    bool counted = false;
  };

  std::map<Endpoint, Client> clients_;
};

}  // namespace hs
