// The places that hold the copies of one volume: the cluster, and the place outside that its plan names.
//
// Moves copies to them and from them; core/volumes decides what the results mean. All calls block.
#pragma once

#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "core/backup/backup_tasks.h"
#include "runtime/backup/inside.h"
#include "runtime/backup/outside.h"
#include "runtime/backup/restic/repository.h"

namespace hs {

struct BackupPlaces {
  BackupPlan plan;
  InsideBackups inside;
  Result<OutsideBackups> outside;  // counts only where the plan names a place
  Result<ResticRepository> restic =
      BadInput("its x-copies setting has no restic repository");  // instead of `outside`

  // The names are as the tasks of core/backup/backup_tasks.h describe them. Get makes a folder for a snapshot.
  BackupResult List(BackupPlace place, const std::stop_token& stop) const;
  Result<void> Get(BackupPlace place, const std::string& name, const std::filesystem::path& file,
                   const std::stop_token& stop) const;
  Result<void> Put(BackupPlace place, const std::string& name, const std::filesystem::path& file,
                   const std::stop_token& stop, const std::string& provenance) const;
  Result<void> Remove(BackupPlace place, const std::string& name, const std::stop_token& stop) const;
  // For `backup rm`: deletes the backups with these file names outside the cluster, and frees their space.
  // `is_making` is true while this box makes a backup of the volume.
  Result<void> DeleteOutside(const std::vector<std::string>& files, bool is_making,
                             const std::stop_token& stop) const;
};

}  // namespace hs
