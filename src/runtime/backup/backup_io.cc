#include "runtime/backup/backup_io.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "api/backup/dump_order.h"
#include "api/backup/file_restore_orders.h"
#include "api/exec/exec_frames.h"
#include "base/overloaded.h"
#include "core/backup/database_dumps.h"
#include "runtime/backup/before_back.h"
#include "runtime/backup/file_pump.h"
#include "runtime/backup/restic/upkeep.h"
#include "runtime/backup/show_outside.h"
#include "runtime/container/volume_folder.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

Result<void> RenameToVolume(const fs::path& draft, const fs::path& volume) {
  if (rename(draft.c_str(), volume.c_str()) != 0) return SystemError(volume);
  (void)SyncFolder(volume.parent_path());
  return {};
}

// The copy, unpacked beside the volume, becomes the volume in one step.
Result<void> Unpack(const fs::path& helper, const fs::path& copy, const fs::path& draft,
                    const fs::path& volume, std::stop_token stop) {
  std::error_code error;
  if (fs::is_directory(copy, error)) return RenameToVolume(copy, volume);  // a snapshot
  fs::remove_all(draft, error);
  fs::create_directories(draft, error);
  if (!error) fs::permissions(draft, static_cast<fs::perms>(0755), error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", draft.string(), error.message()));
  if (auto done = RunToEnd({.argv = {helper.string(), "restore", draft.string(), "-"}, .input = copy},
                           std::move(stop));
      !done) {
    fs::remove_all(draft, error);
    return done;
  }
  return RenameToVolume(draft, volume);
}

Result<void> SyncFileSystem(const fs::path& folder) {
  const Fd file(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (file && syncfs(file.get()) == 0) return {};
  return Fail(Reaction::kRetryLater, fmt::format("{}: {}", folder.string(), strerror(errno)));
}

}  // namespace

bool HasVolumeContent(const fs::path& data_dir, const std::string& volume) {
  std::error_code error;
  const bool empty = fs::is_empty(data_dir / "volumes" / volume, error);
  return error ? error != std::errc::no_such_file_or_directory : !empty;
}

BackupIo::BackupIo(boost::asio::io_context& loop, BackupEffects effects)
    : loop_(loop), effects_(std::move(effects)), beside_(loop) {
  std::error_code ignored;
  fs::remove_all(effects_.data_dir / "copies", ignored);  // what an earlier agent left half done
}

void BackupIo::Start(const BackupTask& task) {
  const BackupRole role = task.role;
  const std::string& volume = task.plan.volume;
  using Stop = const std::stop_token&;
  std::visit(Overloaded{
                 [&](const ListBackups& list) {
                   ThreadsOf(role).Do(
                       [places = PlacesOf(task.plan), list](Stop stop) {
                         return list.in_part ? places.inside.List(places.plan.volume, stop, true)
                                             : places.List(list.place, stop);
                       },
                       [this, role](BackupResult result) {
                         effects_.done({role, std::move(result)});
                       });
                 },
                 [&](const FetchBackup& fetch) {
                   // On the disk of the volumes, so that a rename unpacks it.
                   if (IsSnapshot(fetch.name))
                     SlotOf(role).draft = At(fmt::format(".copy-{}-back-{}-{}", volume, getpid(), ++drafts_));
                   Beside(role, [places = PlacesOf(task.plan), fetch, draft = DraftOf(role)](Stop stop) {
                     return places.Get(fetch.place, fetch.name, draft, stop);
                   });
                 },
                 [&](const PutBackup& put) {
                   Beside(role, [places = PlacesOf(task.plan), put, draft = DraftOf(role)](Stop stop) {
                     return places.Put(put.place, put.name, draft, stop, put.provenance);
                   });
                 },
                 [&](const RemoveBackup& old) {
                   Beside(role, [places = PlacesOf(task.plan), old](Stop stop) {
                     return places.Remove(old.place, old.name, stop);
                   });
                 },
                 [&](const UnpackBackup&) {
                   Beside(role, [helper = effects_.helper, copy = DraftOf(role),
                                 beside = At(".copy-" + volume + "-back"), folder = At(volume)](Stop stop) {
                     return Unpack(helper, copy, beside, folder, stop);
                   });
                 },
                 [&](const SyncVolume&) {
                   Beside(role, [folder = At(volume)](Stop) { return SyncFileSystem(folder); });
                 },
                 [&](const ClearVolume&) {
                   const Result<void> kept = KeepFormer(volume);
                   Ending(role)(kept ? "" : kept.error().message);
                 },
                 [&](const PruneRepository&) {
                   Beside(role, [repository = RepositoryOf(task.plan)](Stop stop) {
                     return repository ? PruneResticRepository(repository->settings(), stop)
                                       : Fail(Reaction::kRetryLater, repository.error().message);
                   });
                 },
                 [&](const CheckRepository& check) {
                   Beside(role, [repository = RepositoryOf(task.plan), check](Stop stop) {
                     return repository ? CheckResticRepository(repository->settings(), check.share, stop)
                                       : Fail(Reaction::kRetryLater, repository.error().message);
                   });
                 },
                 [&](const MakeBackup& make) { Make(task, make.replica); },
                 [&](const FeedBackup& feed) { Feed(task, feed.replica); },
             },
             task.work);
}

// The threads that the first two roles share with people's requests suffice while no destination is slow.
SideWork& BackupIo::ThreadsOf(BackupRole role) {
  if (role <= BackupRole::kRestorer) return beside_;
  std::unique_ptr<SideWork>& threads = SlotOf(role).threads;
  if (!threads) threads = std::make_unique<SideWork>(loop_);
  return *threads;
}

void BackupIo::Beside(BackupRole role, std::function<Result<void>(const std::stop_token&)> work) {
  ThreadsOf(role).Do(std::move(work), [this, role](const Result<void>& done) {
    effects_.done({role, done ? BackupResult() : std::unexpected(done.error())});
  });
}

std::function<void(std::string)> BackupIo::Ending(BackupRole role) {
  return [this, role, &loop = loop_, alive = std::weak_ptr(alive_)](std::string why) {
    if (alive.expired()) return;
    // Not within the call that tells: the other side goes on with what it does.
    boost::asio::post(loop, [this, role, alive, why = std::move(why)] {
      if (alive.expired()) return;
      SlotOf(role).out.reset();
      const std::shared_ptr<ByteSink> talk = std::exchange(SlotOf(role).talk, nullptr);
      if (talk && !why.empty()) talk->End();  // the program may still be at it, and the service wait for that
      effects_.done({role, why.empty() ? BackupResult() : Fail(Reaction::kRetryLater, why)});
    });
  };
}

SnapshotIo& BackupIo::Snapshots() {
  if (!snapshots_) snapshots_ = std::make_unique<SnapshotIo>(loop_);
  return *snapshots_;
}

void BackupIo::MakeSnapshot(const BackupTask& task) {
  const Result<ResticRepository> repository = RepositoryOf(task.plan);
  if (!repository) return Ending(task.role)(repository.error().message);
  const auto hold = [this, task](std::shared_ptr<ByteSink> out) {
    SlotOf(task.role).talk = effects_.copy(
        {.box = effects_.self, .volumes = {task.plan.volume}, .pack = kSnapshotPack}, std::move(out));
  };
  Snapshots().Make({*repository, effects_.data_dir, task.plan, hold, Ending(task.role)});
}

std::shared_ptr<ByteSink> BackupIo::TransferSnapshot(const TransferVolumeCommand& command,
                                                     const BackupPlan& plan, const fs::path& draft,
                                                     std::shared_ptr<ByteSink> out) {
  if (command.work == VolumeWork::kRead)
    return Snapshots().PassAtRest(command.volumes.front(), std::move(out));
  if (IsPathOrder(command))
    return Snapshots().Restore(RepositoryOf(plan), command.backup, draft, false, std::move(out),
                               command.path);
  return Snapshots().Restore(RepositoryOf(plan), command.path, draft, AcceptsErrors(command), std::move(out));
}

void BackupIo::Make(const BackupTask& task, ReplicaId replica) {
  SlotOf(task.role).making = task.plan.volume;
  if (UsesRestic(task.plan) && task.plan.by.empty()) return MakeSnapshot(task);
  const fs::path& draft = DraftOf(task.role);
  const int file = open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) {
    const std::string why = strerror(errno);
    return Ending(task.role)(draft.string() + ": " + why);
  }
  Slot& slot = SlotOf(task.role);
  slot.out = CatchOutput(file, Ending(task.role));
  if (task.plan.by.empty()) {
    TransferVolumeCommand order{
        .work = VolumeWork::kRead, .box = effects_.self, .volumes = {task.plan.volume}};
    order.pack = "zstd";
    slot.talk = effects_.copy(order, slot.out);
    return;
  }
  slot.talk = effects_.run(replica, ByOf(task.plan), KillOrder::kBackup, slot.out);
  if (slot.talk) slot.talk->Write(ExecFrame('e', ""));
}

