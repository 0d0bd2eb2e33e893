// Publishes what this box states about its objects (core/data/holdings_tracker.h), through the agent. Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <vector>

#include "core/data/holdings_tracker.h"
#include "core/model/event.h"
#include "runtime/data/world_board.h"

namespace hs {

class HoldingsReporter {
 public:
  HoldingsReporter(WorldBoard& world, std::function<void(Decision)> tell)
      : world_(world), tell_(std::move(tell)) {}

  // Before and after copies are stored. Waits up to 2 s after a weaker statement was sent, until the cluster has it.
  void Storing(const std::vector<const ObjectRecord*>& records);

  // For the repairer's thread, as HoldingsTracker has them.
  void BeginLook(const DataWorld& world);
  void Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies);
  // False: an object still lacks copies that other boxes could take.
  bool EndLook(const DataWorld& world);
  // The published statement is not this box's, or its count of sole copies is out of date.
  bool WantsLook();

 private:
  void Send();

  WorldBoard& world_;
  const std::function<void(Decision)> tell_;
  std::mutex mutex_;  // of all below
  HoldingsTracker tracker_;
  std::chrono::steady_clock::time_point waits_until_{};
  bool recount_ = false;
};

}  // namespace hs
