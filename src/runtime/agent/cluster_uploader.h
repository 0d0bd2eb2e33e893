// Carries out BackUpCluster (core/box/contract.h) beside the agent's loop.
//
// A bundle is checked against its digest before it is first uploaded, so a damaged file never becomes a backup.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/box/contract.h"
#include "runtime/backup/side_work.h"
#include "runtime/bundle/bundle.h"

namespace hs {

class ClusterUploader {
 public:
  struct Options {
    std::filesystem::path data_dir;
    std::filesystem::path launcher;  // the program homeostat
    std::string box_name;
    std::string snapshot_host;
    bool allow_host_paths = false;
  };

  // `bundles` must outlive the uploader.
  ClusterUploader(boost::asio::io_context& loop, const BundleStore& bundles, Options options)
      : bundles_(bundles), options_(std::move(options)), beside_(loop) {}

  // The next call may come only after `done`.
  void Start(BackUpCluster order, std::function<void(ClusterBackupResult)> done);

 private:
  ClusterBackupResult Upload(const BackUpCluster& order, const std::stop_token& stop);

  const BundleStore& bundles_;
  const Options options_;
  std::set<Digest> verified_;
  SideWork beside_;  // last, so that its threads end first
};

}  // namespace hs