void BackupIo::Feed(const BackupTask& task, ReplicaId replica) {
  if (task.plan.by.empty())
    return Ending(task.role)(
        "x-copies has a restore command (`back`) but no dump command (`by`), which is needed to verify the "
        "restore");
  beside_.Do(
      [root = effects_.process_of(replica), draft = DraftOf(task.role)](const std::stop_token& stop) {
        if (root != 0) AwaitRealServer(root, stop);
        return MeasureDump(draft, stop);
      },
      [this, task, replica](const Result<DumpMeter>& backup) {
        if (!backup) return Ending(task.role)(backup.error().message);
        RunBack(task, replica, *backup);
      });
}

void BackupIo::RunBack(const BackupTask& task, ReplicaId replica, const DumpMeter& backup) {
  const auto fed = [this, task, replica, backup, end = Ending(task.role),
                    alive = std::weak_ptr(alive_)](std::string why) {
    if (alive.expired() || !why.empty()) return end(std::move(why));
    boost::asio::post(loop_, [this, task, replica, backup, alive] {
      if (!alive.expired()) Prove(task, replica, backup);
    });
  };
  Slot& slot = SlotOf(task.role);
  slot.talk = effects_.run(replica, effects_.back_of(task.plan), KillOrder::kAsCaller, CatchOutput(-1, fed));
  if (!slot.talk) return;
  PumpFile(slot.draft, 'i', slot.talk, [talk = slot.talk](bool whole) {
    if (whole) talk->Write(ExecFrame('e', ""));
    if (!whole) talk->End();
  });
}

