// The order of `backup restore` for a dump: a kReplace that sends the dump in place of an archive.
#pragma once

#include "api/api.h"
#include "api/backup/snapshot_order.h"

namespace hs {

inline constexpr const char* kDumpPack = "dump";
inline constexpr const char* kLenientDumpPack = "dump-with-errors";  // --accept-errors
// Its word in a request. A box of version 0.3 refuses that, and would unpack what a "replace" sends.
inline constexpr const char* kRestoreWork = "restore";

inline bool IsDumpOrder(const TransferVolumeCommand& command) {
  return command.work == VolumeWork::kReplace &&
         (command.pack == kDumpPack || command.pack == kLenientDumpPack);
}

inline bool AcceptsErrors(const TransferVolumeCommand& command) {
  return command.pack == kLenientDumpPack || command.pack == kLenientSnapshotPack;
}

}  // namespace hs
