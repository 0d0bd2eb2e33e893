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
#include <span>

#include "core/engines/peers.h"
#include "runtime/network/names_files.h"
#include "runtime/network/netlink.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

const Subnet kKept{kKeptFirst, kKeptBits};
constexpr std::size_t kElementsAtOnce = 1000;  // an attribute has at most 64 KB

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
std::string ClosedUdpRules(const std::vector<firewall::ClosedPort>& closed) {
  std::string lines;
  for (const firewall::ClosedPort& port : closed) {
    std::string where = port.in == "*" ? "" : fmt::format("iifname \"{}\" ", port.in);
    for (const std::string& other : port.except) where += fmt::format("iifname != \"{}\" ", other);
    std::vector<std::string> sources;
    for (const auto& [first, last] : port.sources)
      sources.push_back(AddressOf(first).ToString() +
                        (first == last ? "" : "-" + AddressOf(last).ToString()));
    lines += fmt::format("    {}ip saddr {{ {} }} udp dport {} accept\n", where, fmt::join(sources, ", "),
                         port.port);
  }
  return lines;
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

NetlinkMessage BatchEdge(std::uint16_t type) {
  const nfgenmsg header{AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)};
  return {type, 0, header};
}

NetlinkMessage SetChange(const std::string& table, const std::string& set,
                         std::span<const SetElement> elements, bool add) {
  const nfgenmsg header{NFPROTO_IPV4, NFNETLINK_V0, 0};
  const auto type =
      static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | (add ? NFT_MSG_NEWSETELEM : NFT_MSG_DELSETELEM));
  NetlinkMessage change(type, static_cast<std::uint16_t>(NLM_F_ACK | (add ? NLM_F_CREATE : 0)), header);
  change.PutText(NFTA_SET_ELEM_LIST_TABLE, table).PutText(NFTA_SET_ELEM_LIST_SET, set);
  const std::size_t list = change.Open(NFTA_SET_ELEM_LIST_ELEMENTS | NLA_F_NESTED);
  for (const SetElement& addresses : elements) {
    std::vector<std::uint32_t> key;
    for (const IpAddress& address : addresses) key.push_back(htonl(NumberOf(address)));
    const std::size_t element = change.Open(NFTA_LIST_ELEM | NLA_F_NESTED);
    const std::size_t outer = change.Open(NFTA_SET_ELEM_KEY | NLA_F_NESTED);
    change.Put(NFTA_DATA_VALUE, key.data(), key.size() * sizeof key.front());
    change.Close(outer);
    change.Close(element);
  }
  change.Close(list);
  return change;
}

Result<void> RunNft(std::vector<std::string> words, const std::string& input) {
  const std::string program = FindProgram("nft");
  if (program.empty())
    return Fail(Reaction::kRetryLater,
                "containers are not connected: nft is missing; apt-get install nftables");
  words.insert(words.begin(), program);
  return RunChecked(words, {.input = input, .error_bytes_max = 4096});
}

}  // namespace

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
  map former {{ type ipv4_addr : ipv4_addr; {former} }}
  map datagrams {{ type ipv4_addr : ipv4_addr; {datagrams} }}
  chain arriving {{
    type nat hook prerouting priority dstnat - 5;
    ip saddr . ip daddr @direct dnat to ip daddr map @former
    ip saddr . ip daddr @direct accept
    ip saddr . ip daddr @reach {to_proxy}
    ip saddr . ip daddr @peers {dnat}
    ip saddr . ip daddr @reach {ping}
    ip saddr . ip daddr @reach meta l4proto udp dnat to ip daddr map @datagrams
{closed_udp}{udp}  }}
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
    ip saddr {open} oifname != "{bridge}" masquerade
    iifname "{bridge}" ip saddr {kept_open} oifname != "hs-*" masquerade
    ip saddr {replicas} ip daddr {replicas} masquerade
{onward}  }}
  chain through {{
    type filter hook forward priority filter;
    iifname != {{ "{bridge}", "{carrier}" }} oifname != {{ "{bridge}", "{carrier}" }} accept
    tcp flags syn tcp option maxseg size set rt mtu
    ct state established,related accept
    ip saddr . ip daddr @direct accept
    ip saddr . ip daddr @reach ip daddr {kept} meta l4proto udp accept
    ip daddr {services} meta l4proto tcp reject with tcp reset
    ip daddr {services} reject
    ip saddr {{ {closed}, {kept_closed} }} reject
    iifname "{bridge}" ip daddr {kept} ct status dnat accept
    iifname "{bridge}" ip daddr {kept} meta l4proto tcp reject with tcp reset
    iifname "{bridge}" ip daddr {kept} reject
    iifname "{bridge}" accept
    oifname "{bridge}" ct status dnat accept
    oifname "{bridge}" drop
  }}
}}
{others})",
      fmt::arg("table", rules.table), fmt::arg("reach", Elements(rules.reach, PairText)),
      fmt::arg("peers", Elements(rules.peers, PairText)),
      fmt::arg("direct", Elements(rules.direct, PairText)),
      fmt::arg("former", Elements(rules.former, EntryText)), fmt::arg("carrier", rules.carrier),
      fmt::arg("kept", kKept.ToString()), fmt::arg("kept_open", Subnet{kKeptFirst, kKeptBits + 1}.ToString()),
      fmt::arg("kept_closed", Subnet{kKeptFirst + (1U << (31 - kKeptBits)), kKeptBits + 1}.ToString()),
      fmt::arg("serving", Elements(rules.serving, [](const IpAddress& ip) { return ip.ToString(); })),
      fmt::arg("datagrams", Elements(rules.datagrams, EntryText)), fmt::arg("to_proxy", to_proxy),
      fmt::arg("dnat", dnat), fmt::arg("ping", ping), fmt::arg("udp", udp),
      fmt::arg("onward", OnwardRules(rules.udp)), fmt::arg("services", services),
      fmt::arg("open", rules.plan.Open().ToString()), fmt::arg("replicas", rules.plan.Replicas().ToString()),
      fmt::arg("closed", rules.plan.Closed().ToString()), fmt::arg("bridge", rules.bridge),
      fmt::arg("closed_udp", ClosedUdpRules(rules.closed_udp)), fmt::arg("others", RenderRestriction(rules)));
}

Result<void> ApplyRules(const Rules& rules) { return RunNft({"-f", "-"}, RenderRules(rules)); }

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

Result<void> ChangeSet(const std::string& table, const std::string& set,
                       const std::vector<SetElement>& elements, bool add) {
  if (elements.empty()) return {};
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return std::unexpected(kernel.error());
  std::vector<NetlinkMessage> batch = {BatchEdge(NFNL_MSG_BATCH_BEGIN)};
  for (std::size_t first = 0; first < elements.size(); first += kElementsAtOnce) {
    const std::size_t end = std::min(elements.size(), first + kElementsAtOnce);
    batch.push_back(SetChange(table, set, std::span(elements).subspan(first, end - first), add));
  }
  batch.push_back(BatchEdge(NFNL_MSG_BATCH_END));
  return kernel->DoAll(batch, "the rules of the containers' network");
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
  return kernel->Do(question, "the table of rules", &code).has_value() || code != ENOENT;
}

}  // namespace hs
