// Puts entries on disk, and compares what is there afterwards with them.
//
// 1. Each entry is read back: its kind, content, link target, owner, mode, time and extended attributes.
// 2. Finish compares the names in the tree with those of the entries, so a file system that changes or merges names is noticed.
// 3. No symbolic link is followed, and no name leads out of the folder.
//
// It changes the working directory while it lives, and leaves what it has written when it fails.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/result.h"
#include "runtime/bundle/archive/file_entry.h"
#include "runtime/bundle/archive/tree_walk.h"
#include "runtime/os/fd.h"

namespace hs::bundle {

struct TreeRules {
  std::string noun = "archive";  // in errors
  // False, for a person's own folder: what this user or this file system cannot keep of owners, modes, times and attributes
  // is left out.
  bool exact = true;
  bool replaces =
      true;  // a later entry replaces an earlier one of its name, as `tar -r` means it; else it is refused
};

class TreeWriter {
 public:
  explicit TreeWriter(TreeRules rules) : rules_(std::move(rules)) {}

  // `folder` counts from the directory `at`.
  Result<void> Open(int at, const std::string& folder);
  Result<void> Add(FileEntry entry, const Content& content);
  // Folders get their attributes here, since those may forbid writing and are inherited.
  Result<void> Finish();

 private:
  Result<std::string> EnterFolderOf(const std::string& path, bool makes);
  Result<bool> Clear(const std::string& last, const FileEntry& entry);
  Result<void> Link(const FileEntry& entry);
  Result<void> Make(const std::string& last, const FileEntry& entry, const Content& content);
  Result<void> Dress(const std::string& last, FileEntry& entry) const;
  Result<void> Compare(const std::string& last, const FileEntry& entry) const;
  Result<std::uint64_t> SumOfNames() const;
  std::unexpected<Error> Refuse(const std::string& name, const std::string& why) const;

  TreeRules rules_;
  WorkingDirectory before_;
  Fd root_;
  Fd folder_;  // the one that was entered last
  std::string folder_path_;
  bool compares_looks_ = true;                                // owners, modes and times
  std::map<std::string, FileEntry, std::greater<>> folders_;  // each before its parent
  std::uint64_t sum_of_names_ = 0;                            // of their hashes: a volume may have millions
};

}  // namespace hs::bundle
