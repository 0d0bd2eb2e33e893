#include "core/observation/syslog_hosts.h"

#include <algorithm>
#include <utility>

namespace hs {

void SyslogHosts::Follow(const DoorTable& table, std::uint16_t port) {
  in_cluster_ = false;
  bool has_servers = false;
  std::set<std::string> hosts;
  for (const DoorService& service : table.services) {
    if (std::ranges::none_of(service.ports,
                             [&](const PublishedPort& one) { return one.port == port && !one.udp; }))
      continue;
    in_cluster_ = true;
    has_servers = has_servers || !service.servers.empty();
    for (const DoorServer& server : service.servers) {
      const auto is_away = [&](const DoorReplica& one) {
        return !one.reachable && one.node.Hex() == server.name;
      };
      if (server.state == ServerState::kReady && std::ranges::none_of(service.replicas, is_away))
        hosts.insert(server.tls ? server.name : "");
    }
  }
  // A proxy without servers closes each connection at once, which confirms nothing.
  is_away_ = has_servers && hosts.empty();
  owed_ = in_cluster_ && (owed_ || is_away_ || !std::ranges::includes(hosts, hosts_));
  hosts_ = std::move(hosts);
}

SyslogHosts::Action SyslogHosts::Step(Time now, bool stops) {
  constexpr Duration kSettleTime = 40s;  // By default, Linux writes dirty pages within 35 s.
  if (is_away_) return Action::kWait;
  if (std::exchange(owed_, false)) return Action::kRepeat;
  if (!in_cluster_ || stops) return Action::kSettleAll;
  if (now < settle_at_) return Action::kWait;
  settle_at_ = now + kSettleTime;
  return Action::kSettleOlder;
}

}  // namespace hs
