// The data programs of the simulated boxes: their disks, their views of the cluster, and their threads.
//
// A program lives as long as its box's agent, and stands still while that is paused. The content of an object is the `about`
// of its record. What a box states about its objects reaches all boxes at once: the real one waits for that before it stores.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/async.h"
#include "core/data/holdings_tracker.h"
#include "sim/data/object_checker.h"
#include "sim/world.h"

namespace hs::sim {

class ObjectBoxes {
 public:
  // What a program forgets when it ends.
  struct Memory {
    std::uint32_t life = 0;
    std::set<std::string> marked;
    std::set<std::string> surplus;  // as RepairEffects::SetSurplus has it
    bool repairs = false;           // a pass is under way
    std::shared_ptr<const DataWorld> view;
    Time view_until{};
  };
  // To be awaited. The thread of a program that has ended meanwhile is not resumed.
  struct Sleep : std::suspend_always {
    bool await_ready() const { return boxes.instant_; }
    void await_suspend(std::coroutine_handle<> thread) const {
      boxes.Wake(host, boxes.world_.host(host).life, span, thread);
    }
    ObjectBoxes& boxes;
    HostIndex host;
    Duration span;
  };

  ObjectBoxes(World& world, Prng prng, ObjectCounts& counts)
      : world_(world), prng_(prng), counts_(counts), loss_(prng_.Chance(0.5) ? 0.04 : 0) {}

  // Keeps a thread until it or its program has ended.
  void Run(HostIndex host, Async<> thread);
  Sleep SleepFor(HostIndex host, Duration span) { return {{}, *this, host, span}; }
  // No request is lost or late any more.
  void Heal() { healed_ = true; }
  // From now on nothing takes time, and the world does not run any more.
  void StopTime() { instant_ = true; }
  Duration Latency();
  bool Loses() { return !healed_ && prng_.Chance(loss_); }

  // Finds the disks that the faults have taken.
  void Sync();
  std::optional<HostIndex> HostOf(NodeId box) const;
  Memory& MemoryOf(HostIndex host);
  std::shared_ptr<const DataWorld> ViewOf(HostIndex host);
  std::uint64_t NowUs();  // never the same twice

  Records& DiskOf(HostIndex host) { return disks_[world_.host(host).disk.node]; }
  HoldingsTracker& TrackerOf(HostIndex host) { return trackers_[world_.host(host).disk.node]; }
  void Publish(HostIndex host);
  // Makes a copy durable. The answer: the version that the box keeps instead.
  std::optional<ObjectRecord> Keep(HostIndex host, const ObjectRecord& record, bool only_if_absent);

  World& world() { return world_; }
  Prng& prng() { return prng_; }
  ObjectChecker& checker() { return checker_; }
  void Count(const char* what) { ++counts_[what]; }
  bool instant() const { return instant_; }

 private:
  struct Thread {
    HostIndex host = 0;
    std::uint32_t life = 0;
    Async<> body;
  };
  void Wake(HostIndex host, std::uint32_t life, Duration after, std::coroutine_handle<> thread);

  World& world_;
  Prng prng_;
  ObjectCounts& counts_;
  const double loss_;  // of requests, and of answers
  bool healed_ = false;
  bool instant_ = false;
  ObjectDisks disks_;
  ObjectChecker checker_{disks_, counts_};
  std::map<NodeId, HoldingsTracker> trackers_;
  std::map<NodeId, Holdings> published_;
  Documents notes_;  // of the trackers, with the keys of their boxes
  std::map<HostIndex, Memory> memories_;
  std::uint64_t clock_us_ = 0;
  std::list<Thread> threads_;
};

}  // namespace hs::sim
