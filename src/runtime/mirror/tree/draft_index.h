// What a draft holds: its names, and for each file of the source what was read of it.
//
// Invariant: an index is on the disk only while the draft is exactly as the index says. It is for one boot of this box.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/mirror/tree/file_sync.h"
#include "runtime/mirror/tree/scan.h"

namespace hs::mirror {

struct CopiedFile {
  std::int64_t changed_ns =
      0;  // while the source has this ctime, it is as it was read; 0: no ctime proves that
  std::vector<PieceDigest> pieces;
};

struct DraftIndex {
  std::map<std::string, Inode> names;  // as in a Listing, each with the source's inode
  std::map<Inode, CopiedFile> files;
};

// Reads the index and removes it durably. Nothing: it is missing, damaged, or of another boot.
Result<std::optional<DraftIndex>> TakeDraftIndex(const std::string& draft);
// Call it after the draft was synced.
Result<void> StoreDraftIndex(const std::string& draft, const DraftIndex& index);

}  // namespace hs::mirror
