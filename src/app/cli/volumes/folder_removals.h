// Asks before a deploy or a rollback removes files from the volume of a folder (api/volumes/folder_removals.h).
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "api/volumes/folder_removals.h"
#include "app/cli/context.h"
#include "base/ids.h"

namespace hs {

// A preload that a volume is about to get.
struct NextPreload {
  std::string volume;
  Digest preload;
  Digest present;                // of the present revision; zero: it has none
  std::filesystem::path bundle;  // of `preload`; empty: the cluster has it
  std::filesystem::path folder;  // that it was packed from; empty: unknown
};

// Leaves out files that the history of the folder's git repository has. Throws CliError.
std::vector<FolderRemoval> FolderRemovals(CliContext& context, const std::vector<NextPreload>& preloads);
// `revision`: 0 is the one that the cluster chooses.
std::vector<FolderRemoval> RemovalsOfRollback(CliContext& context, const std::string& stack,
                                              std::uint64_t revision);

// Appended to a query, it spares a node of this version its own check, which knows no git repository.
std::string RemovalsCheckedQuery(const std::string& version);

}  // namespace hs
