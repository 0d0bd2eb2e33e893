// The steps before `back` reads a dump into a new volume. Both block.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <stop_token>

#include "base/result.h"
#include "core/backup/restore_proof.h"

namespace hs {

// Watches this process and its descendants until core/backup/server_wait.h ends the wait, or the process ends.
// Returns whether it had to wait.
bool AwaitRealServer(pid_t root, const std::stop_token& stop);

// Reads a file or a pipe to its end.
Result<DumpMeter> MeasureDump(int input, const std::stop_token& stop);
Result<DumpMeter> MeasureDump(const std::filesystem::path& file, const std::stop_token& stop);

}  // namespace hs
