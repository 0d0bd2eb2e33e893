// Finds out what uses the disk of a data directory: each replica, each volume, what the node keeps, and the rest.
#pragma once

#include <atomic>
#include <filesystem>
#include <future>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/health/disk_use.h"
#include "runtime/process/replica_dir.h"

namespace hs {

struct NamedReplicaDir {
  std::string name;  // as people see it
  ReplicaDir dir;
};
std::vector<NamedReplicaDir> ReplicaDirsIn(const std::filesystem::path& data_dir);

// Reads all of the data directory, so it may block for minutes. Ends early, with a part, once `stop` is set.
std::vector<DiskUser> SurveyDisk(const std::filesystem::path& data_dir, const std::atomic<bool>& stop);

// Surveys a disk on a thread of its own, and only while the disk is low on room.
class DiskSurveyor {
 public:
  explicit DiskSurveyor(std::filesystem::path data_dir);
  ~DiskSurveyor();

  // One system call while the disk has room. True when the trouble changed.
  bool Look(Time now);
  const std::string& trouble() const { return users_.trouble(); }  // empty: none

 private:
  std::filesystem::path data_dir_;
  DiskUsers users_;
  Time began_{};
  Time due_{};
  bool was_full_ = false;
  std::atomic<bool> stop_{false};
  std::future<std::vector<DiskUser>> survey_;  // last: its destructor waits for the thread
};

}  // namespace hs
