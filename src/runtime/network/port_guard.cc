#include "runtime/network/port_guard.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <fstream>

#include "core/network/container_ports.h"
#include "runtime/network/rules.h"
#include "runtime/os/spawn.h"
#include "runtime/process/ports.h"

namespace hs {
namespace {

constexpr Duration kGuardLook = 5s;  // whether the kernel still has the table
constexpr std::uint16_t kUsualPortsFirst = 32768;

std::string ListOf(const std::vector<std::string>& words) {
  return words.empty() ? "" : fmt::format("elements = {{ {} }}", fmt::join(words, ", "));
}

bool IsLoopback(const IpAddress& ip) {
  return ip.IsV4() ? ip.bytes[12] == 127 : ip == IpAddress::Parse("::1").value_or(IpAddress{});
}

bool GivesOutHighPorts() {
  int first = 0, last = 0;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> first >> last;
  return last >= kContainerPortsFirst;
}

// Translation makes the kernel track all connections, so a box that needs none gets no chain. It goes before that of rules.h.
std::string RenderSourcePorts(const GuardedPorts& ports) {
  if (!ports.containers && !ports.high_ports) return {};
  const bool v4 = ports.box.IsV4();
  std::vector<std::string> doors;
  for (const Endpoint& door : ports.doors)
    if (door.ip.IsV4() == v4) doors.push_back(fmt::format("{} . {}", door.ip.ToString(), door.port));
  return fmt::format(R"(  set doors {{ type {type} . inet_service; {doors} }}
  chain source_port {{
    iifname "hs-*" meta l4proto tcp masquerade to :{first}-65535
    {family} saddr {box} tcp sport >= {first} snat {family} to {lower}-{last}
  }}
  chain leaving {{
    type nat hook postrouting priority srcnat - 5;
    oif lo accept
    {family} daddr . tcp dport @doors goto source_port
    {family} daddr @members tcp dport {processes} goto source_port
  }}
)",
                     fmt::arg("family", v4 ? "ip" : "ip6"), fmt::arg("type", v4 ? "ipv4_addr" : "ipv6_addr"),
                     fmt::arg("doors", ListOf(doors)), fmt::arg("first", kContainerPortsFirst),
                     fmt::arg("last", kContainerPortsFirst - 1), fmt::arg("box", ports.box.ToString()),
                     fmt::arg("lower", Endpoint{ports.box, kUsualPortsFirst}.ToString()),
                     fmt::arg("processes", fmt::format("{}-{}", kReplicaPortMin, kReplicaPortMax - 1)));
}

}  // namespace

std::string RenderGuard(const GuardedPorts& ports) {
  const bool v4 = ports.box.IsV4();
  std::vector<std::string> members, closed;
  for (const IpAddress& ip : ports.members)
    if (ip.IsV4() == v4) members.push_back(ip.ToString());
  for (const std::uint16_t port : ports.closed) closed.push_back(std::to_string(port));
  // On all addresses of the box, of both families: not every program listens only where it was told to.
  return fmt::format(R"(table inet {table} {{ }}
delete table inet {table}
table inet {table} {{
  set members {{ type {type}; {members} }}
  set closed {{ type inet_service; {closed} }}
  chain arriving {{
    type filter hook input priority filter;
    iif lo accept
    {family} saddr @members tcp sport < {first} accept
    tcp dport @closed drop
  }}
{leaving}}}
)",
                     fmt::arg("first", kContainerPortsFirst), fmt::arg("leaving", RenderSourcePorts(ports)),
                     fmt::arg("family", v4 ? "ip" : "ip6"), fmt::arg("table", ports.table),
                     fmt::arg("type", v4 ? "ipv4_addr" : "ipv6_addr"), fmt::arg("members", ListOf(members)),
                     fmt::arg("closed", ListOf(closed)));
}

PortGuard::PortGuard(NodeId node, IpAddress box) { ports_ = {"hsp_" + node.Short(), box, {}, {}}; }

PortGuard::~PortGuard() { thread_.join(); }

std::string PortGuard::WhyNot() const {
  if (IsLoopback(ports_.box) || ports_.box.IsUnspecified()) return "";
  const std::string open =
      "any host on the network can connect to this box's services that run without a container: ";
  if (geteuid() != 0) return open + "only an agent run by root can firewall their ports";
  return FindProgram("nft").empty() ? open + "nft is missing; apt-get install nftables" : "";
}

void PortGuard::Apply(Time now, std::set<IpAddress> members, std::set<std::uint16_t> closed,
                      std::set<Endpoint> doors, bool containers) {
  if (IsLoopback(ports_.box) || !WhyNot().empty()) return;
  GuardedPorts wanted{ports_.table, ports_.box, std::move(members), std::move(closed), std::move(doors)};
  wanted.containers = containers || ports_.containers;  // they outlast their services
  wanted.high_ports = GivesOutHighPorts();
  const bool changed = wanted != ports_;
  if (!changed && (now < look_at_ || (wanted.closed.empty() && !wanted.containers))) return;
  look_at_ = wanted.containers ? now : now + kGuardLook;  // their way out returns sooner than kGuardLook
  ports_ = wanted;
  boost::asio::post(thread_, [this, wanted = std::move(wanted), changed] {
    if (changed || !table_.IsIntact()) (void)table_.Load(wanted.table, RenderGuard(wanted), true);
  });
}

void PortGuard::Remove() {
  if (IsLoopback(ports_.box) || !WhyNot().empty()) return;
  boost::asio::post(thread_, [words = fmt::format("table inet {0} {{ }}\ndelete table inet {0}\n",
                                                  ports_.table)] { (void)LoadRules(words); });
}

}  // namespace hs
