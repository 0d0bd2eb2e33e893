// The rule of copies in a small world that loses boxes: what was acknowledged must live as long as fewer boxes are lost at
// a time than it has copies, no box holds more than it may, and in quiet times every copy ends where the rule wants it.
// A list that counts as whole has every acknowledged object. The product's own code decides; this file is disks and faults.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/prng.h"
#include "base/seeds_test.h"
#include "core/data/coverage.h"
#include "core/data/put.h"
#include "core/data/repair.h"

namespace hs {
namespace {

struct SimBox {
  std::string zone;
  bool present = true;
  bool placed = true;
  std::size_t room = 0;  // objects
  std::map<std::string, ObjectRecord> held;
  std::set<std::string> markers;
};

class CopiesWorld {
 public:
  explicit CopiesWorld(std::uint64_t seed) : random_(seed) {
    const auto count = 3 + random_.Below(6);
    zones_ = random_.Below(4);
    tight_ = random_.Below(3) == 0;
    for (std::uint64_t i = 0; i < count; ++i) Join();
  }

  void Run() {
    for (int step = 0; step < 40; ++step) {
      Event();
      if (random_.Below(2) == 0) Upkeep();
      CheckRoom();
      CheckLists();
    }
    for (auto& [id, box] : boxes_) box.present = box.placed = true;
    int rounds = 0;
    while (Upkeep()) ASSERT_LT(++rounds, 50) << "copies move for ever";
    for (const auto& [name, copies] : acknowledged_) {
      const auto ranking = RankHolders(name, Placed());
      const std::size_t wanted = std::min<std::size_t>(copies, ranking.size());
      std::size_t held = 0;
      for (const auto& [id, box] : boxes_) held += box.held.contains(name) ? 1 : 0;
      ASSERT_GT(held, 0u) << name << " is lost";
      if (tight_) continue;  // then a copy may have had to stay elsewhere
      ASSERT_EQ(held, wanted) << name;
      for (std::size_t i = 0; i < wanted; ++i) ASSERT_TRUE(boxes_[ranking[i]].held.contains(name)) << name;
    }
  }

 private:
  DataWorld World() const {
    DataWorld world;
    for (const auto& [id, box] : boxes_) {
      world.boxes.push_back({.id = id, .zone = box.zone, .present = box.present, .placed = box.placed});
      if (box.present) world.self = id;
    }
    return world;
  }
  std::vector<DataBox> Placed() const { return PlacedBoxes(World()); }
  SimBox& AnyBox() {
    auto it = boxes_.begin();
    std::advance(it, static_cast<std::ptrdiff_t>(random_.Below(boxes_.size())));
    return it->second;
  }

  void Join() {
    NodeId id;
    for (std::uint8_t& byte : id.bytes) byte = static_cast<std::uint8_t>(random_.Below(256));
    const std::string zone = zones_ == 0 ? "" : std::to_string(random_.Below(zones_));
    boxes_[id] = {zone, true, true, std::size_t{tight_ ? 12u : 10'000u}, {}, {}};
  }

  static bool Store(SimBox& box, const ObjectRecord& record) {
    if (record.name.starts_with(kMarkersPrefix)) {
      box.markers.insert(record.name);  // it needs no room
      return true;
    }
    if (!box.held.contains(record.name) && box.held.size() >= box.room) return false;
    box.held.insert_or_assign(record.name, record);
    return true;
  }

  // One answer in 20 is lost.
  std::uint32_t Place(const ObjectRecord& record, const DataWorld& world) {
    PutTracker tracker(record, false, world);
    for (auto round = tracker.NextRound(); !round.empty(); round = tracker.NextRound()) {
      for (const NodeId& node : round) {
        if (Store(boxes_[node], record) && random_.Below(20) != 0) tracker.Answered(node, std::nullopt);
      }
    }
    return tracker.copies();
  }

  void Put() {
    const auto copies = static_cast<std::uint32_t>(1 + random_.Below(3));
    const ObjectRecord record{.name = "of" + std::to_string(copies) + "/" + std::to_string(next_++),
                              .copies = copies};
    const DataWorld world = World();
    if (Place(*MarkerFor(record), world) == 0 || !CheckCopies(record, Place(record, world), world, ""))
      return;
    acknowledged_[record.name] = copies;
    ASSERT_GE(CountHeld(record.name), std::min<std::size_t>(copies, Placed().size())) << record.name;
  }

  std::size_t CountHeld(const std::string& name) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(boxes_, [&](const auto& box) { return box.second.held.contains(name); }));
  }

