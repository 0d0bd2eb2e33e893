// Runs the passes of repair (core/data/repair_pass.h) on this box, and looks for damaged copies.
//
// One thread, of low priority. Looks at everything when the boxes changed, when one refused a copy, and every 6 hours. It copies
// at the pace of core/data/pace.h.
#pragma once

#include <atomic>

#include "core/data/repair_pass.h"
#include "core/model/event.h"
#include "runtime/data/holdings_reporter.h"
#include "runtime/data/object_store.h"

namespace hs {

struct RepairerCounts {
  std::atomic<std::uint64_t> given = 0;  // copies
  std::atomic<std::uint64_t> dropped = 0;
  std::atomic<std::uint64_t> damaged = 0;
  std::atomic<std::uint64_t> left = 0;  // of this box that others lack still, at the last look
};

class Repairer : private RepairEffects {
 public:
  Repairer(ObjectStore& objects, LocalStore& local_store, WorldBoard& world, HoldingsReporter& holdings)
      : objects_(objects), local_store_(local_store), world_(world), holdings_(holdings) {}
  // Events for people. To be set before Run().
  std::function<void(Decision)> tell = [](const Decision&) {};
  void Run();  // does not return
  // This node leaves: gives away what no other box has, and ends the program.
  void Leave();
  const RepairerCounts& counts() const { return counts_; }

 private:
  void GiveAllAway();
  bool Look(const DataWorld& world);
  void TellShort(const std::string& self);
  void Scrub();

  std::vector<LookRow> Copies(const std::string& after, std::size_t limit) override;
  void BeginCount(const DataWorld& world) override { holdings_.BeginLook(world); }
  void Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies) override {
    holdings_.Count(world, record, copies);
  }
  bool EndCount(const DataWorld& world) override { return holdings_.EndLook(world); }
  Async<StoreAnswers> GiveSlowly(NodeId box, const std::vector<ObjectRecord>& records,
                                 std::uint64_t bytes) override;
  void GiveRecords(NodeId box, const LookRows& rows) override;
  void KeepCached(const ObjectRecord& record) override;
  void SetSurplus(std::set<std::string> names) override { objects_.SetSurplus(std::move(names)); }
  Async<> Pause(Duration span) override;
  void DropSurplus(const std::vector<ObjectRecord>& records) override;
  void DropOrphans(const std::vector<ObjectRecord>& parts) override;

  ObjectStore& objects_;
  LocalStore& local_store_;
  WorldBoard& world_;
  HoldingsReporter& holdings_;
  RepairerCounts counts_;
  std::atomic<bool> leaving_ = false;
  std::uint64_t short_ = 0;  // objects for whose copies no box had room, at the last look
  std::string full_;         // the words of one of those boxes
  std::chrono::steady_clock::time_point told_short_{};  // zero: nothing is wrong
  std::string scrubbed_;                                // up to this name
  std::chrono::steady_clock::time_point next_scrub_{};
};

}  // namespace hs
