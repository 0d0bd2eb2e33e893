// Classifies a volume's backups by their provenance records (backup_provenance.h). A record says which
// cluster made the backup, and whether the volume's content has been replaced since
// (core/volumes/volume_life.h). The schedule, retention, tests and restores all use this classification. Pure
// functions.
//
// Invariants:
//  1. A cluster deletes only its own backups. A backup without a record counts as the cluster's own if the
//     cluster's boxes store it too.
//  2. A lost volume is restored only from a current backup. A backup is current if this cluster made it after
//     the volume's content was last replaced, or if the content was replaced from that backup.
//  3. A cluster without backups of its own restores from the destination automatically only if all backups
//     there come from a single other cluster, or if `recover` has named the cluster that it replaces.
#pragma once

#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/backup/backup_provenance.h"
#include "core/model/recovery.h"

namespace hs {

// What the cluster's documents say about a volume.
struct BackupOwner {
  std::string cluster;  // this cluster's short id (ClusterMark)
  VolumeLife life = {};
  // The current time. Records with a later date come from a wrong clock, and are ignored.
  WallMs now_ms = std::numeric_limits<WallMs>::max();
  std::optional<FormerVolume> former = {};  // what the cluster before a recovery knew about the volume
};

class BackupLineage {
 public:
  // `listed` has the backups of all destinations. Backups stored in the cluster are recognized by their
  // names.
  BackupLineage(BackupOwner owner, std::vector<Backup> listed);

  // Returns when and how the volume's content was created or last replaced. A later date in the backups'
  // provenance records overrides the cluster's documents, which may be outdated if the agent's data directory
  // was itself restored.
  const VolumeLife& life() const { return owner_.life; }
  // Older releases stored no provenance record with their backups. Returns the date of this cluster's last
  // such backup, or 0 if none is known.
  WallMs ReleasedUntil() const;

  bool IsOwn(const Backup& backup) const;
  bool IsSource(const Backup& backup) const;
  bool IsCurrent(const Backup& backup) const;
  std::vector<Backup> Current() const;

  // Returns the backups from which a lost volume may be restored. An error means that an operator must
  // choose.
  Result<std::vector<Backup>> ForLostVolume(const std::string& volume) const;
  Result<std::vector<Backup>> ForNewVolume(const std::string& volume) const;
  // Returns the backups from which `backup restore` may choose when the operator does not specify a backup.
  Result<std::vector<Backup>> ForCommand(const std::string& volume) const;

  // Returns the candidates for a restore test: Current(), or all of this cluster's backups if that is empty.
  std::vector<Backup> ForTest() const;
  // Returns the backups from whose dates the next backup is scheduled. If the list is empty, a backup is due
  // at once.
  std::vector<Backup> ForSchedule(const BackupPlan& plan) const;
  // Returns whether `made` is an unscheduled first backup, made because the volume was newly created or
  // restored.
  bool IsExtra(const std::string& made, const BackupPlan& plan) const;
  // Returns whether retention may delete `backup` after `made` was stored.
  bool MayExpire(const Backup& backup, const std::string& made) const;

 private:
  // Returns the short id of the cluster that made the backup, or an empty string if that is unknown.
  std::string MakerOf(const Backup& backup) const;
  std::vector<Backup> MadeHere() const;
  Result<std::vector<Backup>> ForRecoveredVolume(const FormerVolume& former) const;

  BackupOwner owner_;
  std::vector<Backup> listed_;
  // Older releases stored no provenance records, so the cluster that made such a backup is inferred from the
  // backup's date. For each cluster, this list has the record with the latest `released_ms`, the date until
  // which that cluster ran an older release.
  std::vector<Provenance> upgraded_;
  bool has_own_records_ = false;
};

}  // namespace hs
