// Keeps the copies on this box as the rule wants them: gives to holders that lack one, drops what is one too many, looks
// for damage, and removes what belongs to nothing.
//
// One thread, of low priority. Looks at everything when the boxes changed, when one refused a copy, and every 6 hours. It copies
// at the pace of core/data/pace.h.
#pragma once

#include <atomic>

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

class Repairer {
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
  bool LookAt(const DataWorld& world, const std::vector<HeldCopy>& batch);
  bool GiveTo(NodeId to, const std::vector<ObjectRecord>& records);
  void GiveToNext(const DataWorld& world, NodeId refused, const std::vector<ObjectRecord>& records);
  void NoteGiven(const std::string& name);
  void TellShort(const std::string& self);
  void DropOrphans(const std::vector<HeldCopy>& batch);
  void Scrub();

  ObjectStore& objects_;
  LocalStore& local_store_;
  WorldBoard& world_;
  HoldingsReporter& holdings_;
  // Of the batch that was looked at last, by name: how many boxes have it (CopiesSeen). Not what this box dropped.
  std::map<std::string, std::uint32_t> copies_;
  RepairerCounts counts_;
  std::atomic<bool> leaving_ = false;
  std::uint64_t short_ = 0;  // objects for whose copies no box had room, at the last look
  std::string full_;         // the words of one of those boxes
  std::chrono::steady_clock::time_point told_short_{};  // zero: nothing is wrong
  std::string scrubbed_;                                // up to this name
  std::chrono::steady_clock::time_point next_scrub_{};
};

}  // namespace hs
