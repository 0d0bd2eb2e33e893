#include "runtime/doctor/filter_facts.h"

#include <algorithm>
#include <optional>
#include <string>

#include "core/firewall/verdict.h"
#include "runtime/doctor/egress.h"
#include "runtime/network/box_firewall.h"
#include "runtime/network/wires.h"

namespace hs::doctor {
namespace {

struct Sender {
  std::string name;  // empty: anybody
  std::string interface;
  std::optional<std::uint32_t> address;
};

std::vector<Sender> SendersOf(const std::vector<PathFacts>& paths) {
  std::vector<Sender> senders;
  for (const PathFacts& path : paths) {
    // The address from which such a box comes is its router's, and unknown.
    if (path.dials_out || !path.address.ip.IsV4()) continue;
    const std::string interface = EgressTo(path.address.ip).value_or(Egress{}).interface;
    senders.push_back({path.name, interface, NumberOf(path.address.ip)});
  }
  if (senders.empty()) senders.emplace_back();
  return senders;
}

FilterFault::Tool ToolOf(const firewall::Table& table) {
  const auto has = [&](const char* chain) {
    return std::ranges::find(table.chains, chain, &firewall::Chain::name) != table.chains.end();
  };
  if (table.name.ends_with(" firewalld")) return FilterFault::Tool::kFirewalld;
  if (has("ufw-user-input")) return FilterFault::Tool::kUfw;
  if (table.legacy) return FilterFault::Tool::kIptablesLegacy;
  return table.name == "ip filter" && has("INPUT") ? FilterFault::Tool::kIptables : FilterFault::Tool::kNft;
}

void AddPortOnce(std::vector<UsedPort>& ports, const UsedPort& port) {
  if (std::ranges::find(ports, port.use, &UsedPort::use) == ports.end()) ports.push_back(port);
}

void NoteClosed(const firewall::Table& table, const firewall::Packet& packet, const UsedPort& port,
                const Sender& sender, FirewallFacts& facts) {
  for (const firewall::Chain& chain : table.chains) {
    if (chain.hook != firewall::Hook::kInput || !FindDrop(table, chain, packet)) continue;
    const std::string name = table.name + " " + chain.name;
    auto fault = std::ranges::find_if(facts.closed, [&](const FilterFault& known) {
      return known.chain == name && known.senders.empty() == sender.name.empty();
    });
    if (fault == facts.closed.end()) fault = facts.closed.insert(fault, {ToolOf(table), name, {}, {}});
    AddPortOnce(fault->ports, port);
    if (!sender.name.empty() && std::ranges::find(fault->senders, sender.name) == fault->senders.end())
      fault->senders.push_back(sender.name);
  }
}

void JudgeFor(const firewall::Ruleset& rules, const IpAddress& own, const UsedPort& port,
              const Sender& sender, FirewallFacts& facts) {
  firewall::Packet packet{.in = sender.interface, .source = sender.address};
  packet.protocol = port.udp() ? "udp" : "tcp";
  packet.port = std::max(port.first, port.last);
  // Rules may limit these two to some senders on purpose, and discovery goes to a multicast address.
  const bool for_boxes = port.use != PortUse::kDoor && port.use != PortUse::kDiscovery;
  if (for_boxes && !own.IsUnspecified()) packet.destination = NumberOf(own);
  for (const firewall::Table& table : rules) {
    const firewall::Verdict verdict = Judge(table, packet);
    if (verdict == firewall::Verdict::kBlocked) NoteClosed(table, packet, port, sender, facts);
    if (verdict == firewall::Verdict::kUncertain && for_boxes) AddPortOnce(facts.uncertain, port);
  }
}

}  // namespace

FirewallFacts LookAtFirewall(const IpAddress& own, const std::vector<UsedPort>& ports,
                             const std::vector<PathFacts>& paths) {
  if (ports.empty()) return {};
  if (!own.IsV4()) return {.error = "rules for IPv6 are not evaluated"};
  const Result<firewall::Ruleset> rules = ReadBoxRules();
  if (!rules) return {.error = rules.error().message};
  FirewallFacts facts;
  const std::vector<Sender> boxes = SendersOf(paths), anybody(1);
  for (const UsedPort& port : ports) {
    for (const Sender& sender : port.use == PortUse::kDoor ? anybody : boxes)
      JudgeFor(*rules, own, port, sender, facts);
  }
  return facts;
}

}  // namespace hs::doctor
