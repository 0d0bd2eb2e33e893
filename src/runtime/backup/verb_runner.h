// Lists, tests and restores backups for the API by running `homeostat backup` against this agent.
//
// So a restore has one implementation, and goes on when the caller's connection ends. Invariants: one test or restore of a
// volume at a time; its outcome is kept in memory until the next one begins. The end of the agent kills the program, as
// Ctrl-C would. Called on the loop, and answers there.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <string>

#include "api/backup/backup_handlers.h"
#include "runtime/backup/side_work.h"

namespace hs {

class BackupVerbRunner {
 public:
  // `program`: the path of homeostat.
  BackupVerbRunner(boost::asio::io_context& loop, std::filesystem::path program,
                   std::filesystem::path data_dir);

  // A test or a restore is answered when it has begun.
  void Do(const BackupCommand& command, std::function<void(ApiResponse)> done);

 private:
  void List(const std::string& volume, std::function<void(ApiResponse)> done);
  ApiResponse Begin(const BackupCommand& command);

  const std::filesystem::path program_;
  const std::filesystem::path data_dir_;
  std::map<std::string, BackupOutcome> outcomes_;  // by volume
  std::size_t running_ = 0;                        // tests and restores
  std::size_t listing_ = 0;
  SideWork beside_;
};

}  // namespace hs
