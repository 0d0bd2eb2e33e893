// Finds out whether the disk of a data directory hangs, without the agent, which that disk may block.
#pragma once

#include <string>

namespace hs::doctor {

// Takes one synced write on a disk that works, and up to 20 s on one that does not (core/health/disk_stall.h).
// A child process writes, since a blocked thread would keep this process from ending. False where no node has run.
bool DiskHangs(const std::string& data_dir);

}  // namespace hs::doctor
