// Changes the elements of the table's sets over netlink.
#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <span>

#include "runtime/network/call_rules.h"
#include "runtime/network/netlink.h"
#include "runtime/network/rules.h"

namespace hs {
namespace {

constexpr std::size_t kElementsAtOnce = 1000;  // an attribute has at most 64 KB

// Addresses in network byte order.
struct SetElement {
  std::vector<std::uint32_t> key;
  std::vector<std::uint32_t> value{};  // of a map
};

std::uint32_t RawOf(const IpAddress& address) { return htonl(NumberOf(address)); }
SetElement ElementOf(std::uint32_t address) { return {{htonl(address)}}; }
SetElement ElementOf(const IpAddress& address) { return {{RawOf(address)}}; }
SetElement ElementOf(const Reach& pair) { return {{RawOf(pair.first), RawOf(pair.second)}}; }
SetElement ElementOf(const std::pair<const IpAddress, IpAddress>& entry) {
  return {{RawOf(entry.first)}, {RawOf(entry.second)}};
}

std::string ElementBytes(const std::vector<std::uint32_t>& numbers) {
  if (numbers.empty()) return {};
  return {reinterpret_cast<const char*>(numbers.data()), numbers.size() * sizeof(std::uint32_t)};
}

NetlinkMessage BatchEdge(std::uint16_t type) {
  const nfgenmsg header{AF_UNSPEC, NFNETLINK_V0, htons(NFNL_SUBSYS_NFTABLES)};
  return {type, 0, header};
}

void PutElementData(NetlinkMessage& message, std::uint16_t type, const std::vector<std::uint32_t>& numbers) {
  const std::size_t outer = message.Open(type | NLA_F_NESTED);
  message.Put(NFTA_DATA_VALUE, numbers.data(), numbers.size() * sizeof(std::uint32_t));
  message.Close(outer);
}

NetlinkMessage SetChange(const std::string& table, const std::string& set,
                         std::span<const SetElement> elements, bool add) {
  const nfgenmsg header{NFPROTO_IPV4, NFNETLINK_V0, 0};
  const auto type =
      static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | (add ? NFT_MSG_NEWSETELEM : NFT_MSG_DELSETELEM));
  NetlinkMessage change(type, static_cast<std::uint16_t>(NLM_F_ACK | (add ? NLM_F_CREATE : 0)), header);
  change.PutText(NFTA_SET_ELEM_LIST_TABLE, table).PutText(NFTA_SET_ELEM_LIST_SET, set);
  const std::size_t list = change.Open(NFTA_SET_ELEM_LIST_ELEMENTS | NLA_F_NESTED);
  for (const SetElement& one : elements) {
    const std::size_t element = change.Open(NFTA_LIST_ELEM | NLA_F_NESTED);
    PutElementData(change, NFTA_SET_ELEM_KEY, one.key);
    if (add && !one.value.empty()) PutElementData(change, NFTA_SET_ELEM_DATA, one.value);
    change.Close(element);
  }
  change.Close(list);
  return change;
}

// One transaction: no packet sees a part of it.
class ElementBatch {
 public:
  explicit ElementBatch(OwnTable& table) : table_(table) {}

  template <typename Set>
  void Change(const std::string& name, const Set& have, const Set& want) {
    Add(name, have, want, false);
    Add(name, want, have, true);
  }

  bool Commit() {
    Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
    messages_.push_back(BatchEdge(NFNL_MSG_BATCH_END));
    if (!kernel || !kernel->DoAll(messages_, "cannot update the nftables rules for containers")) return false;
    table_.RecordChange(removed_, added_);
    return true;
  }

 private:
  // What is in `more` and not in `less`.
  template <typename Set>
  void Add(const std::string& name, const Set& more, const Set& less, bool add) {
    std::vector<typename Set::value_type> beyond;
    std::set_difference(more.begin(), more.end(), less.begin(), less.end(), std::back_inserter(beyond));
    std::vector<SetElement> elements;
    for (const auto& one : beyond) elements.push_back(ElementOf(one));
    for (const SetElement& one : elements)
      (add ? added_ : removed_).push_back({name, ElementBytes(one.key), ElementBytes(one.value)});
    for (std::size_t first = 0; first < elements.size(); first += kElementsAtOnce) {
      const std::size_t count = std::min(elements.size() - first, kElementsAtOnce);
      messages_.push_back(SetChange(table_.name(), name, std::span(elements).subspan(first, count), add));
    }
  }

  OwnTable& table_;
  std::vector<OwnTable::Element> removed_, added_;
  std::vector<NetlinkMessage> messages_{BatchEdge(NFNL_MSG_BATCH_BEGIN)};
};

}  // namespace

bool ChangeElements(OwnTable& table, const Rules& before, const Rules& after) {
  Rules changed = before;
  ElementBatch batch(table);
  const auto change = [&](const std::string& name, auto& have, const auto& want) {
    batch.Change(name, have, want);
    have = want;
  };
  change("reach", changed.reach, after.reach);
  change("peers", changed.peers, after.peers);
  change("direct", changed.direct, after.direct);
  change("serving", changed.serving, after.serving);
  change("far", changed.far, after.far);
  change("brought_open", changed.brought_open, after.brought_open);
  change("brought_closed", changed.brought_closed, after.brought_closed);
  change("datagrams", changed.datagrams, after.datagrams);
  change("far_datagrams", changed.far_datagrams, after.far_datagrams);
  for (auto& [network, addresses] : changed.networks) {
    const auto wanted = after.networks.find(network);
    if (wanted != after.networks.end()) change(SetOfNetwork(network), addresses, wanted->second);
  }
  return changed == after && batch.Commit();
}

bool ChangeCallElements(OwnTable& table, const CallRules& before, const CallRules& after) {
  ElementBatch batch(table);
  batch.Change("pairs", before.pairs, after.pairs);
  batch.Change("targets", before.targets, after.targets);
  return batch.Commit();
}

}  // namespace hs
