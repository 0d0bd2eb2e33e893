#include <fcntl.h>
#include <unistd.h>

#include "runtime/bundle/archive/growth_wait.h"
#include "runtime/bundle/archive/tar_reader.h"
#include "runtime/bundle/archive/tree.h"
#include "runtime/bundle/archive/tree_writer.h"

namespace hs::bundle {

Result<void> RestoreTree(int archive_fd, std::optional<TreeOwner> owner, bool exact) {
  const Fd here(open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!here) return FileErrno("the copy");
  TarReader reader(archive_fd, "archive");
  TreeWriter writer({.exact = exact && geteuid() == 0});
  if (auto opened = writer.Open(here.get(), "."); !opened) return opened;
  GrowthWait growth;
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
    if (owner) entry.owner = owner;
    growth.BeforeEntry();
    if (auto added = writer.Add(std::move(entry), content); !added) return added;
  }
  if (auto finished = writer.Finish(); !finished) return finished;
  return syncfs(here.get()) == 0 ? Result<void>() : FileErrno("the copy");
}

}  // namespace hs::bundle
