// Published UDP ports over IPv6. Containers listen on IPv4, so the kernel cannot translate these datagrams.
//
// Each client gets a socket of its own to the target, by which answers find their way back. They come from the address that
// the client asked. A client is forgotten after 2 minutes of silence, or when it is the most silent of 4,096.
#pragma once

#include <netinet/in.h>

#include <chrono>
#include <list>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/network/carrier/box_socket.h"

namespace hs {

class UdpPorts {
 public:
  using Moment = std::chrono::steady_clock::time_point;

  UdpPorts();
  // Each second, and when `wanted` changes. Answers the ports that cannot be opened, in words.
  std::vector<std::string> Keep(Moment now, const std::map<Endpoint, Endpoint>& wanted);
  // Readable when Serve has work.
  int fd() const { return events_.get(); }
  void Serve(Moment now);

 private:
  struct Port {
    Fd socket;
    Endpoint to;
  };
  using ClientKey = std::tuple<int, Endpoint, IpAddress>;  // the port's socket, the client, the address asked
  struct Client {
    ClientKey key;
    SocketName name;
    in6_pktinfo asked{};
    Fd socket;
    Moment active;
  };
  using Clients = std::list<Client>;

  bool Watch(const Fd& socket);
  void FromClient(Moment now, const Port& port);
  void FromTarget(Moment now, Clients::iterator client);
  void Forget(Clients::iterator client);

  Fd events_;
  std::map<Endpoint, Port> ports_;
  std::map<int, const Port*> port_of_socket_;
  Clients clients_;  // the most silent first
  std::map<ClientKey, Clients::iterator> by_key_;
  std::map<int, Clients::iterator> by_socket_;
  std::string buffer_;
};

}  // namespace hs
