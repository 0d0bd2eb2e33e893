// Finds the files that a deploy or a rollback would remove from the volume of a folder, before it does.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "app/cli/context.h"
#include "base/ids.h"

namespace hs {

struct FolderRemoval {
  std::string volume;
  std::vector<std::string> files;  // some of them
  std::uint64_t count = 0;         // 0: the earlier files cannot be listed
};
std::string ToString(const FolderRemoval& removal);

// A seed that a volume is about to get.
struct NextSeed {
  std::string volume;
  Digest seed;
  Digest present;                // of the present revision; zero: it has none
  std::filesystem::path bundle;  // of `seed`; empty: the cluster has it
  std::filesystem::path folder;  // that it was packed from; empty: unknown
};

// Leaves out files that the history of the folder's git repository has. Throws CliError.
std::vector<FolderRemoval> FolderRemovals(CliContext& context, const std::vector<NextSeed>& seeds);
// `revision`: 0 is the one that the cluster chooses.
std::vector<FolderRemoval> RemovalsOfRollback(CliContext& context, const std::string& stack,
                                              std::uint64_t revision);

// Returns if there is none, or with `yes`, or when a person at a terminal agrees. Else throws CliError.
void ConfirmRemovals(const std::vector<FolderRemoval>& removals, bool yes);

}  // namespace hs
