// Copies a folder tree in passes, so that the last pass has little to do. Each pass makes DRAFT/tree equal to the source.
//
// It keeps owners, modes, times, hard links, extended attributes and holes, and leaves sockets out.
//  1. The source is only read.
//  2. A file is skipped only where its ctime proves that it has not changed (change_times.h). Any other file is read whole.
//  3. Only pages that differ are written. A file that was renamed is renamed in the draft.
//  4. A pass may be killed at any moment. The next one then compares all files with the draft.
#pragma once

#include <cstdint>
#include <string>

#include "runtime/mirror/tree/change_times.h"

namespace hs::mirror {

enum class TreePass : std::uint8_t {
  kFirst,  // trusts no ctime of an earlier pass: an aborted mount can keep a write and lose its ctime
  kNext,
  kLast,  // nothing writes to the source any more. It fails if something does
};

struct TreeSyncOptions {
  TreePass pass = TreePass::kFirst;
  std::uint64_t left_free_bytes = 0;  // it fails before the draft's file system has less
  Duration longest_tick = kLongestTick;
};

struct TreeSynced {
  std::uint64_t read_bytes = 0;  // of the source
  std::uint64_t written_bytes = 0;
};

// Makes the folder `draft` if it is missing. All is on the disk when it returns.
Result<TreeSynced> SyncTree(const std::string& source, const std::string& draft,
                            const TreeSyncOptions& options);

}  // namespace hs::mirror
