// Defines the I/O tasks that the backup scheduler and the restorer output, and the results that their caller
// passes back.
//
// The caller's duties:
//  1. It answers each BackupTask with one BackupTaskDone of the same role, never within the call that gave the task.
//  2. Each role has at most one task in progress, and one draft: a local file that holds one backup. A task
//     that hangs delays no task of another role.
//  3. A task that fails may still have had its effect, in whole or in part.
//  4. A write of a document gets no answer. The next input shows whether it took effect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/result.h"
#include "core/backup/backups.h"
#include "core/contract.h"
#include "core/model/document.h"
#include "core/model/event.h"
#include "core/model/workload.h"
#include "core/volumes/folder_watch.h"

namespace hs {

// The scheduler takes its further roles while a destination is slow.
enum class BackupRole : std::uint8_t { kScheduler, kRestorer, kSchedulerSecond, kSchedulerThird };
inline constexpr std::size_t kBackupRoles = 4;
enum class BackupPlace : std::uint8_t { kCluster, kOutside };

// Lists all backups at one destination. An incomplete listing is an error, unless `in_part` is set.
struct ListBackups {
  BackupPlace place;
  // When listing the cluster's own store, accept a partial list from the reachable boxes.
  bool in_part = false;
};
// Writes a new backup into the draft file: the output of the `by` command in the replica, or the volume's
// files while nothing writes them.
struct MakeBackup {
  ReplicaId replica;
};
// Downloads a backup into the draft file. `name` is the backup's name in the cluster.
struct FetchBackup {
  BackupPlace place;
  std::string name;
};
// Uploads the draft file. `name` is the backup's name in the cluster.
struct PutBackup {
  BackupPlace place;
  std::string name;
  // The record of the backup's origin, which is stored with the backup and returned in listings.
  std::string provenance = {};
};
// Deletes a backup. `name` is the name that ListBackups returned for this location.
struct RemoveBackup {
  BackupPlace place;
  std::string name;
};
// Empties the volume. Its former content is kept as a volume with another name.
struct ClearVolume {};
// Unpacks the archive in the draft file into the volume, atomically and durably.
struct UnpackBackup {};
// Runs the restore command (`back`) in the replica, with the draft file as its input.
struct FeedBackup {
  ReplicaId replica;
};
// Makes durable what was written to the volume.
struct SyncVolume {};
// These two work on the plan's restic repository. An error's reaction is kFixInput if the repository is
// damaged, and kRefuse if another process has locked it.
// Frees the space of deleted backups.
struct PruneRepository {};
// Checks the repository's structure, and reads a share of its data.
struct CheckRepository {
  std::uint32_t share = 1;  // from 1 to kRepositoryShares (repository_upkeep.h)
};

using BackupWork = std::variant<ListBackups, MakeBackup, FetchBackup, PutBackup, RemoveBackup, ClearVolume,
                                UnpackBackup, FeedBackup, SyncVolume, PruneRepository, CheckRepository>;
// The list is empty for every task except ListBackups.
using BackupResult = Result<std::vector<Backup>>;

struct BackupTask {
  BackupRole role;
  BackupPlan plan;
  BackupWork work;
};
struct BackupTaskDone {
  BackupRole role;
  BackupResult result;
};

struct DropDraft {
  BackupRole role;
};
struct WriteVolumeDoc {
  VolumeDoc document;
  // Further volume documents, which are stored in the same write as `document`.
  std::vector<VolumeDoc> notes = {};
};
struct RerunMigration {
  RunDoc order;
};
// Empties the volume, and keeps its content under another name. Unlike ClearVolume, it gets no answer.
struct KeepFormerVolume {
  std::string volume;
};
// Records on disk that this box has the volume's folder, along with the stamp of the volume's document.
// BoxFacts::IsGone uses this record to detect a folder that has disappeared.
struct MarkVolumeHome {
  std::string volume;
  Stamp stamp;
};

using BackupOutput = std::variant<BackupTask, DropDraft, WriteVolumeDoc, KillReplica, KeepFormerVolume,
                                  MarkVolumeHome, CompareFolder, RerunMigration, Decision>;
using BackupOutputs = std::vector<BackupOutput>;

}  // namespace hs
