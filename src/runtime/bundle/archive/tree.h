// A volume <-> a tar archive on a pipe, with all that a file has: owners, modes, times, links, extended attributes and
// holes.
//
// Sockets are left out, since only the program that made one can serve it. What is unpacked counts only after it was compared:
// the archive with its seal (tar_format.h), and the files on disk with the archive (tree_writer.h).
//
// All paths are below the working directory. ConfineTo (layer.h) makes that the whole world of this process first, so
// that no link in a volume leads out of it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/bundle/archive/file_entry.h"

namespace hs::bundle {

// Writes what is at `paths` to `out_fd`, each under its last name; of one that ends with "/." (or is ".") what is in it.
// `pack`: gzip, zstd or xz; empty: as it is.
Result<void> SaveTree(int out_fd, const std::string& pack, const std::vector<std::string>& paths);

// Unpacks into the working directory, which is empty. Any usual packing. All is on disk when it returns.
// `owner`: all of it belongs to that user and group instead of those in the archive.
// `exact`: as in TreeRules; only root can be exact. It reads `archive_fd` to its end.
// `harmless`: devices are left out and named on standard error. Files lose set-ID bits and capabilities.
Result<void> RestoreTree(int archive_fd, std::optional<TreeOwner> owner = {}, bool exact = true,
                         bool harmless = false);

// Of all that SaveTree keeps: equal for equal trees. 16 hexadecimal digits.
Result<std::string> PrintOfTree(const std::vector<std::string>& paths);

// Moves what is in the directory `draft_fd` to `path`, as `docker cp` does: into a directory that is there, else under
// that name. Files that are there are replaced whole. `draft_fd` is on the same file system, and may be outside.
// `contents`: what was packed is what a directory has, not the directory. `adopt`: it gets the owner of the directory into
// which it goes. `follows_links`: a directory also joins one that a symbolic link below `path` leads to.
Result<void> PlaceTree(int draft_fd, const std::string& path, bool contents, bool adopt = false,
                       bool follows_links = true);

}  // namespace hs::bundle
