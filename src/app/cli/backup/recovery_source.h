// Reads the backup of a lost cluster for `recover`: the credentials, the snapshot and its bundles. Throws CliError.
#pragma once

#include <string>
#include <vector>

#include "app/cli/context.h"
#include "app/cli/scratch_dir.h"
#include "core/backup/cluster_snapshots.h"
#include "core/model/recovery.h"
#include "runtime/backup/restic/program.h"

namespace hs {

class RecoverySource {
 public:
  // `keys_file` has restic's variables. If it is empty, they come from the environment, or from the terminal.
  RecoverySource(std::string repository, const std::string& keys_file);

  // `id` is the start of a snapshot's id, or empty for the newest backup. `cluster`, unless empty, is the only one
  // whose backups count.
  ClusterSnapshot Choose(const std::string& id, const std::string& cluster) const;
  SavedCluster Read(const ClusterSnapshot& snapshot) const;
  // Uploads the bundles that the cluster lacks. Returns a sentence for each one that cannot be read.
  std::vector<std::string> UploadBundles(CliContext& context, const ClusterSnapshot& snapshot,
                                         std::vector<Digest> bundles) const;

  const std::string& keys() const { return keys_; }

 private:
  CliError Failure(const Error& error) const;

  const std::string repository_;
  const std::string keys_;
  const ScratchDir scratch_{"/var/tmp"};  // Images are large, and /tmp is memory on many boxes.
  ResticProgram restic_;
};

// Returns a text such as "2027-01-02 08:15:02 UTC, 3 h ago".
std::string WhenAndAge(WallMs at_ms);

}  // namespace hs
