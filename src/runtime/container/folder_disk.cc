#include "runtime/container/folder_disk.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mntent.h>

#include <mutex>

#include "base/text.h"
#include "core/volumes/late_mounts.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

// Also follows a link whose target is missing, which weakly_canonical does not.
std::string WithoutLinks(const fs::path& path, int links_left = 16) {
  fs::path resolved = "/";
  for (const fs::path& part : path.relative_path()) {
    if (part.empty() || part == ".") continue;
    resolved = part == ".." ? resolved.parent_path() : resolved / part;
    std::error_code error;
    const fs::path target = fs::read_symlink(resolved, error);
    if (!error && links_left > 0) resolved = WithoutLinks(resolved.parent_path() / target, links_left /= 2);
  }
  return resolved;
}

// Reads a file as fstab(5) describes. It looks at none of the paths, since another disk may hang.
std::set<std::string> MountPointsIn(const char* table) {
  std::set<std::string> points;
  FILE* const file = setmntent(table, "re");
  if (file == nullptr) return points;
  std::string line(16 << 10, '\0');
  for (mntent entry{}; getmntent_r(file, &entry, line.data(), static_cast<int>(line.size())) != nullptr;) {
    if (entry.mnt_dir[0] == '/' && hasmntopt(&entry, MNTOPT_NOAUTO) == nullptr)
      points.insert((fs::path(entry.mnt_dir) / "").lexically_normal().parent_path());
  }
  endmntent(file);
  return points;
}

// The lines of a memory are the folder, its mount point, and the mount points inside it.
struct DiskMemory {
  fs::path file{};
  std::string folder{}, point{};
  std::set<std::string> below{};
};

DiskMemory ReadDiskMemory(const fs::path& file) {
  const std::string text = ReadFile(file).value_or("");
  std::string_view rest = text;
  DiskMemory memory{file, std::string(TakeUpTo(rest, '\n')), std::string(TakeUpTo(rest, '\n'))};
  while (!rest.empty()) memory.below.emplace(TakeUpTo(rest, '\n'));
  return memory;
}

// A folder that was never used may be on the disk of another one. Creating it would make that one look mounted.
DiskMemory RecallDisk(const fs::path& folder, const std::string& path, const fs::path& file,
                      bool has_others) {
  DiskMemory own = ReadDiskMemory(file);
  if (own.folder == folder.string()) return own;
  std::error_code error;
  for (fs::directory_iterator each(file.parent_path(), error);
       has_others && !error && each != fs::directory_iterator(); each.increment(error)) {
    const DiskMemory other = ReadDiskMemory(each->path());
    if (other.point.size() > 1 && MountPointHolding(path, {other.point}) == other.point)
      return {.file = other.file, .point = other.point};
  }
  return {file};
}

}  // namespace

Result<void> CheckDiskMounted(const fs::path& folder, const fs::path& memory, const char* landmark) {
  const std::string path = WithoutLinks(folder);
  const bool is_host_path = *landmark == 0;
  const DiskMemory kept = RecallDisk(folder, path, memory, is_host_path);
  std::error_code error;
  // The mounts are read last, since a look at the folder may start an automount.
  const FolderMounts found{.path = path,
                           .is_empty = !fs::exists(is_host_path ? folder : folder / landmark, error) ||
                                       (fs::is_directory(folder, error) && fs::is_empty(folder, error)),
                           .mounted = MountPointsIn("/proc/self/mounts"),
                           .at_boot = MountPointsIn("/etc/fstab"),
                           .last = kept.point,
                           .last_below = kept.below};
  if (found.mounted.empty()) return SystemError("cannot read the mounts of this box in /proc/self/mounts");
  if (const std::optional<std::string> point = AwaitedMountPoint(found)) {
    const bool is_declared = found.at_boot.contains(*point), is_kept = *point == found.last;
    return std::unexpected(Error{
        Reaction::kRetryLater,
        fmt::format(
            "waiting for the disk of {}: nothing is mounted at {}. If that disk is gone for good, {}{}{}",
            folder.string(), *point, is_declared ? "remove its line from /etc/fstab" : "",
            is_declared && is_kept ? " and " : "", is_kept ? "delete " + kept.file.string() : ""),
        ReasonCode::kServiceWaits});
  }
  const std::string point = MountPointHolding(found.path, found.mounted);
  std::set<std::string> below;
  for (const std::string& inner : found.at_boot) {
    if (is_host_path && inner.starts_with(path + "/") && found.mounted.contains(inner)) below.insert(inner);
  }
  const bool is_known =
      kept.file == memory && point == (kept.point.empty() ? "/" : kept.point) && below == kept.below;
  if (memory.empty() || is_known) return {};
  // A full or read-only disk must not keep work from starting. /etc/fstab then still counts.
  static std::mutex writing;
  const std::lock_guard lock(writing);
  fs::create_directory(memory.parent_path(), error);
  (void)ReplaceFile(memory, fmt::format("{}\n{}\n{}", folder.string(), point, fmt::join(below, "\n")), 0644,
                    Synced::kYes);
  return {};
}

}  // namespace hs
