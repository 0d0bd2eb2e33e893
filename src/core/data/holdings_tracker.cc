#include "core/data/holdings_tracker.h"

#include <algorithm>

#include "core/data/coverage.h"

namespace hs {
namespace {

constexpr std::size_t kWithoutMax = 32;  // a box that is left out only counts as missing for longer

// Boxes that may hold objects, and on whose copies repair does not count.
std::vector<NodeId> ReplacedByRepair(const DataWorld& world) {
  std::vector<NodeId> boxes;
  for (const WorldBox& box : world.boxes) {
    const bool empty = box.holdings && box.holdings->asked == 0;
    if (!box.present && !box.placed && !empty && boxes.size() < kWithoutMax) boxes.push_back(box.id);
  }
  return boxes;
}

}  // namespace

std::uint32_t CopiesSeen(const ObjectRecord& record, const std::vector<NodeId>& ranking, NodeId self,
                         const std::vector<HolderAnswer>& answers) {
  const std::size_t holders = std::min<std::size_t>(record.copies, ranking.size());
  const auto others = std::count_if(ranking.begin(), ranking.begin() + static_cast<std::ptrdiff_t>(holders),
                                    [self](NodeId box) { return box != self; });
  if (static_cast<std::ptrdiff_t>(answers.size()) < others) return 0;
  std::uint32_t copies = 1;
  for (const HolderAnswer& answer : answers) {
    if (!answer.answered || (answer.record && Replaces(*answer.record, record))) return 0;
    if (answer.record && !answer.cached && !Replaces(record, *answer.record)) ++copies;
  }
  return copies;
}

Holdings PublishedHoldings(const DataWorld& world) {
  const WorldBox* self = FindBox(world, world.self);
  return self != nullptr && self->holdings ? *self->holdings : Holdings{};
}

// The removal of another box weakens the published statement without this box.
Holdings HoldingsTracker::Known(const DataWorld& world) const {
  return statement_ ? Weaker(*statement_, PublishedHoldings(world)) : PublishedHoldings(world);
}

bool HoldingsTracker::Storing(const DataWorld& world, const ObjectRecord& record) {
  const auto takers = static_cast<std::uint32_t>(
      std::ranges::count_if(world.boxes, [](const WorldBox& box) { return box.present && box.placed; }));
  Holdings one;
  CountObject(one, record, std::max(std::min(record.copies, takers), 1U));
  if (!IsCoveredBy(one, stored_)) stored_ = Weaker(stored_, one);
  if (statement_ && IsCoveredBy(one, *statement_)) return false;
  if (!statement_ && IsCoveredBy(one, PublishedHoldings(world))) return false;
  one.without = ReplacedByRepair(world);
  statement_ = Weaker(Known(world), one);
  return true;
}

bool HoldingsTracker::BeginLook(const DataWorld& world) {
  counted_ = stored_ = {};
  uncounted_ = awaits_copies_ = false;
  if (!statement_) return false;
  // Copies move to a box that is back.
  const auto is_back = [&](NodeId id) {
    const WorldBox* box = FindBox(world, id);
    return box != nullptr && box->placed;
  };
  if (std::ranges::none_of(statement_->without, is_back)) return false;
  statement_ = Known(world);
  std::erase_if(statement_->without, is_back);
  return true;
}

void HoldingsTracker::Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies) {
  if (copies == 0 && record.copies == 1) copies = 1;
  CountObject(counted_, record, copies);
  if (record.kind == ObjectKind::kRemoved || record.name.starts_with(kMarkersPrefix)) return;
  uncounted_ = uncounted_ || copies == 0;
  if (awaits_copies_ || copies == 0 || copies >= std::min(record.copies, kMarkerCopies)) return;
  awaits_copies_ = copies < std::ranges::count(world.boxes, true, &WorldBox::placed);
}

void HoldingsTracker::EndLook(const DataWorld& world) {
  Holdings found = Weaker(counted_, stored_);
  found.without = found.asked == 0 ? std::vector<NodeId>{} : ReplacedByRepair(world);
  if (uncounted_) {
    const Holdings before = Known(world);
    found.short_to = FewerCopies(found.short_to, before.short_to);
    std::erase_if(found.without, [&](NodeId box) { return std::ranges::count(before.without, box) == 0; });
  }
  statement_ = std::move(found);
}

}  // namespace hs
