#include "runtime/network/rules.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/hash.h"
#include "core/network/kept_addresses.h"
#include "runtime/network/call_rules.h"
#include "runtime/network/names_files.h"
#include "runtime/network/netlink.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

const Subnet kKept{kKeptFirst, kKeptBits};

template <typename Range, typename Text>
std::string Elements(const Range& range, const Text& text) {
  std::string words;
  for (const auto& element : range) words += (words.empty() ? "" : ", ") + text(element);
  return words.empty() ? "" : fmt::format("elements = {{ {} }}", words);
}

std::string PairText(const Reach& pair) { return pair.first.ToString() + " . " + pair.second.ToString(); }
std::string EntryText(const Reach& entry) { return entry.first.ToString() + " : " + entry.second.ToString(); }

std::string UdpRules(const std::vector<PublishedUdp>& udp) {
  std::string lines;
  for (const PublishedUdp& port : udp) {
    const std::string where = (port.at.ip.IsUnspecified() ? "" : "ip daddr " + port.at.ip.ToString() + " ") +
                              "fib daddr type local";
    // Never back to where it came from: both boxes may take the other for the one with the replica.
    const std::string from = port.onward ? " ip saddr != " + port.to.ip.ToString() : "";
    lines += fmt::format("    {} udp dport {}{} dnat to {}\n", where, port.at.port, from, port.to.ToString());
  }
  return lines;
}

// Without translation such a packet goes on to the box's firewall, which drops it.
std::string ClosedRules(const std::vector<firewall::ClosedPort>& closed, const char* protocol) {
  std::string lines;
  for (const firewall::ClosedPort& port : closed) {
    std::string where = port.in == "*" ? "" : fmt::format("iifname \"{}\" ", port.in);
    for (const std::string& other : port.except) where += fmt::format("iifname != \"{}\" ", other);
    std::vector<std::string> sources;
    for (const auto& [first, last] : port.sources)
      sources.push_back(AddressOf(first).ToString() +
                        (first == last ? "" : "-" + AddressOf(last).ToString()));
    lines += fmt::format("    {}ip saddr {{ {} }} {} dport {} accept\n", where, fmt::join(sources, ", "),
                         protocol, port.port);
  }
  return lines;
}

// Containers of this box go through the proxy: the bridge would not pass on what is translated to a neighbour.
std::string HostPortRules(const std::vector<HostPort>& ports) {
  std::string lines;
  for (const HostPort& port : ports) {
    const std::string where = port.at.ip.IsUnspecified() ? "" : "ip daddr " + port.at.ip.ToString() + " ";
    for (std::size_t left = port.to.size(); left > 0; --left) {
      lines += fmt::format("    iifname != \"hs-*\" {}tcp dport {} fib daddr type local {}dnat to {}\n",
                           where, port.at.port, left > 1 ? fmt::format("numgen inc mod {} == 0 ", left) : "",
                           port.to[left - 1].ToString());
    }
  }
  return lines;
}

std::string NumberText(std::uint32_t address) { return AddressOf(address).ToString(); }

std::string NetworkRules(const Rules& rules) {
  std::string sets, lines;
  for (const auto& [network, addresses] : rules.networks) {
    const std::string set = SetOfNetwork(network);
    sets += fmt::format("  set {} {{ type ipv4_addr; {} }}\n", set, Elements(addresses, NumberText));
    lines += fmt::format("    ip saddr @{0} ip daddr @{0} accept\n", set);
  }
  return fmt::format("{}  chain together {{\n{}  }}\n", sets, lines);
}

// Packets between replicas never leave by another interface than the carrier: not while it is away, and not when their
// replica is gone. All that containers send to the outside is translated.
// A call that began while the rules were missing is not refused: it waits for ForgetUntranslatedCalls().
std::string ForwardRules(const Rules& rules) {
  return fmt::format(
      R"(  chain outward {{
    ip daddr @far drop
    ct status & (confirmed | snat | dnat) == confirmed drop
    ct status dnat ct original ip daddr {services} drop
  }}
  chain through {{
    type filter hook forward priority filter;
    iifname "{bridge}" oifname "hsv*" ct status dnat accept
    iifname != {{ "{bridge}", "{carrier}" }} oifname != {{ "{bridge}", "{carrier}" }} accept
    iifname "{bridge}" ip daddr @kept meta l4proto tcp ct state new ct status & dnat == 0 ip saddr . ip daddr != @direct reject with tcp reset
    iifname "{bridge}" oifname != "hs-*" jump outward
    tcp flags syn tcp option maxseg size set rt mtu
    ct state established,related accept
    iifname "hs-*" oifname "hs-*" jump together
    iifname "{carrier}" drop
    ip saddr . ip daddr @reach ip daddr @kept meta l4proto udp accept
    ip daddr {services} ct status confirmed drop
    ip daddr {services} meta l4proto tcp reject with tcp reset
    ip daddr {services} reject
    ip saddr != @brought_open ip saddr {closed} reject
    ip saddr @brought_closed reject
    ip saddr @kept ip saddr {kept_closed} reject
    iifname "{bridge}" ct status dnat accept
    iifname "{bridge}" oifname "hs-*" reject
    iifname "{bridge}" ip daddr @kept reject
    iifname "{bridge}" accept
    oifname "{bridge}" ct status dnat accept
    oifname "{bridge}" drop
  }}
)",
      fmt::arg("bridge", rules.bridge), fmt::arg("carrier", rules.carrier),
      fmt::arg("kept_closed", Subnet{kKeptFirst + (1U << (31 - kKeptBits)), kKeptBits + 1}.ToString()),
      fmt::arg("services", rules.plan.Services().ToString()),
      fmt::arg("closed", rules.plan.Closed().ToString()));
}

