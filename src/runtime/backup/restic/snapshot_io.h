// Moves the files of a volume between its folder and a restic repository, without an archive in between.
//
// A backup has one pass while the services run. Then they stop, and a second pass reads what has changed. It ends with a
// draft, which ResticRepository::Put completes. One backup of a volume at a time. Called on the loop, and answers there.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/model/workload.h"
#include "runtime/backup/restic/repository.h"
#include "runtime/backup/side_work.h"
#include "runtime/http/backend.h"

namespace hs {

struct SnapshotOrder {
  ResticRepository repository;
  std::filesystem::path data_dir;
  BackupPlan plan;
  // Starts the transfer that stops the services and calls PassAtRest. `out` gets its frames.
  std::function<void(std::shared_ptr<ByteSink> out)> hold;
  std::function<void(std::string error)> done;  // empty: the draft is whole
};

class SnapshotIo {
 public:
  explicit SnapshotIo(boost::asio::io_context& loop) : backups_(loop), restores_(loop) {}

  void Make(const SnapshotOrder& order);

  // Both are steps of a transfer, and end with a frame x or f. The end of the returned sink interrupts them.
  std::shared_ptr<ByteSink> PassAtRest(const std::string& volume, std::shared_ptr<ByteSink> out);
  std::shared_ptr<ByteSink> Restore(const Result<ResticRepository>& repository, const std::string& name,
                                    const std::filesystem::path& folder, bool accept_errors,
                                    std::shared_ptr<ByteSink> out, const std::string& only = {});

 private:
  void Conclude(const SnapshotOrder& order, const std::string& error);

  // By volume, between the passes.
  std::map<std::string, std::function<Result<void>(const std::stop_token&)>> passes_at_rest_;
  SideWork backups_;  // a stopped service must not wait for a restore's thread
  SideWork restores_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace hs
