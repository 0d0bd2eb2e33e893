// Selects from the documents what a backup of the cluster has. Pure functions.
//
// Invariants:
//  1. A service is saved in the version that runs. A new version replaces it only once a replica of it has been
//     healthy or has completed, or no earlier version runs. So a failed deploy does not spoil the backup.
//  2. The fingerprint changes whenever the content does, and not with measurements, backups of volumes or moves.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/model/recovery.h"
#include "core/model/report.h"

namespace hs {

struct ClusterSelection {
  SavedCluster saved;  // Its secrets are still sealed.
  std::uint64_t fingerprint = 0;
};

struct SelectionInput {
  const Documents& documents;  // They must have a ClusterBackupOrder.
  const std::vector<DesiredService>& services;
  const std::set<SpecHash>& running;
  const std::set<std::uint16_t>& door_ports;  // of the members
  std::string cluster;                        // the short id of this cluster
};
ClusterSelection SelectForBackup(const SelectionInput& input);

// Adds the versions of the box's replicas that have been healthy.
void AddRunningVersions(const NodeReport& report, std::set<SpecHash>& running);

std::uint64_t FingerprintOfStamp(const Stamp& stamp);

}  // namespace hs
