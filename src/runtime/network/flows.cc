#include "runtime/network/flows.h"

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include <string>
#include <vector>

#include "runtime/network/netlink.h"
#include "runtime/network/wires.h"

namespace hs {
namespace {

constexpr std::uint32_t kFilterByProtocol = 1U << 3;  // CTA_FILTER_F_CTA_PROTO_NUM, which no header has

// The attribute of this type among those in `bytes`; empty: there is none.
std::string_view Nested(std::string_view bytes, std::uint16_t type) {
  for (nlattr head{}; bytes.size() >= sizeof head;) {
    std::memcpy(&head, bytes.data(), sizeof head);
    if (head.nla_len < sizeof head || head.nla_len > bytes.size()) break;
    if ((head.nla_type & NLA_TYPE_MASK) == type) return bytes.substr(sizeof head, head.nla_len - sizeof head);
    bytes.remove_prefix(std::min<std::size_t>(NLA_ALIGN(head.nla_len), bytes.size()));
  }
  return {};
}

IpAddress AddressInTuple(std::string_view tuple, std::uint16_t which) {
  const std::string_view raw = Nested(Nested(tuple, CTA_TUPLE_IP), which);
  std::uint32_t number = 0;
  if (raw.size() == sizeof number) std::memcpy(&number, raw.data(), sizeof number);
  return AddressOf(ntohl(number));
}

}  // namespace

void ForgetUdpFlowsTo(const std::set<IpAddress>& targets) {
  if (targets.empty()) return;
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return;
  const nfgenmsg header{AF_INET, NFNETLINK_V0, 0};
  NetlinkMessage question(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP, header);
  // Kernels before 5.8 ignore the filter.
  const std::size_t tuple = question.Open(CTA_TUPLE_ORIG | NLA_F_NESTED);
  const std::size_t protocol = question.Open(CTA_TUPLE_PROTO | NLA_F_NESTED);
  question.PutNumber(CTA_PROTO_NUM, std::uint8_t{IPPROTO_UDP});
  question.Close(protocol);
  question.Close(tuple);
  const std::size_t filter = question.Open(CTA_FILTER | NLA_F_NESTED);
  question.PutNumber(CTA_FILTER_ORIG_FLAGS, kFilterByProtocol).PutNumber(CTA_FILTER_REPLY_FLAGS, 0U);
  question.Close(filter);
  std::vector<std::string> stale;
  (void)kernel->List(question, [&](const nlmsghdr& message) {
    const NetlinkAttributes found = AttributesOf(message, sizeof header);
    if (found.size() <= CTA_TUPLE_REPLY) return;
    const std::string_view asked = found[CTA_TUPLE_ORIG];
    const IpAddress answers = AddressInTuple(found[CTA_TUPLE_REPLY], CTA_IP_V4_SRC);
    const bool udp = Nested(Nested(asked, CTA_TUPLE_PROTO), CTA_PROTO_NUM).starts_with(char{IPPROTO_UDP});
    if (udp && targets.contains(answers) && AddressInTuple(asked, CTA_IP_V4_DST) != answers)
      stale.emplace_back(asked);
  });
  for (const std::string& asked : stale) {
    NetlinkMessage removal(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, NLM_F_ACK, header);
    (void)kernel->Do(removal.Put(CTA_TUPLE_ORIG | NLA_F_NESTED, asked.data(), asked.size()), "a flow");
  }
}

}  // namespace hs
