// Finds the off-site backups that an operator probably wanted in a new volume, although it starts empty.
//
// A volume's name begins with that of its stack, which is usually the name of the project's folder. So a clone
// in another folder has other volumes. The *namesakes* of clone_data are the volumes `data` of all stacks, such
// as shop_data. Their backups are never restored automatically, since they may belong to another project.
// Pure functions.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/backup/backups.h"

namespace hs {

// Also true for the volume itself.
bool IsNamesake(std::string_view volume, std::string_view other);

// Returns the volume in a backup's name, PLACE/VOLUME/FILE.
std::string VolumeOfBackup(std::string_view name);

struct NewVolume {
  std::string stack;
  BackupPlan plan;
  std::string cluster;             // this cluster's short id (ClusterMark)
  WallMs deployed_ms = 0;          // Backups that this cluster has made since then are of the new volume.
  std::set<std::string> in_use{};  // the volumes that services of this cluster mount
};

// `listed` has the backups of the volume and of its namesakes. Returns a warning for each volume whose backup
// could fill the new one, with the command that restores it. The newest come first.
std::vector<std::string> UnusedBackupWarnings(const NewVolume& volume, const std::vector<Backup>& listed,
                                              WallMs now_ms);

}  // namespace hs
