#include "core/record/holders.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/hash.h"
#include "core/model/format.h"
#include "core/record/tiers.h"

namespace hs::record {
namespace {

constexpr std::size_t kBoxesSearched = 6;
constexpr Duration kUnsettledFor = 2min;
constexpr WallMs kWitnessedMs = 120'000;  // longer than it takes to notice a lost box or a full disk
// A holder gets about 7 calls a second, until the pause reaches its limit.
constexpr std::int64_t kMembersWithoutPause = 5;
constexpr Duration kRoundPausePerMember = 200ms;
constexpr Duration kRoundPauseMax = 30s;

bool RecordsNow(const Member& member) {
  return member.state == MemberState::kAlive && member.meta->roles.disk == DiskFault::kNone &&
         Records(member);
}

}  // namespace

bool Records(const Member& member) { return FormatOfVersion(member.meta->version) > kFormatFourth; }

std::vector<NodeId> BoxesToSearch(const MemberTable& members, NodeId self) {
  std::vector<NodeId> boxes = RankForAudit(members, kBoxesSearched, Records);
  std::erase(boxes, self);
  return boxes;
}

bool MayLackHolders(const MemberTable& members) {
  std::size_t present = 0, absent = 0;
  for (const auto& [id, member] : members) {
    if (Records(member) && member.state < MemberState::kDead) ++(IsPresent(member.state) ? present : absent);
  }
  return absent > 0 && (absent >= kAuditHolders || absent > present);
}

bool IsUrgent(const Entry& entry) {
  const auto* counts = std::get_if<SecondCounts>(&entry.body);
  return HoldsOutput(entry.tier) || (counts != nullptr && counts->size() > counts->count(""));
}

bool Replicator::TakeListingDue(Time now, const MemberTable& members) {
  const std::vector<NodeId> holders = RankForAudit(members, kAuditHolders, Records);
  const bool holds = std::ranges::count(holders, self_) > 0;
  std::uint64_t digest = 0;
  for (const auto& [id, member] : members) {
    if (!holds || member.state == MemberState::kUnreachable) unsettled_until_ = now + kUnsettledFor;
    // A writer that is lost or restarts may have reached only one holder, so holders watch all members.
    if (holds ? !IsPresent(member.state) : std::ranges::count(holders, id) == 0) continue;
    digest += CombineHash(CombineHash(id.Prefix64(), member.boot_id.value), RecordsNow(member) ? 1 : 0);
  }
  const bool changed = std::exchange(members_digest_, digest) != digest;
  if (changed) unsettled_until_ = now + kUnsettledFor;
  if (!changed && now < list_at_) return false;
  list_at_ = now + 1h;
  return true;
}

void Replicator::NoteReceived(Time now) {
  if (now < unsettled_until_) list_at_ = std::min(list_at_, now + 30s);
}

void Replicator::OfferAll(const std::vector<AuditSegment>& segments) {
  offered_.clear();
  is_relisted_ = true;
  OfferOwn(segments);
}

void Replicator::OfferOwn(const std::vector<AuditSegment>& grown) {
  for (const AuditSegment& segment : grown) {
    if (segment.id == AsIntact(segment.id)) offered_[segment.id] = segment;
  }
  has_news_ = true;
}

void Replicator::NoteOwnEvent(const Event& event) {
  if (event.kind == "member.leaving" || event.kind == "member.shutdown") is_ending_ = true;
  if (event.kind == "member.staying") is_ending_ = false;
}

bool Replicator::TakeRoundDue(Time now, const MemberTable& members) {
  const Member* self = members.Find(self_);
  if (is_ending_ || self == nullptr || self->meta->roles.controller || !self->meta->roles.worker) return true;
  if (now < round_at_) return std::ranges::contains(RankForAudit(members, kAuditHolders, Records), self_);
  const std::int64_t present =
      std::ranges::count_if(members, [](const auto& entry) { return IsPresent(entry.second.state); });
  const Duration pause =
      std::clamp<Duration>(kRoundPausePerMember * (present - kMembersWithoutPause), {}, kRoundPauseMax);
  // Boxes that started together drift apart.
  const auto percent = static_cast<std::int64_t>(50 + CombineHash(self_.Prefix64(), ++rounds_) % 51);
  round_at_ = now + pause * percent / 100;
  return true;
}

Replicator::Sends Replicator::StartCopies(Time now, const MemberTable& members) {
  if (std::exchange(is_relisted_, false)) copier_.Hold({});  // It forgets what the holders have.
  if (std::exchange(has_news_, false))
    copier_.Hold(std::ranges::to<std::vector>(std::views::values(offered_)));
  return copier_.Step(now, members);
}

Replicator::Sends Replicator::Retry(Time now, const MemberTable& members) {
  return copier_.IsFailing() ? copier_.Step(now, members) : Sends{};
}

Replicator::Sends Replicator::Answered(Time now, const MemberTable& members, std::uint64_t number,
                                       const std::optional<AuditReceipt>& receipt) {
  copier_.Answered(now, number, receipt);
  return copier_.Step(now, members);
}

std::vector<OrderedEvent> Witness::Step(WallMs now_ms, const MemberTable& members, NodeId self,
                                        const std::function<Events()>& events) {
  if (RankForAudit(members, 1, Records) != std::vector{self}) return {};
  std::map<NodeId, WallMs> since_ms;
  for (const auto& [id, member] : members) {
    if (id != self && !RecordsNow(member)) since_ms[id] = now_ms - (Records(member) ? kWitnessedMs : kKeptMs);
  }
  if (since_ms.empty()) return {};
  std::vector<OrderedEvent> fresh;
  const std::set<std::uint64_t> before = std::exchange(recorded_, {});
  EventOrder orders;
  for (const auto& body : events()) {
    const auto* event = std::get_if<Event>(body.get());
    if (event == nullptr) continue;
    const auto since = since_ms.find(event->node);
    if (since == since_ms.end() || event->at_ms < since->second) continue;
    const std::uint32_t order = orders.Next(*event);
    const std::uint64_t hash =
        CombineHash(event->node.Prefix64() + order, static_cast<std::uint64_t>(event->at_ms));
    recorded_.insert(hash);
    if (!before.contains(hash)) fresh.push_back({*event, order});
  }
  return fresh;
}

}  // namespace hs::record
