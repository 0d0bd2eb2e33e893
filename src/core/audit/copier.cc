#include "core/audit/copier.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/rendezvous.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr std::uint64_t kAuditRankKey = 0xa0d17;
constexpr std::uint64_t kAuditSendBytes = 512 << 10;

}  // namespace

bool KeepsAudit(const Member& member) { return FormatOfVersion(member.meta->version) > kFormatThird; }

std::vector<NodeId> RankForAudit(const MemberTable& members, std::size_t count, HolderTest can_hold) {
  std::set<std::tuple<bool, std::uint64_t, NodeId>> best;
  for (const auto& [id, member] : members) {
    const std::tuple<bool, std::uint64_t, NodeId> rank(member.meta->roles.disk != DiskFault::kNone,
                                                       RendezvousDraw(kAuditRankKey, id), id);
    if (best.size() == count && rank > *best.rbegin()) continue;
    if (IsPresent(member.state) && can_hold(member)) best.insert(rank);
    if (best.size() > count) best.erase(std::prev(best.end()));
  }
  std::vector<NodeId> ranked;
  for (const auto& rank : best) ranked.push_back(std::get<NodeId>(rank));
  return ranked;
}

void AuditCopier::Hold(std::vector<AuditSegment> segments) {
  segments_ = std::move(segments);
  SortNewestFirst(segments_);
  for (auto& [id, holder] : holders_) {
    AuditReceipt still;
    for (const AuditSegment& segment : segments_) still.insert(holder.has.extract(segment.id));
    holder.has = std::move(still);
    holder.complete = false;
  }
}

void AuditCopier::Answered(Time now, std::uint64_t number, const std::optional<AuditReceipt>& receipt) {
  for (auto& [id, holder] : holders_) {
    if (holder.under_way != number) continue;
    holder.under_way = 0;
    holder.failing = !receipt;
    if (!receipt) {
      holder.retry_at = now + holder.backoff.Next();
      return;
    }
    holder.backoff.Reset();
    for (const auto& [segment, size] : *receipt) holder.has[segment] = size;
  }
}

std::vector<AuditPiece> AuditCopier::PiecesFor(const Holder& holder) const {
  std::vector<AuditPiece> pieces;
  std::uint64_t room = kAuditSendBytes;
  for (const AuditSegment& segment : segments_) {
    const auto known = holder.has.find(segment.id);
    const std::uint64_t offset = known == holder.has.end() ? 0 : known->second;
    if (offset >= segment.size) continue;
    // The holder may have a large one from another box.
    const bool asks = known == holder.has.end() && segment.size > kAuditBlockBytes;
    pieces.push_back({segment, offset, asks ? 0 : std::min(room, segment.size - offset)});
    room -= pieces.back().length;
  }
  return pieces;
}

std::vector<AuditCopier::Send> AuditCopier::Step(Time now, const MemberTable& members) {
  if (segments_.empty()) return {};
  const std::vector<NodeId> ranked = RankForAudit(members, kAuditHolders, can_hold_);
  std::erase_if(holders_, [&](const auto& each) {
    return std::ranges::count(ranked, each.first) == 0 || members.at(each.first).boot_id != each.second.boot;
  });
  std::vector<Send> sends;
  for (const NodeId id : ranked) {
    if (id == self_) continue;
    Holder& holder = holders_.try_emplace(id, Holder{members.at(id).boot_id}).first->second;
    if (holder.complete || holder.under_way != 0 || now < holder.retry_at) continue;
    std::vector<AuditPiece> pieces = PiecesFor(holder);
    holder.complete = pieces.empty();
    if (holder.complete) continue;
    holder.under_way = ++sends_;
    sends.push_back({id, sends_, std::move(pieces)});
  }
  return sends;
}

bool AuditCopier::AwaitsCopy(const AuditSegment& segment) const {
  bool under_way = false;
  for (const auto& [id, holder] : holders_) {
    const auto known = holder.has.find(segment.id);
    if (known != holder.has.end() && known->second >= segment.size) return false;
    under_way = under_way || (holder.under_way != 0 && !holder.failing);
  }
  return under_way;
}

bool AuditCopier::IsFailing() const {
  return std::ranges::any_of(holders_, [](const auto& entry) { return entry.second.failing; });
}

}  // namespace hs
