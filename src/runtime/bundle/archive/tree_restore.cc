#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "runtime/bundle/archive/growth_wait.h"
#include "runtime/bundle/archive/tar_reader.h"
#include "runtime/bundle/archive/tree.h"
#include "runtime/bundle/archive/tree_writer.h"

namespace hs::bundle {
namespace {

// False: it is a device, or a hard link to one.
bool MakeHarmless(FileEntry& entry, std::set<std::string>& devices) {
  if (entry.type != S_IFDIR) entry.mode &= 01777;
  entry.attributes.erase("security.capability");
  const bool device = entry.type == S_IFCHR || entry.type == S_IFBLK ||
                      (entry.type == kHardLinkType && devices.contains(entry.target));
  if (!device) return true;
  devices.insert(entry.name);
  std::ranges::replace_if(
      entry.name, [](unsigned char c) { return c < ' '; }, '?');
  std::fprintf(stderr, "%s is a device, and is left out\n", entry.name.c_str());
  return false;
}

}  // namespace

Result<void> RestoreTree(int archive_fd, std::optional<TreeOwner> owner, bool exact, bool harmless) {
  const Fd here(open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!here) return FileErrno("the copy");
  TarReader reader(archive_fd, "archive");
  TreeWriter writer({.exact = exact && geteuid() == 0});
  if (auto opened = writer.Open(here.get(), "."); !opened) return opened;
  GrowthWait growth;
  std::set<std::string> devices;
  const Content content = [&](const TakePiece& take) {
    return reader.ReadContent([&](std::uint64_t offset, std::string_view piece) {
      growth.BeforeWrite(piece.size());
      return take(offset, piece);
    });
  };
  while (true) {
    const auto next = reader.Next();
    if (!next) return std::unexpected(next.error());
    if (*next == nullptr) break;
    FileEntry entry = **next;
    if (harmless && !MakeHarmless(entry, devices)) continue;
    if (owner) entry.owner = owner;
    growth.BeforeEntry();
    if (auto added = writer.Add(std::move(entry), content); !added) return added;
  }
  if (auto finished = writer.Finish(); !finished) return finished;
  return syncfs(here.get()) == 0 ? Result<void>() : FileErrno("the copy");
}

}  // namespace hs::bundle
