// One pass of repair over all copies of a box. It gives copies to holders that lack one, drops surplus copies, counts
// copies for the box's statement (holdings_tracker.h), and removes parts that belong to nothing.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/data/object_driver.h"

namespace hs {

// What repair does on its own box.
class RepairEffects {
 public:
  virtual ~RepairEffects() = default;
  // This box's copies behind `after`, in the order of names.
  virtual std::vector<LookRow> Copies(const std::string& after, std::size_t limit) = 0;
  // As HoldingsTracker has them. EndCount is false while an object lacks copies that other boxes could take.
  virtual void BeginCount(const DataWorld& world) = 0;
  virtual void Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies) = 0;
  virtual bool EndCount(const DataWorld& world) = 0;
  // As ObjectEffects::GiveTo, with a rest afterwards (pace.h).
  virtual Async<StoreAnswers> GiveSlowly(NodeId box, const std::vector<ObjectRecord>& records,
                                         std::uint64_t bytes) = 0;
  // Tells a box of versions whose content is in the store behind the cluster.
  virtual void GiveRecords(NodeId box, const LookRows& rows) = 0;
  // A cached copy belongs here from now on.
  virtual void KeepCached(const ObjectRecord& record) = 0;
  // Until the next call the box answers looks of other boxes as if these copies were cached, so that none counts on them.
  // Two boxes that each take the other for the holder would otherwise both drop their copy.
  virtual void SetSurplus(std::set<std::string> names) = 0;
  virtual Async<> Pause(Duration span) = 0;
  // These versions; what was replaced meanwhile stays.
  virtual void DropSurplus(const std::vector<ObjectRecord>& records) = 0;
  virtual void DropOrphans(const std::vector<ObjectRecord>& parts) = 0;
};

// The boxes that should have copies, and those that are present, are the same.
bool SamePlaces(const DataWorld& a, const DataWorld& b);

class RepairPass {
 public:
  // `leaving`: the box gives its copies away before it ends. It has no place in `world`, and states nothing.
  RepairPass(ObjectEffects& boxes, RepairEffects& own, const DataWorld& world, bool leaving)
      : boxes_(boxes), own_(own), world_(world), leaving_(leaving) {}

  // Once. False: something is left to be given or dropped.
  Async<bool> Run();

  // Batches that are not done. Nothing: the pass ended early, because the places changed.
  std::optional<std::uint64_t> left() const { return left_; }
  std::uint64_t without_room() const { return without_room_; }  // objects for whose copies no box had room
  const std::string& refusal() const { return refusal_; }       // the words of one of those boxes

 private:
  using RowsOfBoxes = std::map<NodeId, std::map<std::string, LookRow>>;  // only boxes that answered

  Async<bool> RepairBatch(const std::vector<LookRow>& batch);
  Async<RowsOfBoxes> AskHolders(const std::map<NodeId, std::vector<std::string>>& questions);
  Async<bool> GiveTo(NodeId to, const std::vector<ObjectRecord>& records);
  Async<> GiveToNext(NodeId refused, const std::vector<ObjectRecord>& records);
  Async<> DropOrphans(const std::vector<LookRow>& batch);

  ObjectEffects& boxes_;
  RepairEffects& own_;
  const DataWorld& world_;
  const bool leaving_;
  ObjectDriver driver_{boxes_};
  const std::vector<DataBox> placed_ = PlacedBoxes(world_);
  const std::vector<NodeId> present_ = PresentBoxes(world_);
  // Of the last batch, by name: how many boxes have it (CopiesSeen). Not what this box dropped.
  std::map<std::string, std::uint32_t> copies_;
  std::optional<std::uint64_t> left_;
  std::uint64_t without_room_ = 0;
  std::string refusal_;
};

}  // namespace hs
