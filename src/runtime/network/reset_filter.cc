#include "runtime/network/reset_filter.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include <array>
#include <cerrno>
#include <utility>

#include "runtime/network/netlink.h"

namespace hs {
namespace {

constexpr std::uint32_t kResetMark = 0x68000100;

// The chain runs last, so that no other table reads or replaces the mark.
// This table can exist while the others are missing, so it marks only what needs no translation or has had it.
constexpr std::string_view kResetTable = R"(table ip {0}_resets {{ }}
delete table ip {0}_resets
table ip {0}_resets {{
  chain leaving {{
    type filter hook postrouting priority 1000;
    oifname != "{1}" accept
    ct state invalid accept
    tcp sport {3} ct direction reply ct status dnat accept
    tcp flags == rst meta mark set {2}
    tcp sport {3} meta mark set {2}
  }}
}}
)";

// tc-bpf(8), with classic BPF in direct-action mode. A jump skips the given number of instructions.
bool AttachResetFilter(unsigned bridge, const Endpoint& proxy, bool replaces) {
  constexpr std::uint32_t kOnlyReset = 4, kPriority = 104;
  const auto program = std::to_array<sock_filter>({
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, ETH_HLEN + 12},  // the source address
      {BPF_JMP | BPF_JEQ, 0, 10, NumberOf(proxy.ip)},
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, ETH_HLEN + 9},  // the protocol
      {BPF_JMP | BPF_JEQ, 0, 8, IPPROTO_TCP},
      {BPF_LDX | BPF_B | BPF_MSH, 0, 0, ETH_HLEN},  // the length of the IP header
      {BPF_LD | BPF_H | BPF_IND, 0, 0, ETH_HLEN},   // the source port
      {BPF_JMP | BPF_JEQ, 2, 0, proxy.port},
      {BPF_LD | BPF_B | BPF_IND, 0, 0, ETH_HLEN + 13},  // the flags
      {BPF_JMP | BPF_JEQ, 0, 3, kOnlyReset},
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_MARK)},
      {BPF_JMP | BPF_JEQ, 1, 0, kResetMark},
      {BPF_RET, 0, 0, TC_ACT_SHOT},
      {BPF_RET, 0, 0, static_cast<std::uint32_t>(TC_ACT_UNSPEC)},
  });
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return false;
  const auto add = [&](const NetlinkMessage& message) {
    int code = 0;
    return kernel->Do(message, "the bridge's filter", &code) || code == EEXIST;
  };
  tcmsg header{};
  header.tcm_ifindex = static_cast<int>(bridge);
  header.tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0);
  header.tcm_parent = TC_H_CLSACT;
  NetlinkMessage hooks(RTM_NEWQDISC, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, header);
  hooks.PutText(TCA_KIND, "clsact");
  header.tcm_handle = 1;
  header.tcm_parent = TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_EGRESS);
  header.tcm_info = kPriority << 16 | htons(ETH_P_IP);
  NetlinkMessage filter(RTM_NEWTFILTER, NLM_F_ACK | NLM_F_CREATE | (replaces ? 0 : NLM_F_EXCL), header);
  const std::size_t options = filter.PutText(TCA_KIND, "bpf").Open(TCA_OPTIONS);
  filter.PutNumber(TCA_BPF_OPS_LEN, static_cast<std::uint16_t>(program.size()));
  filter.Put(TCA_BPF_OPS, program.data(), sizeof program);
  filter.PutNumber(TCA_BPF_FLAGS, std::uint32_t{TCA_BPF_FLAG_ACT_DIRECT}).Close(options);
  return add(hooks) && add(filter);
}

}  // namespace

void ResetFilter::Keep(const Rules& rules) {
  if (!rules.proxy) return;
  if (!marks_.IsIntact() &&
      !marks_.Load(rules.table + "_resets",
                   fmt::format(kResetTable, rules.table, rules.bridge, kResetMark, rules.proxy.port)))
    return;
  const unsigned bridge = if_nametoindex(rules.bridge.c_str());
  const bool is_new = std::exchange(bridge_, bridge) != bridge;
  // After a failure, each attempt would make the kernel look for its modules again.
  if (is_new || attached_) attached_ = AttachResetFilter(bridge, rules.proxy, is_new);
}

void ResetFilter::Remove(const Rules& rules) { RemoveRules(rules.table + "_resets"); }

}  // namespace hs
