// The checker of objects and of the results of jobs. It knows the disks and what was acknowledged.
//
//  1. An acknowledged put is on as many disks as it asked for, and repair drops no copy below that number.
//  2. An acknowledged version, or a newer one, stays on some disk until all of its disks are lost.
//  3. A read without a warning and a list that succeeds show that version or a newer one.
//  4. The results of a finished run are exactly its own.
//
// 3 and 4 excuse what the Limits of docs/DATA.md name: a version that is short of copies, or whose marker is out of reach.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/data/object.h"
#include "core/data/world.h"

namespace hs::sim {

using Records = std::map<std::string, ObjectRecord>;  // by name
using ObjectDisks = std::map<NodeId, Records>;        // what is durable
using ObjectCounts = std::map<std::string, std::uint64_t>;

// One request as its box sees the cluster.
struct ObjectCall {
  std::string who;  // time and box, for messages
  DataWorld view;
  std::uint64_t now_us = 0;
  std::set<NodeId> reached;  // get the request
  std::set<NodeId> heard;    // of those: their answers arrive
};

class ObjectChecker {
 public:
  ObjectChecker(const ObjectDisks& disks, ObjectCounts& counts) : disks_(disks), counts_(counts) {}

  void OnAcknowledged(const ObjectCall& call, const ObjectRecord& record);
  void OnDropped(const ObjectCall& call, const ObjectRecord& record);
  void OnDiskLost();
  // `shown`: with removals.
  void OnRead(const ObjectCall& call, const std::string& name, const Records& shown);
  void OnListed(const ObjectCall& call, const std::string& prefix, const Records& shown);
  // The `about` of a result is the id of its job. `replaces`: the job found its prefix in use.
  void OnRunFinished(const ObjectCall& call, const std::string& job, const std::string& prefix,
                     const std::set<std::string>& results, bool replaces);
  void OnRunBegun() { disk_lost_in_run_ = false; }
  void CheckKept();

  const std::vector<std::string>& violations() const { return violations_; }

 private:
  // The disks with this version or a newer one.
  std::vector<NodeId> DisksWith(const ObjectRecord& record) const;
  void CheckCopiesOf(const ObjectCall& call, const ObjectRecord& record, const std::string& what);
  void CheckShown(const ObjectCall& call, const ObjectRecord& owed, const Records& shown,
                  const std::string& what);
  bool MayBeHidden(const ObjectCall& call, const ObjectRecord& record);

  const ObjectDisks& disks_;
  ObjectCounts& counts_;
  Records acknowledged_;  // the newest of each name
  bool disk_lost_in_run_ = false;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
