// Room for the start of an agent, which must write its boot counter and the files of its doors.
//
// DATA/reserve holds up to 8 pieces, each of 1 MiB and 32 inodes. A start on a full disk frees one, so that a box whose disk
// stays full still starts several times. All calls block on the disk.
#pragma once

#include <filesystem>
#include <vector>

#include "core/contract.h"

namespace hs {

// Makes the missing pieces, as far as the disk has room to spare.
void FillReserve(const std::filesystem::path& data_dir);

// Frees a piece, so that a command that ends the shortage can be stored. Half of the reserve is kept for starts.
void DrawOnReserve(const std::filesystem::path& data_dir);

// Returns once the disk has room for a start. It discards a layer that gives way (core/health/disk_use.h), then uses the
// reserve, and then waits and logs why. Volumes are never touched. The result tells what was removed.
std::vector<Decision> MakeRoomForStart(const std::filesystem::path& data_dir);

}  // namespace hs