void BackupIo::Prove(const BackupTask& task, ReplicaId replica, const DumpMeter& backup) {
  const auto again = std::make_shared<DumpMeter>();
  const auto judge = [backup, again, end = Ending(task.role)](const std::string& why) {
    if (!why.empty())
      return end(
          "the restore could not be verified, since the dump command (`by`) failed on the restored data: " +
          why);
    const Result<void> proven = ProveRestore(backup, *again);
    end(proven ? "" : proven.error().message);
  };
  Slot& slot = SlotOf(task.role);
  slot.out = CatchOutput(-1, judge, [again](std::string_view piece) { again->Take(piece); });
  slot.talk = effects_.run(replica, ByOf(task.plan), KillOrder::kAsCaller, slot.out);
  if (slot.talk) slot.talk->Write(ExecFrame('e', ""));
}

void BackupIo::Compare(const CompareFolder& folder, std::function<void(FolderCompared)> done) {
  if (!comparer_) comparer_ = std::make_unique<FolderComparer>(loop_, effects_.data_dir);
  comparer_->Compare(folder, std::move(done));
}

void BackupIo::Beat() {
  for (const Slot& slot : slots_) {
    if (slot.talk && !slot.talk->Full()) slot.talk->Write(ExecFrame('k', ""));
    if (slot.out) slot.out->EndIfSilent();
  }
}

