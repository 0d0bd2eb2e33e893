#include "runtime/process/file_tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/os/fd.h"

namespace hs {
namespace {

struct CloseFolder {
  void operator()(DIR* folder) const { closedir(folder); }
};

struct OpenFolder {
  std::unique_ptr<DIR, CloseFolder> entries;
  std::string name;
  struct statx found;
};

// Calls `visit(parent, name, found)` for each entry, for a folder after all that is in it, until that returns false. It works
// by descriptors, so a tree may be deeper than a path may be long.
template <typename Visit>
void WalkTree(const std::filesystem::path& root, Visit visit) {
  std::vector<OpenFolder> way;
  const auto parent = [&] { return way.empty() ? AT_FDCWD : dirfd(way.back().entries.get()); };
  const auto enter = [&](const std::string& name) {
    constexpr int kFlags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
    struct statx found {};
    if (statx(parent(), name.c_str(), kFlags, STATX_TYPE | STATX_NLINK | STATX_BLOCKS, &found) != 0 ||
        (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
      return true;
    Fd folder(S_ISDIR(found.stx_mode)
                  ? openat(parent(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                  : -1);
    DIR* entries = folder ? fdopendir(folder.get()) : nullptr;
    if (entries == nullptr) return visit(parent(), name, found);
    folder.Release();
    way.push_back({std::unique_ptr<DIR, CloseFolder>(entries), name, found});
    return true;
  };
  for (bool goes_on = enter(root); goes_on && !way.empty();) {
    if (const dirent* entry = readdir(way.back().entries.get())) {
      const std::string name = entry->d_name;
      if (name != "." && name != "..") goes_on = enter(name);
    } else {
      const OpenFolder done = std::move(way.back());
      way.pop_back();
      goes_on = visit(parent(), done.name, done.found);
    }
  }
}

}  // namespace

DiskRoom RoomAt(const std::filesystem::path& path) {
  struct statvfs disk {};
  if (statvfs(path.c_str(), &disk) != 0) return {};
  const std::uint64_t block = disk.f_frsize;
  return {{disk.f_blocks * block, disk.f_files}, {disk.f_bavail * block, disk.f_favail}};
}

DiskAmount MeasureTree(const std::filesystem::path& path, const std::atomic<bool>* stop) {
  DiskAmount used;
  WalkTree(path, [&](int, const std::string&, const struct statx& found) {
    // Each name of a file counts for its share.
    const std::uint64_t names = S_ISDIR(found.stx_mode) ? 1 : std::max(1U, found.stx_nlink);
    used.bytes += found.stx_blocks * S_BLKSIZE / names;
    ++used.inodes;
    return stop == nullptr || !stop->load();
  });
  return used;
}

void RemoveTree(const std::filesystem::path& path) {
  WalkTree(path, [](int parent, const std::string& name, const struct statx& found) {
    unlinkat(parent, name.c_str(), S_ISDIR(found.stx_mode) ? AT_REMOVEDIR : 0);
    return true;
  });
}

}  // namespace hs
