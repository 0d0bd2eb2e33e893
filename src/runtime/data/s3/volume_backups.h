// The objects that no S3 key reaches. People may have a bucket `backups` of their own, so its other names stay open.
#pragma once

#include <string_view>

#include "core/backup/backups.h"
#include "core/model/backup_names.h"
#include "runtime/data/s3/request.h"

namespace hs::s3 {

inline bool IsVolumeBackup(std::string_view name) { return IsInBackups(name) && BackupTime(name) != 0; }

inline Fault BackupDenied() {
  return {403, "AccessDenied",
          "backups of volumes need the role admin, which no S3 key has: use homeostat backup"};
}

}  // namespace hs::s3
