// Runs the service of a backup test or a restore on its copy, inside the sandbox (backup_test_sandbox.h).
//
//   archive  unpack, start, await health
//   dump     start, await the real server, `back`, stop; start with nothing but the volumes, await health, `by`, compare
#pragma once

#include "base/result.h"
#include "runtime/backup/backup_test_order.h"

namespace hs {

// Blocks. After a failure the standard error has the last lines of the service.
Result<void> TryServiceOnBackup(const BackupTestOrder& order);

}  // namespace hs
