// Backs up the cluster's configuration from this box, if it is the one chosen for that (core/backup/cluster_saver.h).
#pragma once

#include <cstdint>
#include <set>

#include "core/backup/cluster_saver.h"
#include "core/box/saved_cluster.h"
#include "core/box/turn.h"

namespace hs {

class BoxClusterBackup {
 public:
  explicit BoxClusterBackup(ClusterId cluster);

  void OnPulse(const Turn& turn);
  void RecordResult(const Turn& turn, const ClusterBackupResult& result);

 private:
  void UpdateSelection(const Node& node);
  Result<BackUpCluster> TaskFor(const Turn& turn, ClusterSaver::Task task, bool shared) const;

  const std::string cluster_;
  ClusterSaver saver_;
  // The selection is repeated only when the documents or the running versions change.
  ClusterSelection selection_;
  std::uint64_t documents_digest_ = 0;
  std::set<SpecHash> running_;
};

}  // namespace hs
