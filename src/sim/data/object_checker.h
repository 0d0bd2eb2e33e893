// The checker of objects and of the results of jobs. It knows the disks and what was acknowledged.
//
//  1. An acknowledged put is on as many disks as it asked for, and repair drops no copy below that number.
//  2. An acknowledged version, or a newer one, stays on some disk until all of its disks are lost.
//  3. A read without a warning and a list that succeeds show what was acknowledged before they began, or something newer.
//     So a removed object stays removed.
//  4. The results of a finished run are exactly its own, and no later attempt has replaced an acknowledged result.
//
// 3 and 4 excuse what the Limits of docs/DATA.md name: a version that is short of copies, or whose marker is out of reach.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/data/object.h"
#include "core/data/world.h"

namespace hs::sim {

using Records = std::map<std::string, ObjectRecord>;  // by name
using ObjectDisks = std::map<NodeId, Records>;        // what is durable
using ObjectCounts = std::map<std::string, std::uint64_t>;

// One operation of a box, with all of its requests.
struct ObjectCall {
  std::string who;                                      // time and box, for messages
  std::vector<std::shared_ptr<const DataWorld>> views;  // that it has used
  std::set<NodeId> unheard;                             // did not answer one of its requests
  std::size_t disks_lost = 0;                           // before it began
  std::size_t drops = 0;                                // of copies by repair, before it began
};

// Versions, each with the disks that had it or a newer one when an operation began.
using OwedVersions = std::vector<std::pair<ObjectRecord, std::vector<NodeId>>>;

class ObjectChecker {
 public:
  ObjectChecker(const ObjectDisks& disks, ObjectCounts& counts) : disks_(disks), counts_(counts) {}

  void OnStored(const ObjectRecord& record);
  void OnAcknowledged(const ObjectCall& call, const ObjectRecord& record);
  void OnDropped(const ObjectCall& call, const ObjectRecord& record);
  void OnDiskLost();
  std::size_t disks_lost() const { return disks_lost_; }
  std::size_t drops() const { return drops_.size(); }

  OwedVersions Acknowledged(const std::string& prefix) const;
  // `shown`: without removals.
  void OnShown(const ObjectCall& call, const OwedVersions& owed, const Records& shown,
               const std::string& what);

  // The content (`about`) of a result is the id of its job.
  struct Run {
    std::string job;
    std::string prefix;
    std::set<std::string> results;
    std::uint64_t stamp = 0;
    std::uint64_t next_stamp = 0;  // of the next run, which may replace its results; 0: there is none
    bool replaces = false;         // it found its prefix in use
    std::size_t disks_lost = 0;    // before it began
  };
  OwedVersions OnDisks(const std::string& prefix) const;
  // Its put is acknowledged.
  void OnResult(const ObjectRecord& result);
  bool IsOnDisk(const std::string& name) const { return !DisksWith({.name = name}).empty(); }
  // `before`: what lay below the prefix when its tasks were done.
  void OnRunFinished(const ObjectCall& call, const Run& run, const OwedVersions& before);
  void CheckKept();

  const std::vector<std::string>& violations() const { return violations_; }

 private:
  // The disks with this version or a newer one.
  std::vector<NodeId> DisksWith(const ObjectRecord& record) const;
  Records Newest(const std::string& prefix) const;
  void CheckCopiesOf(const ObjectCall& call, const ObjectRecord& record, const std::string& what);
  bool MayBeHidden(const ObjectCall& call, const ObjectRecord& record, const std::vector<NodeId>& before);

  const ObjectDisks& disks_;
  ObjectCounts& counts_;
  Records acknowledged_;                           // the newest of each name
  std::map<std::string, ObjectVersion> removals_;  // the newest that reached a disk
  std::map<std::pair<std::string, std::string>, std::uint64_t> first_results_;  // when put, by job and name
  std::size_t disks_lost_ = 0;
  // For each dropped copy, the object's name and the number of boxes that could hold copies.
  std::vector<std::pair<std::string, std::size_t>> drops_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
