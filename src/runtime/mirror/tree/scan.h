// Lists a folder tree that other processes may be changing. No symbolic link is followed, and a path may have any length.
#pragma once

#include <sys/stat.h>

#include <compare>
#include <cstdint>
#include <map>
#include <string>

#include "base/result.h"
#include "runtime/os/fd.h"

namespace hs::mirror {

// What all names of one file share.
struct Inode {
  std::uint64_t device = 0;
  std::uint64_t number = 0;
  std::uint64_t type = 0;  // S_IFREG and its like
  friend auto operator<=>(const Inode&, const Inode&) = default;
};
Inode InodeOf(const struct stat& about);

struct Listed {
  Inode inode;
  std::int64_t changed_ns = 0;  // ctime
  std::uint64_t size_bytes = 0;
  std::uint64_t allocated_bytes = 0;
  std::uint64_t links = 0;
};

// By path: "." is the top, and "./a/b" is below it. So a folder sorts before what it contains.
using Listing = std::map<std::string, Listed>;

// Leaves out sockets, and what vanishes meanwhile. Any other failure is an error.
Result<Listing> ScanTree(int top);

std::string FolderOfPath(const std::string& path);
std::string NameOfPath(const std::string& path);
// Whether errno says that a path is gone, or that a part of it is no folder any more.
bool HasVanished();

// Opens the folders of one tree, and keeps the last one open.
class FolderCursor {
 public:
  explicit FolderCursor(int top) : top_(top) {}
  // A descriptor that is valid until the next call, or -1 with errno.
  int Enter(const std::string& folder);

 private:
  int top_;
  std::string path_;
  Fd open_;
};

}  // namespace hs::mirror
