#include "runtime/volumes/drafts.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <optional>

#include "core/volumes/kept_volumes.h"
#include "runtime/os/files.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

// Counts the bytes on disk. Returns nothing if a part of the tree cannot be read.
std::optional<std::uint64_t> AllocatedBytesOf(const fs::path& top) {
  struct stat about {};
  if (lstat(top.c_str(), &about) != 0) return std::nullopt;
  auto blocks = static_cast<std::uint64_t>(about.st_blocks);
  std::error_code error;
  if (S_ISDIR(about.st_mode)) {
    for (fs::recursive_directory_iterator it(top, error), end; !error && it != end; it.increment(error)) {
      if (lstat(it->path().c_str(), &about) == 0) blocks += static_cast<std::uint64_t>(about.st_blocks);
    }
  }
  return error ? std::nullopt : std::optional(blocks * S_BLKSIZE);
}

// A link counts as itself.
Result<fs::file_type> TypeOfEntry(const fs::path& path) {
  std::error_code error;
  const fs::file_type type = fs::symlink_status(path, error).type();
  if (type == fs::file_type::none) return SystemError(path, error.value());
  return type;
}

Result<void> DeleteSiblingsOf(const fs::path& entry) {
  for (const fs::path& other : PathsIn(entry.parent_path())) {
    std::error_code error;
    if (other != entry) fs::remove_all(other, error);
    if (error) return SystemError(other, error.value());
  }
  return PathsIn(entry.parent_path()).size() == 1 ? Result<void>() : SystemError(entry.parent_path(), EIO);
}

}  // namespace

fs::path PartOf(const fs::path& folder, const fs::path& part) {
  return part.empty() ? folder : folder / part;
}

bool HasContent(const fs::path& volume) {
  std::error_code error;
  for (fs::directory_iterator it(volume, error), end; !error && it != end; it.increment(error)) {
    if (it->path().filename() != "lost+found") return true;
  }
  return error && error != std::errc::no_such_file_or_directory;
}

Result<void> CheckExchangeable(const fs::path& volume) {
  struct statx looks {};
  if (statx(AT_FDCWD, volume.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &looks) != 0) return {};
  if (!S_ISLNK(looks.stx_mode) && (looks.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0) return {};
  return BadInput(
      fmt::format("{} is a mount point or a link, so it cannot be replaced by a new volume. Pipe the backup "
                  "into the running service with homeostat exec -i instead",
                  volume.string()));
}

Result<void> Exchange(const fs::path& draft, const fs::path& volume) {
  std::error_code error;
  if (!fs::exists(fs::symlink_status(volume, error))) {
    fs::rename(draft, volume, error);
  } else if (renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, volume.c_str(), RENAME_EXCHANGE) != 0) {
    const fs::path old = draft.string() + "-old";
    fs::rename(volume, old, error);
    if (!error) fs::rename(draft, volume, error);
    if (!error) fs::rename(old, draft, error);
  }
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", volume.string(), error.message()));
  return SyncFolder(volume.parent_path());
}

Result<void> MakeDraft(const fs::path& draft, const fs::path& replaced) {
  std::error_code error;
  fs::create_directories(draft, error);
  if (!error) fs::permissions(draft, static_cast<fs::perms>(0755), error);
  struct stat looks {};
  if (!error && !replaced.empty() && stat(replaced.c_str(), &looks) == 0 &&
      (chown(draft.c_str(), looks.st_uid, looks.st_gid) != 0 ||
       chmod(draft.c_str(), looks.st_mode & 07777) != 0))
    error = {errno, std::system_category()};
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", draft.string(), error.message()));
  return {};
}

Result<void> ExchangeAndKeep(const fs::path& draft, const fs::path& volume, const fs::path& kept,
                             const fs::path& spare, const fs::path& part) {
  if (mkdir(kept.parent_path().c_str(), 0700) == 0) {  // a box whose volumes were all mirrored lacks it
    if (auto synced = SyncFolder(kept.parent_path().parent_path()); !synced) return synced;
  }
  std::error_code error, ignored;
  fs::rename(draft, kept, error);
  if (!error) {
    struct stat fresh {
    }, there{};
    const fs::path swapped = PartOf(kept, part);
    lstat(swapped.c_str(), &fresh);
    Result<void> done = SyncFolder(kept.parent_path());
    if (done) done = Exchange(swapped, PartOf(volume, part));
    if (!done && lstat(swapped.c_str(), &there) == 0 && there.st_ino == fresh.st_ino)
      fs::rename(kept, draft, ignored);
    return done;
  }
  if (error == std::errc::cross_device_link) {
    fs::create_directories(PartOf(spare, part).parent_path(), ignored);
    Result<void> copied =
        RunChecked({"cp", "--archive", "--no-target-directory", PartOf(volume, part), PartOf(spare, part)});
    if (copied) copied = RunChecked({"sync", "--file-system", spare});
    if (copied) fs::rename(spare, kept, error);
    fs::remove_all(spare, ignored);
    if (!copied)
      return Fail(Reaction::kRetryLater,
                  "cannot save a copy of the volume's previous content: " + copied.error().message);
  }
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", kept.string(), error.message()));
  const Result<void> synced = SyncFolder(kept.parent_path());
  return synced ? Exchange(PartOf(draft, part), PartOf(volume, part)) : synced;
}

// What cannot be measured is kept. If the space does not suffice then, the restore fails and changes nothing.
bool CanKeep(const fs::path& content, const fs::path& volumes) {
  std::error_code error;
  const fs::path disk = fs::exists(volumes, error) ? volumes : volumes.parent_path();
  const fs::space_info space = fs::space(disk, error);
  struct stat from {};
  struct stat to {};
  if (error || lstat(content.c_str(), &from) != 0 || stat(disk.c_str(), &to) != 0) return true;
  // The services are stopped meanwhile, so the files are counted only if their size decides.
  if (from.st_dev == to.st_dev && HasRoomToKeep({space.capacity, space.available})) return true;
  const std::uint64_t bytes = AllocatedBytesOf(content).value_or(0);
  return IsCheapToKeep(bytes, space.available) || HasRoomToKeep({space.capacity, space.available, bytes});
}

Result<fs::path> NarrowDraft(const fs::path& draft, const fs::path& volume, const fs::path& path) {
  fs::path walked, missing;
  for (const fs::path& name : path) {
    walked /= name;
    const auto restored = TypeOfEntry(draft / walked), present = TypeOfEntry(volume / walked);
    if (!restored || !present) return std::unexpected((restored ? present : restored).error());
    if (*restored == fs::file_type::not_found)
      return BadInput(
          fmt::format("the backup has no {}. Give a path from the top of the volume", path.string()));
    if (*present == fs::file_type::not_found && missing.empty()) missing = walked;
    const bool in_backup = *restored != fs::file_type::directory;
    if (walked != path && (in_backup || (missing.empty() && *present != fs::file_type::directory)))
      return BadInput(
          fmt::format("{0} is a symbolic link or a file in the {1}, so {2} cannot be restored. "
                      "Give the real path, or restore {0} itself",
                      walked.string(), in_backup ? "backup" : "volume", path.string()));
    if (auto deleted = DeleteSiblingsOf(draft / walked); !deleted) return std::unexpected(deleted.error());
  }
  return missing.empty() ? path : missing;
}

}  // namespace hs
