#include "core/data/put.h"

#include <algorithm>
#include <utility>

namespace hs {

std::uint32_t CopiesNeeded(const ObjectRecord& record, const DataWorld& world) {
  if (record.kind == ObjectKind::kRemoved) return 1;
  const bool own = record.name.starts_with('.') && !record.name.starts_with(kPartsPrefix);
  const auto boxes = static_cast<std::uint32_t>(std::ranges::count(world.boxes, true, &WorldBox::placed));
  return std::min({record.copies, own ? 2U : kCopiesMax, std::max(boxes, 1U)});
}

Result<void> CheckCopies(const ObjectRecord& record, std::size_t made, const DataWorld& world,
                         const std::string& why) {
  const std::uint32_t needed = CopiesNeeded(record, world);
  if (made >= needed) return {};
  std::string reasons = why;
  for (const WorldBox& box : world.boxes) {
    if (box.placed && !box.present && reasons.size() < 200)
      reasons += (reasons.empty() ? "" : "; ") + box.name + " does not answer";
  }
  // A part says in its first line to which object it belongs.
  const std::string name =
      record.name.starts_with(kPartsPrefix) ? record.about.substr(0, record.about.find('\n')) : record.name;
  return Fail(Reaction::kRetryLater, "'" + name + "' has only " + std::to_string(made) + " of " +
                                         std::to_string(needed) + " copies" +
                                         (reasons.empty() ? "" : ": " + reasons));
}

ObjectVersion VersionFor(bool only_if_absent, std::uint64_t first_since, const ObjectVersion& before,
                         std::uint64_t now_us) {
  if (first_since > 0) return FirstVersion({first_since, 0}, now_us);
  return only_if_absent ? FirstVersion(before, now_us) : NextVersion(before, now_us);
}

bool KeepsHeld(const ObjectRecord& held, const ObjectRecord& offered, bool only_if_absent) {
  return Replaces(held, offered) || (only_if_absent && held.kind != ObjectKind::kRemoved && held != offered);
}

std::optional<ObjectVersion> VersionAbove(const ObjectRecord& better, bool first, std::uint64_t now_us) {
  if (!first) return NextVersion(better.version, now_us);
  if (better.kind != ObjectKind::kRemoved) return std::nullopt;
  return FirstVersion(better.version, now_us);
}

// A copy that was only read somewhere would come back if the only record of its removal were lost.
ObjectRecord RemovalOf(const ObjectRecord& object, std::uint64_t now_us) {
  return {object.name, NextVersion(object.version, now_us), ObjectKind::kRemoved,
          std::max(object.copies, 2U)};
}

PutTracker::PutTracker(const ObjectRecord& record, bool only_if_absent, const DataWorld& world)
    : wanted_(record.copies), only_if_absent_(only_if_absent) {
  std::vector<DataBox> boxes = PlacedBoxes(world);
  if (boxes.empty()) boxes.push_back({world.self, {}});  // all are drained
  const std::vector<NodeId> present = PresentBoxes(world);
  ranking_ = RankHolders(record.name, boxes);
  std::erase_if(ranking_, [&](NodeId box) { return !std::ranges::binary_search(present, box); });
}

std::vector<NodeId> PutTracker::NextRound() {
  if (better_) return {};
  const std::size_t want = only_if_absent_ && kept_.empty() ? 1 : wanted_ - kept_.size();
  std::vector<NodeId> round;
  while (round.size() < want && next_ < ranking_.size()) round.push_back(ranking_[next_++]);
  return round;
}

void PutTracker::Answered(NodeId box, std::optional<ObjectRecord> better) {
  if (!better) {
    kept_.insert(box);
  } else if (!better_ || Replaces(*better, *better_)) {
    better_ = std::move(better);
  }
}

}  // namespace hs
