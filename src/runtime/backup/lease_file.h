// The lease on disk (core/worker/lease.h): a file beside the replica says until when it may run. Its shim looks at that
// once a second and ends it in time, whether an agent runs or not.
#pragma once

#include <filesystem>

#include "base/time.h"
#include "runtime/process/proc_tree.h"

namespace hs {

// `since_boot`: by CLOCK_BOOTTIME. `dir`: the replica's.
void RenewReplicaLease(const std::filesystem::path& dir, const ProcessName& shim, Duration since_boot);
// It may run on without a word.
void RemoveReplicaLease(const std::filesystem::path& dir);

}  // namespace hs
