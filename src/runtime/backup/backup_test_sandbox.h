// Cuts the calling process off from its box, for a backup test.
//
// Afterwards, for it and all that it starts:
//  1. The network is a loopback interface of its own.
//  2. Each folder of the box is an overlay whose changes go to the backup test's folder. Unix sockets and pipes of the box
//     cannot be reached through an overlay. /dev and /sys stay as they are.
//  3. The agent's data directory is that of the backup test, with the real bundles and layers.
//
// A restore differs: the folders of the box are real, DATA/volumes is the order's draft with overlays of the service's other
// volumes, and the network is the order's if that has one.
//
// The mounts end with the last of these processes.
#pragma once

#include "base/result.h"
#include "runtime/backup/backup_test_order.h"

namespace hs {

// In a restore, DATA/kBackupTestChanges/ChangesOfVolume(NAME) has the files that were written in another volume.
inline constexpr const char* kBackupTestChanges = "changes";
inline std::string ChangesOfVolume(const std::string& name) { return "volume-" + name; }

// The caller is process 1 of a new PID namespace, and has one thread. After an error it must start nothing.
Result<void> EnterBackupTestSandbox(const BackupTestOrder& order);

}  // namespace hs
