#include "runtime/network/call_rules.h"

#include <arpa/inet.h>
#include <endian.h>
#include <fmt/format.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "runtime/network/netlink.h"

namespace hs {
namespace {

// All callers share the gateway's ports, and small boxes have small conntrack tables. So the entry of a closed
// connection expires after 2 s instead of 120 s. So does an unanswered SYN, whose repetition then goes to the
// proxy. A SYN stays in `forwarding` only if this box has dropped it. 0x48545450 is "HTTP".
// A segment that conntrack finds invalid is not translated, so its receiver would reset the connection.
// A dynamic set holds 65,535 elements. If it stated that size, the kernel would allocate 1 MB and scan it each second.
constexpr std::string_view kCallTable = R"(table ip {table} {{ }}
delete table ip {table}
table ip {table} {{
  ct timeout calls {{
    protocol tcp; l3proto ip;
    policy = {{ syn_sent: 2, established: {idle}, fin_wait: 3600, close_wait: 3600, time_wait: 2, close: 2 }}
  }}
  set pairs {{ type ipv4_addr . ipv4_addr; }}
  map targets {{ type ipv4_addr : ipv4_addr; }}
  set http {{ type ipv4_addr . inet_service; {dynamic} 1h; }}
  set unanswered {{ type ipv4_addr . inet_service; {dynamic} 1m; }}
  set forwarding {{ type ipv4_addr . inet_service . ipv4_addr; {dynamic} 4s; }}
  set opened {{ type ipv4_addr . ipv4_addr; {dynamic} 1m; }}
  set sent {{ type ipv4_addr . ipv4_addr; {dynamic} 1m; }}
  set received {{ type ipv4_addr . ipv4_addr; {dynamic} 1m; }}
  set accepted {{ type ipv4_addr . ipv4_addr; {dynamic} 1m; }}
  set answered {{ type ipv4_addr . ipv4_addr . inet_service; {dynamic} 1m; }}
  set refused {{ type ipv4_addr . ipv4_addr . inet_service; {dynamic} 1m; }}
  chain from_here {{
    ip daddr . tcp dport @http accept
    ip daddr . tcp dport @unanswered accept
    ip saddr . tcp sport . ip daddr @forwarding update @unanswered {{ ip daddr . tcp dport timeout 1h }} accept
    add @forwarding {{ ip saddr . tcp sport . ip daddr }}
    update @opened {{ ip saddr . ip daddr counter }}
    ct mark set {mark} | {pending} | {from_here} ct timeout set "calls" dnat to ip daddr map @targets
  }}
  chain arriving {{
    type nat hook prerouting priority dstnat - 6;
    iifname "{bridge}" meta mark {mark} tcp flags & (syn | ack) == syn ip saddr . ip daddr @pairs goto from_here
    iifname "{carrier}" ip dscp {dscp} meta l4proto tcp ct mark set {mark} | {pending} ct timeout set "calls"
  }}
  chain stray {{
    iifname "{bridge}" ip daddr {{ {gateway}, {services} }} drop
    iifname "{carrier}" ip dscp {dscp} drop
  }}
  chain routing {{
    type filter hook prerouting priority dstnat + 5;
    {settled_here} meta mark set {mark} accept
    ct state invalid tcp flags & (syn | fin | rst) == 0 jump stray
    iifname "{bridge}" meta l4proto tcp ct original ip daddr {services} meta mark set {mark} accept
    iifname "{carrier}" ip dscp & {dscp} == {dscp} ip dscp set 0
  }}
  chain to_here {{
    update @accepted {{ ip saddr . ip daddr counter }}
    ct mark set ct mark | {to_here} snat to {gateway}
  }}
  chain leaving {{
    type nat hook postrouting priority srcnat - 5;
    meta mark {mark} delete @forwarding {{ ip saddr . tcp sport . ct original ip daddr }}
    ct mark & {mask} == {mark} iifname {{ "{bridge}", "{carrier}" }} oifname != "{carrier}" goto to_here
  }}
  chain rejected {{
    type filter hook output priority filter;
    ct mark == ({mark} | {pending} | {from_here}) ct status & confirmed == 0 ct protocol tcp update @unanswered {{ ct original ip daddr . ct original proto-dst timeout 1h }}
  }}
  chain settled {{
    ct mark set ct mark & {not_pending}
  }}
  chain first_request {{
    tcp flags syn ct status confirmed update @unanswered {{ ct original ip daddr . tcp dport }}
    tcp flags psh ct mark set ct mark | {asked}
    tcp flags & (fin | rst) == 0 return
    ct mark & {asked} != 0 update @unanswered {{ ct original ip daddr . tcp dport }}
    goto settled
  }}
  chain first_response {{
    tcp doff 8 @th,256,32 0x48545450 update @http {{ ct original ip daddr . tcp sport }} goto settled
    tcp doff 5 @th,160,32 0x48545450 update @http {{ ct original ip daddr . tcp sport }} goto settled
    tcp flags psh update @answered {{ ip daddr . ip saddr . tcp sport counter }} goto settled
    tcp flags rst ct status & assured == 0 update @refused {{ ip daddr . ip saddr . tcp sport counter }} goto settled
    tcp flags & (fin | rst) != 0 update @unanswered {{ ct original ip daddr . tcp sport }} goto settled
  }}
  chain requests {{
    ct mark & {pending} != 0 jump first_request
    tcp flags rst ct mark set ct mark | {closed}
    oifname "{carrier}" ip dscp set {dscp}
    {has_data} update @sent {{ ip saddr . ct original ip daddr counter }}
  }}
  chain data_here {{
    ct direction original update @sent {{ ip saddr . ct original ip daddr counter }} accept
    update @received {{ ip daddr . ct original ip daddr counter }}
  }}
  chain through {{
    type filter hook forward priority filter - 1;
    {settled_here} tcp flags == psh | ack goto data_here
    ct state invalid,untracked accept
    ct mark & {mask} != {mark} accept
    iifname != "{bridge}" iifname != "{carrier}" accept
    ct direction original goto requests
    ct mark & {pending} != 0 jump first_response
    tcp flags & (fin | rst) != 0 ct mark set ct mark | {closed}
    oifname "{carrier}" ip dscp set {dscp}
    {has_data} update @received {{ ip daddr . ct original ip daddr counter }}
  }}
}}
)";

void ReadSetCounter(NetlinkAttributes element, SetCounters& counters) {
  const std::string_view raw = element.Inside(NFTA_SET_ELEM_KEY)[NFTA_DATA_VALUE];
  std::array<std::uint32_t, 3> key{};
  raw.copy(reinterpret_cast<char*>(key.data()), sizeof key);
  const NetlinkAttributes counter = element.Inside(NFTA_SET_ELEM_EXPR).Inside(NFTA_EXPR_DATA);
  counters[{ntohl(key[0]), ntohl(key[1]), ntohl(key[2]) >> 16}] = {
      be64toh(counter.As<std::uint64_t>(NFTA_COUNTER_PACKETS)),
      be64toh(counter.As<std::uint64_t>(NFTA_COUNTER_BYTES))};
}

}  // namespace

