// Watches the disk of the data directory, makes room on it, and tells the node of its faults. At most one test write runs.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include "runtime/agent/box_driver.h"
#include "runtime/agent/disk_sentinel.h"
#include "runtime/agent/disk_survey.h"
#include "runtime/agent/start_room.h"
#include "runtime/logs/log_pruner.h"

namespace hs {

class DiskWatch {
 public:
  DiskWatch(BoxDriver& box, std::string path) : box_(box), path_(std::move(path)) {}

  void MakeRoom() { room_made_ = MakeRoomForStart(path_); }
  // Once, when the node runs: tells it what MakeRoom removed, and tests the disk.
  void Start(NodeId self, Duration patience);
  // Before the gossip socket closes.
  void StopSentinel() { sentinel_.reset(); }
  // Once a second. Returns whether the disk hangs: the caller then leaves it alone. See DiskSentinel for `notice`.
  bool LookForHang(SealedDatagram notice);
  void Check(bool test);
  void Doubt(const std::string& reason);
  // Finds what fills a low disk, and prunes logs. True: `trouble()` has changed.
  bool Survey();

  const std::string& trouble() const { return surveyor_.trouble(); }
  // Test writes wait behind the other work of this thread.
  boost::asio::thread_pool& thread() { return thread_; }

 private:
  BoxDriver& box_;
  const std::string path_;
  NodeId self_;
  std::vector<Decision> room_made_;
  bool tests_disk_ = false;
  std::unique_ptr<DiskSentinel> sentinel_;
  DiskSurveyor surveyor_{path_};
  LogPruner log_pruner_{path_};
  boost::asio::thread_pool thread_{1};
};

}  // namespace hs
