#include "runtime/container/folder_disk.h"

#include <fmt/format.h>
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

}  // namespace

Result<void> CheckDiskMounted(const fs::path& folder, const fs::path& memory, const char* landmark) {
  // The memory has two lines: the folder, and its mount point.
  const std::string kept = ReadFile(memory).value_or(""), first_line = folder.string() + "\n";
  std::error_code error;
  // The mounts are read last, since a look at the folder may start an automount.
  const FolderMounts found{
      .path = WithoutLinks(folder),
      .is_empty = !fs::exists(*landmark == 0 ? folder : folder / landmark, error) ||
                  (fs::is_directory(folder, error) && fs::is_empty(folder, error)),
      .mounted = MountPointsIn("/proc/self/mounts"),
      .at_boot = MountPointsIn("/etc/fstab"),
      .last = kept.starts_with(first_line) ? std::string(Trim(kept.substr(first_line.size()))) : ""};
  if (found.mounted.empty()) return SystemError("cannot read the mounts of this box in /proc/self/mounts");
  if (const std::optional<std::string> point = AwaitedMountPoint(found)) {
    const bool is_declared = found.at_boot.contains(*point), is_kept = *point == found.last;
    return Fail(
        Reaction::kRetryLater,
        fmt::format(
            "waiting for the disk of {}: nothing is mounted at {}. If that disk is gone for good, {}{}{}",
            folder.string(), *point, is_declared ? "remove its line from /etc/fstab" : "",
            is_declared && is_kept ? " and " : "", is_kept ? "delete " + memory.string() : ""));
  }
  const std::string point = MountPointHolding(found.path, found.mounted);
  if (memory.empty() || point == (found.last.empty() ? "/" : found.last)) return {};
  // A full or read-only disk must not keep work from starting. /etc/fstab then still counts.
  static std::mutex writing;
  const std::lock_guard lock(writing);
  fs::create_directory(memory.parent_path(), error);
  (void)ReplaceFile(memory, first_line + point + "\n", 0644, Synced::kYes);
  return {};
}

}  // namespace hs