// Most programs try IPv4 first. The kernel limits the rate of its "network unreachable", so each would wait 7 s before it
// tries IPv6. A private address may belong to a replica that this box does not know yet.
std::string UnroutedRules(const Rules& rules) {
  if (!rules.ipv6_only) return {};
  return fmt::format(R"(  chain unrouted {{
    type filter hook prerouting priority filter;
    iifname != "{}" accept
    ip daddr {{ 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16 }} accept
    ip daddr @far accept
    ip daddr @kept accept
    meta l4proto tcp ct state new fib daddr type unicast fib daddr oif missing reject with tcp reset
  }}
)",
                     rules.bridge);
}

// Answers come back by this box, whose address the client asked.
std::string OnwardRules(const std::vector<PublishedUdp>& udp) {
  std::string lines;
  for (const PublishedUdp& port : udp)
    if (port.onward)
      lines += fmt::format("    ip daddr {} udp dport {} ct status dnat masquerade\n", port.to.ip.ToString(),
                           port.to.port);
  return lines;
}

// Version 0.2 turned forwarding on for the whole box. Virtual machines and other containers may rely on it by now.
std::string OthersRules() {
  std::string lines = "\n    ct state established,related accept\n    ct status dnat accept";
  for (const char* of : {"hs-*", "docker*", "br-*", "podman*", "cni*", "virbr*", "lxc*", "lxd*"})
    lines += fmt::format("\n    iifname \"{0}\" accept\n    oifname \"{0}\" accept", of);
  return lines + "\n    drop\n";
}

Result<void> RunNft(std::vector<std::string> words, const std::string& input) {
  const std::string program = FindProgram("nft");
  if (program.empty())
    return Fail(Reaction::kRetryLater,
                "cannot set up container networking: nft is missing; apt-get install nftables");
  words.insert(words.begin(), program);
  return RunChecked(words, {.input = input, .error_bytes_max = 4096});
}

}  // namespace

std::string SetOfNetwork(const std::string& network) { return fmt::format("net_{:016x}", Hash64(network)); }

std::string RenderRestriction(const Rules& rules) {
  std::string lines;
  for (const PublishedUdp& port : rules.udp) {
    if (port.onward)
      lines +=
          fmt::format("    meta l4proto udp ct status dnat ct original proto-dst {} accept\n", port.at.port);
  }
  if (!rules.restricted.empty())
    lines +=
        fmt::format("    meta iif {{ {} }} oifname != \"hs-*\" drop\n", fmt::join(rules.restricted, ", "));
  if (rules.forwards_only_ours) lines += OthersRules();
  return fmt::format(R"(add table ip {0}
add chain ip {0} others {{ type filter hook forward priority filter; }}
flush chain ip {0} others
table ip {0} {{
  chain others {{
{1}  }}
}}
)",
                     rules.table, lines);
}

