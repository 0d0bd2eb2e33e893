// The orders of `backup restore` for a backup of files. Both keep what they replace, if the disk has the space.
#pragma once

#include "api/backup/snapshot_order.h"
#include "core/backup/restic_place.h"

namespace hs {

// A kReplace whose archive is a backup. In a request it is the flag "keep", which a box of version 0.5 ignores.
inline constexpr const char* kKeepingPack = "keep";
// A kPut that restores only `path`. It reads the snapshot `backup`, or else the archive that is sent. This is
// also its word in a request, which a box of version 0.5 refuses.
inline constexpr const char* kPathPack = "restore-path";

inline bool IsPathOrder(const TransferVolumeCommand& command) {
  return command.work == VolumeWork::kPut && command.pack == kPathPack;
}

inline bool RestoresFiles(const TransferVolumeCommand& command) {
  return IsPathOrder(command) ||
         (command.work == VolumeWork::kReplace && (command.pack == kKeepingPack || IsSnapshotOrder(command)));
}

// Returns whether restic reads the volume or fills its draft, so that no archive is sent.
inline bool RunsRestic(const TransferVolumeCommand& command) {
  return IsSnapshotOrder(command) || (IsPathOrder(command) && IsSnapshot(command.backup));
}

}  // namespace hs