  // An object or a marker that still waits for repair is outside the promise.
  void CheckLists() const {
    std::vector<std::string> markers;
    for (const auto& [id, box] : boxes_) {
      if (box.present) markers.insert(markers.end(), box.markers.begin(), box.markers.end());
    }
    const auto missing = MissingBoxes(World(), {});
    for (const auto& [name, copies] : acknowledged_) {
      const auto shows = [&own = name](const auto& box) {
        return box.second.present && box.second.held.contains(own);
      };
      if (std::ranges::any_of(boxes_, shows) || CountHeld(name) < copies) continue;
      const std::string marker =
          MarkerFor({.name = name, .copies = static_cast<std::uint32_t>(copies)})->name;
      if (std::ranges::count_if(boxes_,
                                [&](const auto& box) { return box.second.markers.contains(marker); }) < 2)
        continue;
      ASSERT_FALSE(CheckCoverage(missing, FewestCopies(name.substr(0, 4), markers), ""))
          << name << " is left out";
    }
  }

  // A disk is lost. Only while every object has another copy that answers: else it is more than the promise covers.
  void LoseDisk() {
    if (boxes_.size() <= 3) return;
    auto lost = boxes_.begin();
    std::advance(lost, static_cast<std::ptrdiff_t>(random_.Below(boxes_.size())));
    for (const auto& copy : lost->second.held) {
      const std::string& name = copy.first;
      const auto others = std::ranges::count_if(boxes_, [&](const auto& entry) {
        return entry.first != lost->first && entry.second.held.contains(name);
      });
      if (others == 0) return;
    }
    boxes_.erase(lost);
  }

  void Event() {
    switch (random_.Below(8)) {
      case 0:
        return LoseDisk();
      case 1:
        return Join();
      case 2:  // silent, then given up
        AnyBox().present = false;
        return;
      case 3:
        for (auto& [id, box] : boxes_)
          if (!box.present) box.placed = false;
        return;
      case 4:
        for (auto& [id, box] : boxes_) box.present = box.placed = true;
        return;
      case 5: {
        SimBox& drained = AnyBox();
        drained.placed = false;
        return;
      }
      default:
        for (int i = 0; i < 3; ++i) Put();
    }
  }

  // One round of every box. True: something changed.
  bool Upkeep() {
    bool changed = false;
    const auto placed = Placed();
    const auto present = PresentBoxes(World());
    for (const NodeId& self : present) {
      const auto held = boxes_[self].held;
      for (const auto& [name, record] : held) {
        const CopyCare care = CareFor(RankHolders(name, placed), record.copies, self, present);
        std::vector<HolderAnswer> answers;
        for (const NodeId& node : care.others) {
          answers.push_back({.answered = true});
          if (boxes_[node].held.contains(name)) answers.back().record = record;
        }
        const RepairPlan plan = PlanRepair(record, false, care, answers, 0);
        for (const NodeId& node : plan.give_to) changed = Store(boxes_[node], record) || changed;
        if (plan.drop) boxes_[self].held.erase(name);
        changed = changed || plan.drop;
      }
    }
    return changed;
  }

  void CheckRoom() const {
    for (const auto& [id, box] : boxes_) ASSERT_LE(box.held.size(), box.room);
  }

  Prng random_;
  std::uint64_t zones_ = 0;
  bool tight_ = false;
  std::map<NodeId, SimBox> boxes_;
  std::map<std::string, std::size_t> acknowledged_;
  int next_ = 0;
};

TEST(Copies, SurviveLostBoxesAndComeToRest) {
  for (std::uint64_t seed = 1; seed <= SeedsOr(500); ++seed) {
    CopiesWorld(seed).Run();
    ASSERT_FALSE(HasFatalFailure()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hs
