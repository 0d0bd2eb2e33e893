#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>
#include <memory>

#include "runtime/bundle/archive/across_mounts.h"
#include "runtime/bundle/archive/growth_wait.h"
#include "runtime/bundle/archive/tree.h"
#include "wire/names.h"

namespace hs::bundle {
namespace {

namespace fs = std::filesystem;

struct FreeTreeReader {
  void operator()(archive* reader) const { archive_read_free(reader); }
};
struct FreeTreeWriter {
  void operator()(archive* writer) const { archive_write_free(writer); }
};

std::unexpected<Error> TreeError(const std::string& what, const char* why) {
  return Fail(Reaction::kRetryLater, CleanText(what, 4096) + ": " + (why != nullptr ? why : "unknown error"));
}

// tar leaves the first slash out as well.
void MakeRelative(archive_entry* entry) {
  for (const bool hard : {false, true}) {
    const char* raw = hard ? archive_entry_hardlink(entry) : archive_entry_pathname(entry);
    if (raw == nullptr || *raw != '/') continue;
    const std::string name = std::string(".") + raw;
    hard ? archive_entry_copy_hardlink(entry, name.c_str())
         : archive_entry_copy_pathname(entry, name.c_str());
  }
}

Result<void> CopyBlocks(archive* reader, archive* writer, const std::string& name, GrowthWait& growth) {
  const void* data = nullptr;
  std::size_t size = 0;
  la_int64_t offset = 0;
  for (;;) {
    const int status = archive_read_data_block(reader, &data, &size, &offset);
    if (status == ARCHIVE_EOF) return {};
    if (status < ARCHIVE_WARN)
      return BadInput("the archive is damaged: " + std::string(archive_error_string(reader)));
    growth.BeforeWrite(size);
    // libarchive reports a failed write(2) as a warning.
    if (archive_write_data_block(writer, data, size, offset) < ARCHIVE_OK) {
      const int error = archive_errno(writer);
      return TreeError(name, error > 0 ? std::strerror(error) : archive_error_string(writer));
    }
  }
}

// Other warnings are about what this file system or this user cannot keep, such as an attribute.
bool HasFailed(archive* writer, int status) {
  if (status != ARCHIVE_WARN) return status < ARCHIVE_WARN;
  const int error = archive_errno(writer);
  return error == ENOSPC || error == EDQUOT || error == EIO || error == EFBIG;
}

bool IsFolder(int at, const char* path, bool follows_link = true) {
  struct stat info {};
  return fstatat(at, path, &info, follows_link ? 0 : AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(info.st_mode);
}

Result<void> MoveInto(int from, const std::string& name, int to, const std::string& as, bool follows_links);

Result<std::vector<std::string>> NamesIn(int folder) {
  DIR* const listing = fdopendir(dup(folder));
  if (listing == nullptr) return TreeError("the copy", std::strerror(errno));
  rewinddir(listing);
  std::vector<std::string> names;
  while (const dirent* item = readdir(listing)) {
    const std::string name = item->d_name;
    if (name != "." && name != "..") names.push_back(name);
  }
  closedir(listing);
  return names;
}

Result<void> MoveContents(int from, int to, bool follows_links) {
  const auto names = NamesIn(from);
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    if (auto moved = MoveInto(from, name, to, name, follows_links); !moved) return moved;
  }
  return {};
}

Result<void> GiveTo(uid_t uid, gid_t gid, int folder) {
  const auto names = NamesIn(folder);
  if (!names) return std::unexpected(names.error());
  if (fchown(folder, uid, gid) != 0) return TreeError("the copy", std::strerror(errno));
  for (const std::string& name : *names) {
    if (fchownat(folder, name.c_str(), uid, gid, AT_SYMLINK_NOFOLLOW) != 0)
      return TreeError(name, std::strerror(errno));
    const int below = openat(folder, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (below < 0) continue;  // no folder
    auto given = GiveTo(uid, gid, below);
    close(below);
    if (!given) return given;
  }
  return {};
}

// A directory joins one that is there; a file replaces what is there in one step.
Result<void> MoveInto(int from, const std::string& name, int to, const std::string& as, bool follows_links) {
  if (IsFolder(from, name.c_str(), false) && IsFolder(to, as.c_str(), follows_links)) {
    const int below_from = openat(from, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    const int below_to = openat(to, as.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    auto moved = below_from < 0 || below_to < 0 ? Result<void>(TreeError(as, std::strerror(errno)))
                                                : MoveContents(below_from, below_to, follows_links);
    if (below_from >= 0) close(below_from);
    if (below_to >= 0) close(below_to);
    return moved;
  }
  if (renameat(from, name.c_str(), to, as.c_str()) == 0) return {};
  if (errno == EXDEV && CopyAcrossMounts(from, name, to, as)) return {};
  return TreeError(as, errno == EISDIR || errno == ENOTDIR ? "is there, and is not of the same kind"
                                                           : std::strerror(errno));
}

}  // namespace

Result<void> RestoreTree(int archive_fd, std::optional<TreeOwner> owner) {
  const std::unique_ptr<archive, FreeTreeReader> reader(archive_read_new());
  const std::unique_ptr<archive, FreeTreeWriter> writer(archive_write_disk_new());
  constexpr int kHow = ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_ACL |
                       ARCHIVE_EXTRACT_XATTR | ARCHIVE_EXTRACT_UNLINK | ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                       ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS;
  const int how = kHow | (geteuid() == 0 ? ARCHIVE_EXTRACT_OWNER : 0);
  const bool ready = reader && writer && archive_read_support_format_tar(reader.get()) == ARCHIVE_OK &&
                     archive_read_support_filter_gzip(reader.get()) == ARCHIVE_OK &&
                     archive_read_support_filter_zstd(reader.get()) == ARCHIVE_OK &&
                     archive_read_support_filter_xz(reader.get()) == ARCHIVE_OK &&
                     archive_read_support_filter_bzip2(reader.get()) == ARCHIVE_OK &&
                     archive_write_disk_set_options(writer.get(), how) == ARCHIVE_OK;
  if (!ready) return TreeError("the archive", "cannot be read here");
  if (archive_read_open_fd(reader.get(), archive_fd, 256 << 10) != ARCHIVE_OK)
    return BadInput(std::string("this is no tar archive: ") + archive_error_string(reader.get()));
  GrowthWait growth;
  for (;;) {
    archive_entry* entry = nullptr;
    const int status = archive_read_next_header(reader.get(), &entry);
    if (status == ARCHIVE_EOF) break;
    if (status < ARCHIVE_WARN)
      return BadInput(std::string("the archive is damaged: ") + archive_error_string(reader.get()));
    MakeRelative(entry);
    if (owner) {
      archive_entry_set_uid(entry, owner->uid);
      archive_entry_set_gid(entry, owner->gid);
    }
    const std::string name = archive_entry_pathname(entry) != nullptr ? archive_entry_pathname(entry) : "";
    growth.BeforeEntry();
    if (HasFailed(writer.get(), archive_write_header(writer.get(), entry)))
      return TreeError(name, archive_error_string(writer.get()));
    if (archive_entry_size(entry) > 0) {
      if (auto copied = CopyBlocks(reader.get(), writer.get(), name, growth); !copied) return copied;
    }
    if (HasFailed(writer.get(), archive_write_finish_entry(writer.get())))
      return TreeError(name, archive_error_string(writer.get()));
  }
  if (HasFailed(writer.get(), archive_write_close(writer.get())))
    return TreeError("the copy", archive_error_string(writer.get()));
  const int here = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool synced = here >= 0 && syncfs(here) == 0;
  const int error = errno;
  if (here >= 0) close(here);
  return synced ? Result<void>() : TreeError("the copy", std::strerror(error));
}

Result<void> PlaceTree(int draft_fd, const std::string& path, bool contents, bool adopt, bool follows_links) {
  std::string to = path;
  const bool names_folder = to.ends_with('/');
  while (to.size() > 1 && to.ends_with('/')) to.pop_back();
  if (to.empty()) to = ".";
  const bool there = IsFolder(AT_FDCWD, to.c_str());
  const fs::path parent = fs::path(to).parent_path();
  const std::string into = there ? to : parent.empty() ? "." : parent.string();
  if (!IsFolder(AT_FDCWD, into.c_str())) return BadInput(into + ": there is no such folder");
  if (adopt) {
    struct stat folder {};
    if (stat(into.c_str(), &folder) != 0) return TreeError(into, std::strerror(errno));
    if (auto given = GiveTo(folder.st_uid, folder.st_gid, draft_fd); !given) return given;
  }
  if (there) {
    const int folder = open(to.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) return TreeError(path, std::strerror(errno));
    auto moved = MoveContents(draft_fd, folder, follows_links);
    if (moved && fsync(folder) != 0) moved = TreeError(path, std::strerror(errno));
    close(folder);
    return moved;
  }
  if (contents) {
    struct stat info {};
    if (mkdir(to.c_str(), 0755) != 0 || fstat(draft_fd, &info) != 0)
      return TreeError(to, std::strerror(errno));
    if (geteuid() == 0 && chown(to.c_str(), info.st_uid, info.st_gid) != 0)
      return TreeError(to, std::strerror(errno));
    if (chmod(to.c_str(), info.st_mode & 07777) != 0) return TreeError(to, std::strerror(errno));
    return PlaceTree(draft_fd, to, true);
  }
  const auto names = NamesIn(draft_fd);
  if (!names) return std::unexpected(names.error());
  if (names->size() != 1) return BadInput("there is nothing to copy");
  const std::string& only = names->front();  // which gets this name
  if (names_folder && !IsFolder(draft_fd, only.c_str())) return BadInput(path + ": there is no such folder");
  return MoveInto(draft_fd, only, AT_FDCWD, to, follows_links);
}

}  // namespace hs::bundle
