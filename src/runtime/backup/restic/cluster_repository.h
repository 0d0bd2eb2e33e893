// The backups of clusters in a restic repository. All calls block.
//
// A snapshot has one folder, homeostat-cluster, with the file cluster.json (api/recovery/saved_json.h) and the
// folder bundles. Each bundle is named by its digest, so restic stores it once.
#pragma once

#include <filesystem>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "core/box/contract.h"
#include "runtime/backup/restic/program.h"

namespace hs {

// What a box stores, beside the order itself.
struct ClusterUpload {
  std::string host;  // names the box in snapshots
  std::string file;  // the text of cluster.json
  std::map<Digest, std::filesystem::path> bundles;
  std::filesystem::path scratch;  // a folder that only this call uses, on the disk of the bundles
};
ClusterBackupResult StoreClusterBackup(const ResticProgram& restic, const BackUpCluster& order,
                                       const ClusterUpload& upload, const std::stop_token& stop);
// Keeps the cluster's 10 newest backups, and one for each of the last 30 days. Other clusters' backups stay.
// Unless volumes share the repository, it is also pruned and checked.
ClusterBackupResult ExpireClusterBackups(const ResticProgram& restic, const BackUpCluster& order,
                                         const std::stop_token& stop);

// The following functions write nothing to the repository, not even a lock.
struct ClusterListing {
  std::vector<ClusterSnapshot> snapshots;
  std::string gaps;  // why the list may lack a snapshot; empty: it is complete
};
Result<ClusterListing> ListClusterBackups(const ResticProgram& restic);
Result<std::string> ReadClusterFile(const ResticProgram& restic, const std::string& snapshot);
// Restores these bundles into `folder`, under their digests. After an error, the folder has those that could be read.
Result<void> FetchClusterBundles(const ResticProgram& restic, const std::string& snapshot,
                                 const std::vector<Digest>& bundles, const std::filesystem::path& folder);
std::filesystem::path FetchedBundle(const std::filesystem::path& folder, const Digest& digest);

}  // namespace hs