std::string RenderCallTable(const Rules& rules) {
  const std::string has_data =
      fmt::format("meta length > {} ct mark & {} != 0 tcp flags & syn == 0", kCallHeaderBytes, kCallFromHere);
  // Most packets belong to an answered call within the box. They skip the rules that cannot match them.
  const std::string settled_here = fmt::format("ct mark & {} == {} iifname \"{}\"", ~kCallAsked,
                                               kCallMark | kCallFromHere | kCallToHere, rules.bridge);
  return fmt::format(
      kCallTable, fmt::arg("table", CallTableOf(rules)), fmt::arg("bridge", rules.bridge),
      fmt::arg("carrier", rules.carrier), fmt::arg("gateway", rules.plan.Gateway().ToString()),
      fmt::arg("services", rules.plan.Services().ToString()), fmt::arg("idle", kCallIdleSeconds),
      fmt::arg("dynamic", "flags dynamic, timeout; timeout"), fmt::arg("dscp", kCallDscp),
      fmt::arg("mark", kCallMark), fmt::arg("mask", kCallMarkMask), fmt::arg("from_here", kCallFromHere),
      fmt::arg("to_here", kCallToHere), fmt::arg("pending", kCallPending),
      fmt::arg("not_pending", ~kCallPending), fmt::arg("asked", kCallAsked), fmt::arg("closed", kCallClosed),
      fmt::arg("has_data", has_data), fmt::arg("settled_here", settled_here));
}

Result<SetCounters> ReadSetCounters(const std::string& table, const std::string& set) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return std::unexpected(kernel.error());
  const nfgenmsg header{NFPROTO_IPV4, NFNETLINK_V0, 0};
  NetlinkMessage question(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETSETELEM, NLM_F_DUMP, header);
  question.PutText(NFTA_SET_ELEM_LIST_TABLE, table).PutText(NFTA_SET_ELEM_LIST_SET, set);
  SetCounters counters;
  const Result<void> listed = kernel->List(question, [&](const nlmsghdr& message) {
    const NetlinkAttributes all = AttributesOf(message, sizeof header).Inside(NFTA_SET_ELEM_LIST_ELEMENTS);
    for (const NetlinkAttributes element : all.All(NFTA_LIST_ELEM)) ReadSetCounter(element, counters);
  });
  if (!listed) return std::unexpected(listed.error());
  return counters;
}

}  // namespace hs
