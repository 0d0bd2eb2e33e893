// Finds the files that a deploy or a rollback would remove from the volume of a folder, before it does.
//
// The command line asks here, and so does the agent for every request that has not confirmed such a loss. The caller
// lists the files of preloads.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/api.h"
#include "core/volumes/preload_merge.h"

namespace hs {

// A preload that a volume is about to get.
struct PreloadChange {
  std::string volume;
  Digest preload;
  Digest present;  // of the present revision; zero: it has none
};

struct FolderRemoval {
  std::string volume;
  std::vector<std::string> files;  // some of them
  std::uint64_t count = 0;         // 0: the earlier files cannot be listed
};
std::string ToString(const FolderRemoval& removal);

struct PreloadSources {
  // Nothing: its bundle is not at hand, or cannot be unpacked.
  std::function<std::optional<PreloadTree>(const Digest& preload)> files_of;
  // Takes out the lost files of which the caller has a copy. Null: it has none.
  std::function<void(std::vector<std::string>& files)> leave_out = {};
};
// `volumes`: the answer of GET /v1/volumes. Nothing: no file is lost.
std::optional<FolderRemoval> RemovalBy(const PreloadChange& change, const std::string& volumes,
                                       const PreloadSources& sources);

// The stack that the command writes, if that has a folder and the request has confirmed no loss of files. Else null.
const StackSpec* StackToCheckForRemovals(const ApiRequest& request, const WriteCommand& command);
// Where its preloads differ from those of the present revision.
std::vector<PreloadChange> PreloadChanges(const NodeView& view, const StackSpec& next);
// It also names the mounts that would show other content, since one confirm=1 allows both.
ApiResponse RefuseRemovals(const NodeView& view, const StackSpec& next,
                           const std::vector<FolderRemoval>& removals);

}  // namespace hs
