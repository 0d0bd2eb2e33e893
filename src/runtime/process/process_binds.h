// Volumes, secrets and configs of plain processes: made ready on this box, and written down for the shim, which shows them
// to their process alone (app/shim/binds.h).
//
// Any thread may call. It blocks on the disk, and mounts nothing itself.
#pragma once

#include <filesystem>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "core/contract.h"
#include "runtime/bundle/busy_names.h"
#include "runtime/container/secrets.h"
#include "runtime/process/replica_dir.h"
#include "runtime/process/run_as.h"

namespace hs {

class ProcessBinds {
 public:
  ProcessBinds(std::filesystem::path data_dir, const NodeId& node, UnpackBundle unpack, OpenSecretDoc open)
      : data_dir_(std::move(data_dir)), node_(node), unpack_(std::move(unpack)), open_(std::move(open)) {}

  const UnpackBundle& unpack() const { return unpack_; }

  // Empty: the service has none. New volumes and files belong to the user of the process.
  Result<std::string> Prepare(const std::filesystem::path& replica_dir, const StartReplica& order,
                              const RunAs& run_as);

 private:
  std::filesystem::path data_dir_;
  NodeId node_;
  UnpackBundle unpack_;
  OpenSecretDoc open_;
  BusyNames filling_;
};

}  // namespace hs
