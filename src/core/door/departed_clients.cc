#include "core/door/departed_clients.h"

#include <utility>

#include "core/door/request_outcome.h"

namespace hs {
namespace {

// The kernel's times are rounded to its ticks. A connection's closing time differs by less than this between listings.
constexpr Duration kClosingJitter = 250ms;

bool IsAbandonedWait(Duration waited) { return waited >= kClientWaited && waited < kPollWaited; }

}  // namespace

bool DepartedClients::RecordSockets(Time now, const std::vector<PeerClosedSocket>& sockets) {
  std::erase_if(clients_, [](const auto& entry) { return !entry.second.listed; });
  for (auto& [peer, client] : clients_) client.listed = false;
  bool countable = false;
  for (const PeerClosedSocket& socket : sockets) {
    const bool unanswered = socket.received_ago <= socket.sent_ago;
    const Client seen{now - socket.closed_ago, unanswered ? socket.received_ago - socket.closed_ago : 0s};
    const auto known = clients_.find(socket.peer);
    if (known != clients_.end() && seen.closed_at - known->second.closed_at < kClosingJitter) {
      known->second.listed = true;
      continue;
    }
    clients_.insert_or_assign(socket.peer, seen);
    countable = countable || IsAbandonedWait(seen.waited);
  }
  return countable;
}

bool DepartedClients::CountOpenRequest(const Endpoint& client) {
  const auto found = clients_.find(client);
  return found != clients_.end() && IsAbandonedWait(found->second.waited) &&
         !std::exchange(found->second.counted, true);
}

bool DepartedClients::CountEndedRequest(const Endpoint& client, Time began, Time responded) {
  if (!HasLeft(client, began, responded)) return false;
  Client& known = clients_.at(client);
  return IsAbandonedWait(known.closed_at - began) && !std::exchange(known.counted, true);
}

bool DepartedClients::HasLeft(const Endpoint& client, Time began, Time responded) const {
  const auto found = clients_.find(client);
  return found != clients_.end() && found->second.closed_at - began >= kClientWaited &&
         found->second.closed_at < responded;
}

}  // namespace hs
