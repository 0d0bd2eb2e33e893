#include "runtime/network/own_table.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <utility>

#include "runtime/network/kernel_changes.h"
#include "runtime/network/netlink.h"
#include "runtime/network/rules.h"

namespace hs {
namespace {

// Reads the waiting notifications, and returns how many transactions have changed the table.
int CountTransactions(const Fd& changes, std::uint8_t family, const std::string& table) {
  int count = 0;
  bool counted = false;
  (void)ReadNotifications(changes.get(), [&](const nlmsghdr& message) {
    if (NFNL_MSG_TYPE(message.nlmsg_type) == NFT_MSG_NEWGEN) {
      counted = false;
    } else if (static_cast<const nfgenmsg*>(NLMSG_DATA(&message))->nfgen_family == family &&
               AttributesOf(message, sizeof(nfgenmsg)).Text(NFTA_TABLE_NAME) == table &&
               !std::exchange(counted, true)) {
      ++count;
    }
  });
  return count;
}

}  // namespace

std::optional<std::uint32_t> RulesGeneration() {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return std::nullopt;
  std::optional<std::uint32_t> generation;
  const nfgenmsg header{AF_UNSPEC, NFNETLINK_V0, 0};
  (void)kernel->List({NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN, NLM_F_ACK, header},
                     [&](const nlmsghdr& message) {
                       const NetlinkAttributes found = AttributesOf(message, sizeof header);
                       if (found[NFTA_GEN_ID].size() == 4) generation = found.As<std::uint32_t>(NFTA_GEN_ID);
                     });
  return generation;
}

Result<OwnTable::Content> OwnTable::Read() const {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return std::unexpected(kernel.error());
  Result<void> listed;
  // Chains, rules, sets and elements name their table in the same attribute. The kernel filters only some lists by it.
  const auto list = [&](int type, const std::string& set,
                        const std::function<void(NetlinkAttributes)>& each) {
    if (!listed) return;
    NetlinkMessage question(static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type), NLM_F_DUMP,
                            nfgenmsg{family_, NFNETLINK_V0, 0});
    question.PutText(NFTA_TABLE_NAME, name_);
    if (!set.empty()) question.PutText(NFTA_SET_ELEM_LIST_SET, set);
    listed = kernel->List(question, [&](const nlmsghdr& message) {
      const NetlinkAttributes found = AttributesOf(message, sizeof(nfgenmsg));
      if (found.Text(NFTA_TABLE_NAME) == name_) each(found);
    });
  };
  Content content;
  for (const int type : {NFT_MSG_GETTABLE, NFT_MSG_GETCHAIN, NFT_MSG_GETRULE})
    list(type, "", [&](NetlinkAttributes found) { content.structure += found.bytes; });
  std::vector<std::string> sets;
  list(NFT_MSG_GETSET, "", [&](NetlinkAttributes found) {
    constexpr std::uint32_t kSkipped = NFT_SET_ANONYMOUS | NFT_SET_TIMEOUT | NFT_SET_EVAL;
    if ((ntohl(found.As<std::uint32_t>(NFTA_SET_FLAGS)) & kSkipped) == 0)
      sets.emplace_back(found.Text(NFTA_SET_NAME));
  });
  for (const std::string& set : sets) {
    list(NFT_MSG_GETSETELEM, set, [&](NetlinkAttributes found) {
      for (const NetlinkAttributes element : found.Inside(NFTA_SET_ELEM_LIST_ELEMENTS).All(NFTA_LIST_ELEM)) {
        content.elements.insert({set, std::string(element.Inside(NFTA_SET_ELEM_KEY)[NFTA_DATA_VALUE]),
                                 std::string(element.Inside(NFTA_SET_ELEM_DATA)[NFTA_DATA_VALUE])});
      }
    });
  }
  if (!listed) return std::unexpected(listed.error());
  return content;
}

Result<void> OwnTable::Load(const std::string& name, const std::string& rules, bool both_families) {
  name_ = name;
  family_ = both_families ? NFPROTO_INET : NFPROTO_IPV4;
  const Fd changes = SubscribeToTableChanges();
  Result<void> done = LoadRules(rules);
  problem_ = done ? "" : done.error().message.substr(0, done.error().message.find('\n'));
  loaded_ = done ? Read().value_or(Content{}) : Content{};
  if (CountTransactions(changes, family_, name_) > 1)
    loaded_ = {};  // What was read may be another program's.
  intact_at_.reset();
  return done;
}

void OwnTable::RecordChange(const std::vector<Element>& removed, const std::vector<Element>& added) {
  for (const Element& element : removed) loaded_.elements.erase(element);
  loaded_.elements.insert(added.begin(), added.end());
}

bool OwnTable::IsIntact() {
  if (loaded_.structure.empty()) return false;
  const std::optional<std::uint32_t> generation = RulesGeneration();
  if (!generation || generation == intact_at_) return true;
  // A change of another table during a listing can make the kernel skip or repeat entries.
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (Read().value_or(Content{}) != loaded_) continue;
    intact_at_ = generation;
    return true;
  }
  return false;
}

}  // namespace hs