std::string RenderRules(const Rules& rules) {
  const std::string dnat =
      rules.proxy ? "meta l4proto tcp dnat to " + rules.proxy.ToString() : std::string("accept");
  const std::string to_proxy = rules.proxy ? "ip daddr @serving " + dnat : dnat;
  const std::string gateway = rules.plan.Gateway().ToString();
  const std::string ping = fmt::format("ip daddr @serving icmp type echo-request dnat to {}", gateway);
  const std::string udp = UdpRules(rules.udp);
  const std::string services = rules.plan.Services().ToString();
  return fmt::format(
      R"(table ip {table} {{ }}
delete table ip {table}
table ip {table} {{
  set reach {{ type ipv4_addr . ipv4_addr; {reach} }}
  set peers {{ type ipv4_addr . ipv4_addr; {peers} }}
  set direct {{ type ipv4_addr . ipv4_addr; {direct} }}
  set serving {{ type ipv4_addr; {serving} }}
  set far {{ type ipv4_addr; {far} }}
  set brought_open {{ type ipv4_addr; {brought_open} }}
  set brought_closed {{ type ipv4_addr; {brought_closed} }}
  set kept {{ type ipv4_addr; flags interval; {kept} }}
  map former {{ type ipv4_addr : ipv4_addr; {former} }}
  map datagrams {{ type ipv4_addr : ipv4_addr; {datagrams} }}
  map far_datagrams {{ type ipv4_addr : ipv4_addr; {far_datagrams} }}
{networks}  chain permitted {{
    type nat hook prerouting priority dstnat - 7;
    meta l4proto tcp ip daddr @serving ip saddr . ip daddr @reach meta mark set {call_mark}
  }}
  chain arriving {{
    type nat hook prerouting priority dstnat - 5;
    ip saddr . ip daddr @direct dnat to ip daddr map @former
    ip saddr . ip daddr @direct accept
    ip saddr . ip daddr @reach {to_proxy}
    ip saddr . ip daddr @peers {dnat}
    iifname "{bridge}" ip daddr {probed} {dnat}
    ip saddr . ip daddr @reach {ping}
    ip saddr . ip daddr @reach meta l4proto udp dnat to ip daddr map @datagrams
    ip saddr . ip daddr @reach meta l4proto udp dnat to ip daddr map @far_datagrams
{closed}{udp}{host_ports}  }}
  chain own {{
    type nat hook output priority -105;
    ip daddr {services} {to_proxy}
    ip daddr {services} {ping}
    ip daddr {services} meta l4proto udp dnat to ip daddr map @datagrams
    oifname "{carrier}" {to_proxy}
{udp}  }}
  chain nowhere {{
    type filter hook output priority filter;
    oifname "{carrier}" meta l4proto tcp reject with tcp reset
    oifname "{bridge}" icmp type redirect drop
    ip daddr {services} meta l4proto tcp reject with tcp reset
    ip daddr {services} reject
  }}
  chain leaving {{
    type nat hook postrouting priority srcnat;
    ip saddr {open} oifname != "hs-*" masquerade
    iifname "{bridge}" ip saddr {kept_open} oifname != "hs-*" masquerade
    iifname "{bridge}" ip saddr @brought_open oifname != "hs-*" masquerade
    iifname "{bridge}" oifname "{bridge}" ip saddr {replicas} ip daddr {replicas} ct status dnat masquerade
{onward}  }}
{forward}}}
{others})",
      fmt::arg("table", rules.table), fmt::arg("reach", Elements(rules.reach, PairText)),
      fmt::arg("peers", Elements(rules.peers, PairText)),
      fmt::arg("direct", Elements(rules.direct, PairText)),
      fmt::arg("former", Elements(rules.former, EntryText)), fmt::arg("carrier", rules.carrier),
      fmt::arg("kept_open", Subnet{kKeptFirst, kKeptBits + 1}.ToString()),
      fmt::arg("kept", rules.keeps ? "elements = { " + kKept.ToString() + " }" : ""),
      fmt::arg("far", Elements(rules.far, NumberText)),
      fmt::arg("brought_open", Elements(rules.brought_open, NumberText)),
      fmt::arg("brought_closed", Elements(rules.brought_closed, NumberText)),
      fmt::arg("far_datagrams", Elements(rules.far_datagrams, EntryText)), fmt::arg("call_mark", kCallMark),
      fmt::arg("networks", NetworkRules(rules)),
      fmt::arg("forward", ForwardRules(rules) + UnroutedRules(rules)),
      fmt::arg("host_ports", HostPortRules(rules.host_ports)),
      fmt::arg("serving", Elements(rules.serving, [](const IpAddress& ip) { return ip.ToString(); })),
      fmt::arg("datagrams", Elements(rules.datagrams, EntryText)), fmt::arg("to_proxy", to_proxy),
      fmt::arg("dnat", dnat), fmt::arg("probed", rules.plan.Probed().ToString()), fmt::arg("ping", ping),
      fmt::arg("udp", udp), fmt::arg("onward", OnwardRules(rules.udp)), fmt::arg("services", services),
      fmt::arg("open", rules.plan.Open().ToString()), fmt::arg("replicas", rules.plan.Replicas().ToString()),
      fmt::arg("bridge", rules.bridge),
      fmt::arg("closed", ClosedRules(rules.closed_udp, "udp") + ClosedRules(rules.guarded_tcp, "tcp")),
      fmt::arg("others", RenderRestriction(rules)));
}

void RemoveRules(const std::string& table) {
  (void)RunNft({"-f", "-"}, fmt::format("table ip {0} {{ }}\ndelete table ip {0}\n", table));
}

Result<void> LeadResolverTo(std::uint16_t port) {
  return RunNft({"-f", "-"}, fmt::format(R"(table ip resolver {{
  chain own {{
    type nat hook output priority -100;
    ip daddr {0} udp dport 53 dnat to {0}:{1}
    ip daddr {0} tcp dport 53 dnat to {0}:{1}
  }}
}}
)",
                                         kResolverAddress, port));
}

Result<void> LoadRules(const std::string& rules) { return RunNft({"-f", "-"}, rules); }

bool HasTable(const std::string& table, bool both_families) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return true;
  const nfgenmsg header{static_cast<std::uint8_t>(both_families ? NFPROTO_INET : NFPROTO_IPV4), NFNETLINK_V0,
                        0};
  NetlinkMessage question(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETTABLE, NLM_F_ACK, header);
  question.PutText(NFTA_TABLE_NAME, table);
  int code = 0;
  return kernel->Do(question, "cannot look up the nftables table", &code).has_value() || code != ENOENT;
}

}  // namespace hs