// A folder that cannot be made shows when the draft is written.
fs::path BackupIo::NewDraft() {
  std::error_code ignored;
  fs::create_directories(effects_.data_dir / "copies", ignored);
  return effects_.data_dir / "copies" / fmt::format("draft-{}", ++drafts_);
}

const fs::path& BackupIo::DraftOf(BackupRole role) {
  fs::path& draft = SlotOf(role).draft;
  if (draft.empty()) draft = NewDraft();
  return draft;
}

void BackupIo::Drop(BackupRole role) {
  SlotOf(role).making.clear();
  const fs::path draft = std::exchange(SlotOf(role).draft, {});
  if (draft.empty()) return;
  beside_.Do(
      [draft](const std::stop_token&) {
        std::error_code ignored;
        return fs::remove_all(draft, ignored) > 0;
      },
      [](bool) {});
}

Result<void> BackupIo::KeepFormer(const std::string& volume) {
  if (!HasVolumeContent(effects_.data_dir, volume)) return {};
  std::error_code error;
  const std::string name = KeptVolumeName(effects_.data_dir, volume);
  fs::rename(At(volume), At(name), error);
  if (error) {
    return Fail(Reaction::kRetryLater, fmt::format("the existing data in {} cannot be set aside: {}",
                                                   At(volume).string(), error.message()));
  }
  effects_.kept(volume, name);
  return {};
}

Result<OutsideBackups> BackupIo::OutsideOf(const BackupPlan& plan) const {
  if (plan.outside.empty())
    return BadInput("its x-copies setting has no backup destination outside the cluster");
  std::string keys;
  if (plan.outside.starts_with('/')) {
    if (!effects_.allow_host_paths)
      return BadInput(
          "backups go to a folder of this box, but the box was started without --allow-host-paths");
  } else {
    auto text = effects_.secret(plan.keys);
    if (!text) return std::unexpected(text.error());
    keys = *std::move(text);
  }
  return OutsideBackups(plan.outside, std::move(keys));
}

Result<ResticRepository> BackupIo::RepositoryOf(const BackupPlan& plan) const {
  if (!UsesRestic(plan)) return BadInput("its x-copies setting has no restic repository");
  const auto secret = effects_.secret(plan.keys);
  if (!secret) return std::unexpected(secret.error());
  const auto variables = ResticVariables(plan.outside, *secret, effects_.allow_host_paths);
  if (!variables) return std::unexpected(variables.error());
  std::shared_ptr<ResticMemory>& memory = restic_memories_[plan.outside + "/" + plan.volume];
  if (!memory) memory = std::make_shared<ResticMemory>();
  const ResticProgram program{effects_.helper.parent_path() / "homeostat",
                              std::filesystem::absolute(effects_.data_dir / "restic"), *variables};
  return ResticRepository(
      {program, plan.outside, plan.volume, effects_.snapshot_host, effects_.init_turn(plan)}, memory);
}

BackupPlaces BackupIo::PlacesOf(const BackupPlan& plan) const {
  return {plan, InsideBackups(effects_.data_dir), OutsideOf(plan), RepositoryOf(plan)};
}

std::shared_ptr<ByteSink> BackupIo::ShowOutside(const TransferVolumeCommand& command, const BackupPlan& plan,
                                                std::shared_ptr<ByteSink> out) {
  if (command.work == VolumeWork::kRemove) {
    const bool is_making = std::ranges::count(slots_, plan.volume, &Slot::making) > 0;
    return DeleteOutsideBackups(beside_, PlacesOf(plan), command, is_making, std::move(out));
  }
  return ShowOutsideBackups(beside_, PlacesOf(plan), command, NewDraft(), std::move(out));
}

}  // namespace hs
