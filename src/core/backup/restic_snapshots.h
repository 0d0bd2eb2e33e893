// Which snapshots of a restic repository are backups of a volume, and which are leftovers. Pure functions.
//
// restic stores a snapshot even if it could not read every file. So each snapshot is first tagged as a draft,
// and gets the tags of a backup only afterwards. Adding tags needs the repository's exclusive lock. If the
// lock is unavailable, the tags go on a receipt instead: a tiny extra snapshot that names the draft.
//
// Invariants:
//  1. A draft without a receipt is never a backup, and never the parent of a later backup.
//  2. A snapshot without the tags of a draft of this volume is neither a backup nor a leftover.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/backup/backups.h"

namespace hs {

struct ResticSnapshot {
  std::string id;
  std::string host;  // The snapshot's host name, which identifies the cluster and box that made it.
  std::vector<std::string> tags;
};

// Returns the host name under which a box stores its snapshots. `cluster` is the cluster's id in hex.
std::string SnapshotHost(const std::string& cluster, NodeId box);

// These functions return comma-separated restic tags. A snapshot id may be abbreviated.
std::string VolumeTags(const std::string& volume);
std::string DraftTags(const std::string& volume, WallMs now_ms);
std::string CompletionTags(const Backup& backup);
std::string ReceiptTags(const std::string& volume, const Backup& backup, const std::string& draft_id);

struct SnapshotBackup {
  Backup backup;  // Backup::name has only the file name, without a folder.
  std::string id;
  // The id of a separate snapshot that carries this backup's tags. It is empty if the backup's own snapshot
  // has them.
  std::string receipt_id;
  bool own = false;  // This box made the snapshot.
};
struct SnapshotCatalog {
  std::vector<SnapshotBackup> backups;  // sorted by date, without duplicate names
  // The ids of snapshots that belong to no backup, such as those of interrupted backups. Delete them only
  // while this box is not making a backup, since its unfinished snapshot would be listed too.
  std::vector<std::string> leftovers;
  // The short ids of the repository's snapshots that cannot be decrypted, so that their volume is unknown.
  std::vector<std::string> corrupt = {};

  const SnapshotBackup* Find(std::string_view name) const;
  // Returns the snapshot id of the newest file backup that this box made, or an empty string if there is
  // none. restic uses it as the parent of the next snapshot.
  std::string Parent() const;
};
SnapshotCatalog CatalogOf(const std::vector<ResticSnapshot>& snapshots, const std::string& volume,
                          const std::string& own_host, WallMs now_ms);

// Returns the name for a new backup that begins at `at_ms`, whether or not its destination is a restic
// repository.
std::string NewBackupName(const BackupPlan& plan, WallMs at_ms);
// Renames the backups of a restic repository to the form used inside the cluster, backups/VOLUME/FILE.
std::vector<Backup> WithClusterNames(std::vector<Backup> backups, const std::string& volume);

}  // namespace hs
