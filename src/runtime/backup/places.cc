#include "runtime/backup/places.h"

#include <algorithm>

#include "core/backup/backup_delivery.h"

namespace hs {

BackupResult BackupPlaces::List(BackupPlace place, const std::stop_token& stop) const {
  if (place == BackupPlace::kCluster) return inside.List(plan.volume, stop);
  if (UsesRestic(plan)) return restic ? restic->List(stop) : std::unexpected(restic.error());
  return outside ? outside->List(plan.volume, stop) : std::unexpected(outside.error());
}

Result<void> BackupPlaces::Get(BackupPlace place, const std::string& name, const std::filesystem::path& file,
                               const std::stop_token& stop) const {
  if (place == BackupPlace::kCluster && IsSnapshot(name))
    return BadInput(name + " is stored in a restic repository, not inside the cluster");
  if (place == BackupPlace::kCluster) return inside.Get(name, file, stop);
  if (UsesRestic(plan)) return restic ? restic->Get(name, file, stop) : std::unexpected(restic.error());
  return outside ? outside->Get(name, file, stop) : std::unexpected(outside.error());
}

Result<void> BackupPlaces::Put(BackupPlace place, const std::string& name, const std::filesystem::path& file,
                               const std::stop_token& stop, const std::string& provenance) const {
  if (place == BackupPlace::kCluster) return inside.Put(name, file, BoxesAskedFor(plan), stop, provenance);
  if (UsesRestic(plan))
    return restic ? restic->Put(name, provenance, file, stop) : std::unexpected(restic.error());
  return outside ? outside->Put(name, file, stop, provenance) : std::unexpected(outside.error());
}

Result<void> BackupPlaces::Remove(BackupPlace place, const std::string& name,
                                  const std::stop_token& stop) const {
  if (place == BackupPlace::kCluster) return inside.Remove(name, stop);
  if (UsesRestic(plan)) return restic ? restic->Remove(name, stop) : std::unexpected(restic.error());
  return outside ? outside->Remove(name, stop) : std::unexpected(outside.error());
}

Result<void> BackupPlaces::DeleteOutside(const std::vector<std::string>& files, bool is_making,
                                         const std::stop_token& stop) const {
  if (UsesRestic(plan))
    return restic ? restic->Delete(files, !is_making, stop) : std::unexpected(restic.error());
  if (files.empty())
    return BadInput("only a restic repository has unused data, and the volume's x-copies names none");
  const BackupResult listed = List(BackupPlace::kOutside, stop);
  if (!listed) return std::unexpected(listed.error());
  for (const std::string& file : files) {
    const auto found =
        std::ranges::find_if(*listed, [&](const Backup& each) { return BackupFileName(each.name) == file; });
    if (found == listed->end()) return BadInput(file + " is not a backup in " + plan.outside);
    if (auto removed = Remove(BackupPlace::kOutside, found->name, stop); !removed) return removed;
  }
  return {};
}

}  // namespace hs
