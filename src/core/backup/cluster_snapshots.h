// Which snapshots of a restic repository are backups of a cluster, and which of them `recover` takes. Pure functions.
//
// A recovered cluster stores its backups beside those of the lost one. Each of them names that predecessor, so
// the newest cluster of a chain is known without comparing the clocks of unrelated clusters.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "core/backup/restic_snapshots.h"

namespace hs {

inline constexpr std::string_view kClusterSnapshotTag = "homeostat-cluster";

struct ClusterSnapshot {
  std::string id = {};
  std::string cluster = {};  // its short id (ClusterMark)
  WallMs saved_ms = 0;
  std::string predecessor = {};  // the cluster from which `cluster` was recovered; empty: none
  WallMs recovered_ms = 0;
  friend bool operator==(const ClusterSnapshot&, const ClusterSnapshot&) = default;
};

// These return comma-separated restic tags: those that select one cluster's backups, and all tags of a new backup.
std::string TagsOfCluster(const std::string& cluster);
std::string TagsOfClusterSnapshot(const ClusterSnapshot& snapshot);

// Returns the backups of all clusters, oldest first.
std::vector<ClusterSnapshot> ClusterSnapshotsAmong(const std::vector<ResticSnapshot>& snapshots);

// Returns the newest backup of each cluster that no other cluster has replaced. A cluster that went on making
// backups after it was recovered elsewhere is not replaced. With more than one result, a person must choose.
std::vector<ClusterSnapshot> RecoveryCandidates(const std::vector<ClusterSnapshot>& snapshots);

}  // namespace hs
