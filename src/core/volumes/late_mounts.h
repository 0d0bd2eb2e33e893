// Decides whether a folder of the box is on a disk that is not mounted yet. Work must not start on the empty folder below it.
//
// A folder with files is awaited only if both /etc/fstab and the last start say that its disk is missing. So an operator can
// move data off a disk without telling the agent.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>

namespace hs {

struct FolderMounts {
  std::string path{};               // absolute, with its links resolved
  bool is_empty = true;             // or missing
  std::set<std::string> mounted{};  // the box's mount points now
  std::set<std::string> at_boot{};  // those that /etc/fstab mounts at boot
  std::string last{};  // the mount point that held the folder when it was last used; empty: unknown
  std::set<std::string> last_below{};  // the mount points of /etc/fstab that were mounted inside it then
};

// Returns the deepest of `points` that holds the path, or "/".
inline std::string MountPointHolding(const std::string& path, const std::set<std::string>& points) {
  const auto deepest = std::find_if(points.rbegin(), points.rend(), [&](const std::string& point) {
    return path == point || path.starts_with(point + "/");
  });
  return deepest == points.rend() ? "/" : *deepest;
}

// Returns the mount point to wait for.
inline std::optional<std::string> AwaitedMountPoint(const FolderMounts& folder) {
  const auto is_missing = [&](const std::string& point) {
    return point.size() > 1 && !folder.mounted.contains(point);
  };
  const std::string declared = MountPointHolding(folder.path, folder.at_boot);
  // Another disk that is mounted further down holds the folder in any case.
  const std::size_t depth = MountPointHolding(folder.path, folder.mounted).size();
  if (is_missing(declared) && declared.size() > depth && (folder.is_empty || declared == folder.last))
    return declared;
  if (is_missing(folder.last) && folder.is_empty) return folder.last;
  for (const std::string& point : folder.last_below) {
    if (is_missing(point) && folder.at_boot.contains(point)) return point;
  }
  return std::nullopt;
}

}  // namespace hs
