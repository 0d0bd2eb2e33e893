// Copies of volumes as objects of the cluster: backups/VOLUME/TIME.dump, or .tar.zst. All calls block.
#pragma once

#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "core/model/workload.h"
#include "core/volumes/backups.h"

namespace hs {

class InsideCopies {
 public:
  explicit InsideCopies(std::filesystem::path data_dir) : socket_(data_dir / "data" / "data.sock") {}

  // The oldest first.
  Result<std::vector<Backup>> List(const std::string& volume, std::stop_token stop) const;
  // The oldest ones go once there is a new one.
  Result<void> Put(const std::string& name, const std::filesystem::path& file, const CopyPlan& plan,
                   std::stop_token stop) const;
  Result<void> Get(const std::string& name, const std::filesystem::path& file, std::stop_token stop) const;

 private:
  std::filesystem::path socket_;
};

}  // namespace hs
