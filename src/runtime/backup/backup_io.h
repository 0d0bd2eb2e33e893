// Carries out what core/box/box_backups.h decides: runs `by` and `back`, moves backups between this box and their places,
// and renames the folders of volumes. It decides nothing.
//
// The service writes a dump itself, or stands still while its files are packed. restic/snapshot_io.h shortens that stop.
// One thread, that of the io_context; what blocks runs beside it.
#pragma once

#include <sys/types.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/backup/backup_tasks.h"
#include "core/backup/restore_proof.h"
#include "runtime/backup/catch.h"
#include "runtime/backup/folder_comparer.h"
#include "runtime/backup/places.h"
#include "runtime/backup/restic/snapshot_io.h"
#include "runtime/backup/side_work.h"
#include "runtime/http/backend.h"
#include "runtime/os/spawn.h"

namespace hs {

struct BackupEffects {
  std::filesystem::path data_dir;
  std::filesystem::path helper;  // the program homeostat-bundle
  NodeId self;
  bool allow_host_paths = false;  // copies may go to a folder of this box
  // Both end with a frame x or f: api/exec/exec_frames.h.
  std::function<std::shared_ptr<ByteSink>(ReplicaId, const std::vector<std::string>& command, KillOrder,
                                          std::shared_ptr<ByteSink> out)>
      run;
  std::function<std::shared_ptr<ByteSink>(const TransferVolumeCommand&, std::shared_ptr<ByteSink> out)> copy;
  std::function<Result<std::string>(const std::string& name)> secret;  // its text
  std::function<void(BackupTaskDone)> done;
  // The content of a volume has got another name.
  std::function<void(const std::string& volume, const std::string& kept)> kept;
  // The first process of a replica; 0: it does not run.
  std::function<pid_t(ReplicaId)> process_of;
  // BackOnNewVolume, for the service that has this plan.
  std::function<std::vector<std::string>(const BackupPlan&)> back_of;
  std::function<InitTurn(const BackupPlan&)> init_turn;
  std::string snapshot_host;
};

// Also true when the folder cannot be read.
bool HasVolumeContent(const std::filesystem::path& data_dir, const std::string& volume);

class BackupIo {
 public:
  BackupIo(boost::asio::io_context& loop, BackupEffects effects);

  void Start(const BackupTask& task);
  void Drop(BackupRole role);
  // Gives what the volume has here a new name.
  Result<void> KeepFormer(const std::string& volume);
  void Compare(const CompareFolder& folder, std::function<void(FolderCompared)> done);
  // Every few seconds: keeps `by` and `back` going, and ends a copy that has fallen silent.
  void Beat();

  // VolumeWork::kCopies, kFetch and kRemove, of a volume with this plan.
  std::shared_ptr<ByteSink> ShowOutside(const TransferVolumeCommand& command, const BackupPlan& plan,
                                        std::shared_ptr<ByteSink> out);
  BackupPlaces PlacesOf(const BackupPlan& plan) const;
  // The step of a transfer in which restic reads the volume, or fills `draft`: api/backup/snapshot_order.h.
  std::shared_ptr<ByteSink> TransferSnapshot(const TransferVolumeCommand& command, const BackupPlan& plan,
                                             const std::filesystem::path& draft,
                                             std::shared_ptr<ByteSink> out);

 private:
  struct Slot {
    std::filesystem::path draft;        // empty: none
    std::shared_ptr<ByteSink> talk;     // to `by` or `back`
    std::shared_ptr<CaughtOutput> out;  // what a copy writes
    std::string making;                 // the volume, from MakeBackup until the draft is dropped
    std::unique_ptr<SideWork> threads;  // of a further role of the scheduler, made at their first use
  };

  Slot& SlotOf(BackupRole role) { return slots_.at(static_cast<std::size_t>(role)); }
  std::filesystem::path At(const std::string& volume) const { return effects_.data_dir / "volumes" / volume; }
  std::filesystem::path NewDraft();
  const std::filesystem::path& DraftOf(BackupRole role);
  Result<OutsideBackups> OutsideOf(const BackupPlan& plan) const;
  Result<ResticRepository> RepositoryOf(const BackupPlan& plan) const;
  SnapshotIo& Snapshots();
  void MakeSnapshot(const BackupTask& task);
  void Make(const BackupTask& task, ReplicaId replica);
  // Waits for the real server, runs `back`, and proves the result with `by`.
  void Feed(const BackupTask& task, ReplicaId replica);
  void RunBack(const BackupTask& task, ReplicaId replica, const DumpMeter& backup);
  void Prove(const BackupTask& task, ReplicaId replica, const DumpMeter& backup);
  SideWork& ThreadsOf(BackupRole role);
  void Beside(BackupRole role, std::function<Result<void>(const std::stop_token&)> work);
  // Gives the function that ends a task, with why it failed; empty: it did not.
  std::function<void(std::string)> Ending(BackupRole role);

  boost::asio::io_context& loop_;
  const BackupEffects effects_;
  std::array<Slot, kBackupRoles> slots_;  // by role
  std::uint64_t drafts_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::unique_ptr<FolderComparer>
      comparer_;  // made at its first use: it has threads, which no transfer takes
  mutable std::map<std::string, std::shared_ptr<ResticMemory>> restic_memories_;  // by PLACE/VOLUME
  std::unique_ptr<SnapshotIo> snapshots_;  // made at its first use, since it has threads
  SideWork beside_;
};

}  // namespace hs
