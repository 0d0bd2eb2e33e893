// Runs the backup tests of this box, one at a time: those that people ask for, and those that are due (core/backup/backup_tests.h).
//
// It fetches the copy, starts the backup test's program (backup_test_program.h), and writes the result into a document and an event.
// A backup test whose caller leaves is ended and has no result. One thread, that of the io_context; what blocks runs beside it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "runtime/backup/backup_test_order.h"
#include "runtime/backup/places.h"
#include "runtime/backup/side_work.h"
#include "runtime/container/containers.h"
#include "runtime/http/backend.h"

namespace hs {

struct BackupTest {
  BackupTestOrder order;  // without `id` and `copy`
  BackupPlaces places;
  std::shared_ptr<ContainerRunner> containers;
  std::string problem;  // not empty: it fails for this reason
};

// What the runner needs of its agent.
struct BackupTestHost {
  std::filesystem::path data_dir;
  NodeId self;
  std::function<const VolumeDoc*(const std::string& name)> find;  // null: there is none
  std::function<void(Decision)> tell;
  std::function<void(std::vector<std::pair<std::string, DocumentBody>>, std::function<void(Result<Stamp>)>)>
      write;
};

class BackupTestRunner {
 public:
  // Removes what the backup tests of an earlier agent left.
  BackupTestRunner(boost::asio::io_context& loop, BackupTestHost host);

  // Every few seconds. `now`: with the cluster's calendar.
  void Tick(Now now);
  // Whether a scheduled backup test of this volume should start here now.
  bool IsDue(const BackupPlan& plan) const;
  // `out` gets the frames of api/exec/exec_frames.h, with the result as JSON; null for a scheduled backup test.
  // Returns where the caller's frames go.
  std::shared_ptr<ByteSink> Start(BackupTest backup_test, std::shared_ptr<ByteSink> out);

 private:
  struct Waiting {
    BackupTest backup_test;
    std::shared_ptr<ByteSink> out;
    std::stop_source given_up;
  };
  struct Ended {
    std::string copy;
    Result<void> ran;
    std::string output;  // the last lines of the service
  };

  static Ended Perform(BackupTest backup_test, const std::stop_token& stop, WallMs now_ms);
  void StartFirst();
  void Report(const Waiting& done, const Ended& ended);

  const BackupTestHost host_;
  Now now_;
  std::deque<Waiting> queue_;               // the first one runs
  std::map<std::string, Time> not_before_;  // by volume; holds also when a result cannot be written
  SideWork beside_;
};

}  // namespace hs
