#include "runtime/bundle/archive/across_mounts.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <filesystem>

#include "runtime/bundle/archive/tree_walk.h"
#include "runtime/bundle/archive/tree_writer.h"

namespace hs::bundle {
namespace {

Result<void> CopyIntoDraft(int from, const std::string& name, int draft) {
  TreeWriter writer({.exact = false});
  EntryReader reader;
  const EntryReader::Take add = [&](const FileEntry& entry, const Content& content) {
    return writer.Add(entry, content);
  };
  Result<void> done = writer.Open(draft, ".");
  if (done && fchdir(from) != 0) done = FileErrno(name);
  if (done) done = WalkTree(name, name, [&](const WalkedFile& file) { return reader.Read(file, add); });
  if (done) done = writer.Finish();
  return done && syncfs(draft) != 0 ? FileErrno(name) : done;
}

}  // namespace

Result<void> CopyAcrossMounts(int from, const std::string& name, int to, const std::string& as) {
  const WorkingDirectory before;
  std::string draft = std::filesystem::path(as).parent_path() / ".homeostat-XXXXXX";
  if ((to != AT_FDCWD && fchdir(to) != 0) || mkdtemp(draft.data()) == nullptr) return FileErrno(as);
  const Fd folder(open(draft.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  Result<void> done = folder ? CopyIntoDraft(from, name, folder.get()) : FileErrno(as);
  if (done && renameat(folder.get(), name.c_str(), to, as.c_str()) != 0) done = FileErrno(as);
  std::error_code ignored;
  std::filesystem::remove_all(draft, ignored);
  return done;
}

}  // namespace hs::bundle
