#include "core/backup/cluster_snapshots.h"

#include <algorithm>
#include <map>

#include "base/text.h"

namespace hs {

std::string TagsOfCluster(const std::string& cluster) {
  return std::string(kClusterSnapshotTag) + ",cluster=" + cluster;
}

std::string TagsOfClusterSnapshot(const ClusterSnapshot& snapshot) {
  std::string tags = TagsOfCluster(snapshot.cluster) + ",saved=" + std::to_string(snapshot.saved_ms);
  if (!snapshot.predecessor.empty())
    tags += ",predecessor=" + snapshot.predecessor + ",recovered=" + std::to_string(snapshot.recovered_ms);
  return tags;
}

std::vector<ClusterSnapshot> ClusterSnapshotsAmong(const std::vector<ResticSnapshot>& snapshots) {
  std::vector<ClusterSnapshot> found;
  for (const ResticSnapshot& snapshot : snapshots) {
    if (std::ranges::count(snapshot.tags, kClusterSnapshotTag) == 0) continue;
    ClusterSnapshot read{.id = snapshot.id};
    for (std::string_view value : snapshot.tags) {
      const std::string_view key = TakeUpTo(value, '=');
      if (key == "cluster") read.cluster = value;
      if (key == "saved") read.saved_ms = ParseInteger<WallMs>(value).value_or(0);
      if (key == "predecessor") read.predecessor = value;
      if (key == "recovered") read.recovered_ms = ParseInteger<WallMs>(value).value_or(0);
    }
    if (!read.cluster.empty() && read.saved_ms > 0) found.push_back(std::move(read));
  }
  std::ranges::stable_sort(found, {}, &ClusterSnapshot::saved_ms);
  return found;
}

std::vector<ClusterSnapshot> RecoveryCandidates(const std::vector<ClusterSnapshot>& snapshots) {
  std::map<std::string, const ClusterSnapshot*> newest;
  for (const ClusterSnapshot& snapshot : snapshots) newest[snapshot.cluster] = &snapshot;
  std::vector<ClusterSnapshot> candidates;
  for (const ClusterSnapshot& snapshot : snapshots) {
    const auto replaces = [&](const auto& other) {
      return other.second->predecessor == snapshot.cluster && other.second->recovered_ms >= snapshot.saved_ms;
    };
    if (newest[snapshot.cluster] == &snapshot && std::ranges::none_of(newest, replaces))
      candidates.push_back(snapshot);
  }
  return candidates;
}

}  // namespace hs
