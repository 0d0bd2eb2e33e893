// Transfers in which restic reads or fills the volume on its box, so that no archive is sent.
//
// A kRead is the pass of a backup at rest, and only the box itself orders it. A kReplace restores the backup `path`.
#pragma once

#include "api/api.h"

namespace hs {

// Also the word for the kReplace in a request, which a box of version 0.4 refuses.
inline constexpr const char* kSnapshotPack = "snapshot";
inline constexpr const char* kLenientSnapshotPack = "snapshot-with-errors";  // --accept-errors

inline bool IsSnapshotOrder(const TransferVolumeCommand& command) {
  return command.pack == kSnapshotPack || command.pack == kLenientSnapshotPack;
}

}  // namespace hs
