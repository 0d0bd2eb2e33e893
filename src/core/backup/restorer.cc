#include "core/backup/restorer.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "core/backup/restore.h"

namespace hs {
namespace {

constexpr Duration kRestoreRetry = 10s;
constexpr Duration kWriteTime = 2s;  // until a document that is written is seen
// A box that is cut off counts the others as present for this long at most. So does a controller, whose order may then have a
// rival in the greater part.
constexpr Duration kCutNoticeTime = 10s;
constexpr Duration kLookGapCounted = 2s;  // an agent that stands still notices nothing
// After so long without a look the volume may have been on another box meanwhile.
constexpr Duration kLookGapMax = 30s;
constexpr int kFeedsMax = 3;
constexpr int kClusterListsMax = 2;  // the first may fail only because the data program is starting
constexpr int kOutsideListsMax = 3;

// A controller moved it here. Otherwise it is new, or its folder is gone from this box.
bool IsOrdered(const VolumeDoc& volume) {
  return volume.before && (volume.before != volume.box || !volume.copy.empty());
}

}  // namespace

BackupOutputs Restorer::Step(Now now, const Input& input) {
  std::visit([&](const auto& what) { On(now, what); }, input);
  return std::exchange(outputs_, {});
}

void Restorer::On(Now now, const ReturnDuties& input) {
  Track(now, input);
  if (!input.in_greater_part) return;
  for (auto& [name, restore] : restores_) {
    const bool early = IsOrdered(restore.duty.volume) && restore.in_majority < kCutNoticeTime;
    if (!work_ && !early && !restore.duty.is_transferred && now.mono >= restore.not_before)
      Advance(now, restore);
  }
}

void Restorer::Track(Now now, const ReturnDuties& input) {
  const Duration gap = now.mono - std::exchange(looked_, now.mono);
  std::map<std::string, Restore> before = std::exchange(restores_, {});
  for (const ReturnDuty& duty : input.duties) {
    const VolumeDoc& volume = duty.volume;
    auto known = before.extract(volume.name);
    if (volume.state == VolumeState::kHere) {
      const bool by_hand = volume.before || (known && !known.mapped().duty.volume.copy.empty());
      const std::string how = !volume.copy.empty() ? " as it was in "
                              : by_hand            ? " after a manual restore"
                                                   : ", and was not restored from a backup";
      if (known)
        outputs_.emplace_back(Decision{"volume.back",
                                       duty.service,
                                       "the volume " + volume.name + " is here" + how + volume.copy,
                                       {ReasonCode::kVolumeBackup, volume.name, volume.copy}});
      continue;
    }
    Restore& restore = restores_[volume.name];
    if (known && gap <= kLookGapMax) {
      restore = std::move(known.mapped());
      restore.in_majority = input.in_greater_part ? restore.in_majority + std::min(gap, kLookGapCounted) : 0s;
    }
    const ReturnDuty last = std::exchange(restore.duty, duty);
    if (last.volume != volume) restore.chosen.reset();
    if (last.volume != volume || last.version != duty.version || last.plan != duty.plan)
      restore.not_before = {};
    const bool other_copy = last.volume.name.empty() || last.volume.copy != volume.copy;
    if (other_copy) restore.content = Content::kUnknown;
    if (other_copy && volume_ == volume.name) volume_.clear();
    if (other_copy || last.version != duty.version || last.plan != duty.plan) {
      restore.feeds_failed = 0;
      restore.told.clear();
    }
  }
  if (!restores_.contains(volume_)) volume_.clear();
}

void Restorer::Advance(Now now, Restore& restore) {
  const VolumeDoc& volume = restore.duty.volume;
  if (restore.chosen) return Write(now, restore, *restore.chosen, restore.chosen->state);
  if (restore.content == Content::kRestored) return Write(now, restore, volume, VolumeState::kHere);
  if (restore.feeds_failed >= kFeedsMax) return;
  if (NeedsCheck(restore)) return Do(restore, ListBackups{BackupPlace::kCluster, true});
  if (volume.state == VolumeState::kComing)
    return volume.copy.empty() ? Seek(now, restore) : Prepare(now, restore);
  if (restore.content != Content::kCleared) return Write(now, restore, volume, VolumeState::kComing);
  if (restore.duty.replica) Do(restore, FetchBackup{BackupPlace::kCluster, volume.copy});
}

void Restorer::Seek(Now now, Restore& restore) {
  const ReturnDuty& duty = restore.duty;
  if (duty.has_content && !IsOrdered(duty.volume)) {
    VolumeDoc found = duty.volume;
    found.before = {};
    return Write(now, restore, std::move(found), VolumeState::kHere);
  }
  if (duty.volume.before == duty.volume.box) {  // its disk may only not be mounted yet
    if (restore.missed == Time{}) restore.missed = now.mono;
    if (now.mono < restore.missed + (duty.plan.after == 0s ? kReturnAfter : duty.plan.after)) return;
  }
  Do(restore, ListBackups{BackupPlace::kCluster});
}

// No replica starts while the volume is kComing, so those that are ended here stay so.
void Restorer::Prepare(Now now, Restore& restore) {
  const ReturnDuty& duty = restore.duty;
  for (const ReplicaId user : duty.users) outputs_.emplace_back(KillReplica{user});
  if (duty.in_use) return;
  if (restore.content != Content::kCleared || duty.has_content) return Do(restore, ClearVolume{});
  if (IsDump(duty.volume.copy)) return Write(now, restore, duty.volume, VolumeState::kReading);
  Do(restore, FetchBackup{BackupPlace::kCluster, duty.volume.copy});
}

void Restorer::On(Now now, const BackupTaskDone& input) {
  HS_CHECK(work_.has_value());
  const BackupWork work = *std::exchange(work_, std::nullopt);
  const BackupResult& result = input.result;
  if (const auto found = restores_.find(volume_); found != restores_.end()) {
    Restore& restore = found->second;
    if (const auto* list = std::get_if<ListBackups>(&work)) {
      Listed(now, restore, list->place, result);
    } else if (const auto* fetch = std::get_if<FetchBackup>(&work)) {
      Fetched(now, restore, fetch->place, result);
    } else if (!result) {
      const bool fed = std::holds_alternative<FeedBackup>(work) || std::holds_alternative<SyncVolume>(work);
      fed ? FeedFailed(now, restore, result.error().message)
          : Failed(now, restore, Trouble::kDisk, result.error().message);
    } else if (std::holds_alternative<FeedBackup>(work)) {
      Do(restore, SyncVolume{});
    } else {
      restore.content = std::holds_alternative<ClearVolume>(work) ? Content::kCleared : Content::kRestored;
    }
  }
  if (work_) return;
  fetch_error_.clear();
  outputs_.emplace_back(DropDraft{BackupRole::kRestorer});
}

void Restorer::Listed(Now now, Restore& restore, BackupPlace place, const BackupResult& result) {
  const std::string& outside = restore.duty.plan.outside;
  std::vector<Backup> backups;
  if (place == BackupPlace::kCluster) {
    in_cluster_ = result;
    restore.cluster_unlisted = result ? 0 : restore.cluster_unlisted + 1;
    if (!outside.empty()) return Do(restore, ListBackups{BackupPlace::kOutside});
    if (NeedsCheck(restore)) return CheckOrder(now, restore, {});
  } else if (NeedsCheck(restore)) {
    return CheckOrder(now, restore, result);
  } else if (result) {
    backups = *result;
  } else {
    return Failed(now, restore, Trouble::kList, outside + ": " + result.error().message);
  }
  if (in_cluster_) {
    backups.insert(backups.begin(), in_cluster_->begin(), in_cluster_->end());
  } else if (backups.empty() || restore.cluster_unlisted < kClusterListsMax) {
    return Failed(now, restore, Trouble::kList, in_cluster_.error().message);
  }
  Choose(now, restore, backups);
}

// Without a destination outside, a later life, migrations or a kind of dump, the lists add nothing to the notes.
bool Restorer::NeedsCheck(const Restore& restore) {
  const ReturnDuty& duty = restore.duty;
  const VolumeDoc& volume = duty.volume;
  return IsOrdered(volume) && volume.state == VolumeState::kComing && !volume.copy.empty() &&
         restore.checked != volume.copy &&
         (!duty.plan.outside.empty() || duty.owner.life.since_ms != 0 || duty.has_migrations ||
          !duty.plan.dump.empty());
}

void Restorer::CheckOrder(Now now, Restore& restore, const BackupResult& outside) {
  const ReturnDuty& duty = restore.duty;
  const WallMs named_ms = BackupTime(duty.volume.copy);
  if (!in_cluster_ && restore.cluster_unlisted < kClusterListsMax)
    return Failed(now, restore, Trouble::kList, in_cluster_.error().message);
  if (!outside) {
    const std::string why =
        duty.plan.outside + " may have a newer backup, and cannot be listed: " + outside.error().message;
    // A folder may have been lost with its box.
    if (!duty.plan.outside.starts_with('/') &&
        (++restore.outside_unlisted < kOutsideListsMax || IsFarOlder(named_ms, now.wall_ms, duty.plan)))
      return Failed(now, restore, Trouble::kList,
                    why + ". To restore the last known backup anyway: homeostat backup restore " +
                        duty.volume.name + " " + duty.volume.copy);
    if (!restore.told.contains(Trouble::kChoice))
      outputs_.emplace_back(
          Decision{"volume.chosen",
                   duty.service,
                   "the volume " + duty.volume.name + " is restored from the backups in the cluster. " + why,
                   {ReasonCode::kVolumeBackup, duty.volume.name}});
  }
  std::vector<Backup> backups = in_cluster_.value_or(std::vector<Backup>());
  std::erase_if(backups, [](const Backup& backup) { return backup.boxes == 0; });
  if (outside) backups.insert(backups.end(), outside->begin(), outside->end());
  const BackupLineage lineage(duty.owner, backups);
  const auto named = std::ranges::find(backups, named_ms, &Backup::at_ms);
  const bool listed = named != backups.end();
  const bool rejected = listed ? !lineage.IsCurrent(*named) || !FitsDatabase(*named, duty.plan)
                               : named_ms < lineage.life().since_ms && named_ms != lineage.life().source_ms;
  const std::optional<Backup> best = BackupToRestore(lineage.Current(), now.wall_ms);
  // If the named backup is gone, its download fails, and complete lists decide.
  const bool outdated = best && best->at_ms > named_ms && (listed || !in_cluster_);
  rejected || outdated ? Choose(now, restore, backups) : Confirm(restore, backups, duty.volume.copy);
}

void Restorer::Confirm(Restore& restore, const std::vector<Backup>& backups, const std::string& name) {
  const VolumeDoc& volume = restore.duty.volume;
  const BackupLineage lineage(restore.duty.owner, backups);
  VolumeSource source{LifeStart::kRestored, BackupTime(name)};
  bool is_current = false, has_other = false;
  for (const Backup& backup : backups) {
    if (backup.at_ms != source.backup_ms) continue;
    (lineage.IsCurrent(backup) ? is_current : has_other) = true;
    if (source.provenance.empty() && ParseProvenance(backup.provenance))
      source.provenance = backup.provenance;
  }
  restore.checked = name;
  restore.has_foreign_twin = is_current && has_other;
  if (!volume.before && (volume.copy.empty() || !is_current)) {
    restore.notes = NotesOfNewLife(volume.name, volume.box, source);
    return;
  }
  restore.notes = {SourceNote(volume.name, volume.box, source)};
  if (lineage.life() != restore.duty.owner.life)
    restore.notes.push_back(LifeNote(volume.name, volume.box, lineage.life()));
}

// `backups` lacks those of the cluster if that could not be listed.
void Restorer::Choose(Now now, Restore& restore, const std::vector<Backup>& backups) {
  const ReturnDuty& duty = restore.duty;
  const auto is_named = [&](const Backup& backup) {
    return BackupFileName(backup.name) == BackupFileName(duty.volume.copy);
  };
  const BackupLineage lineage(duty.owner, backups);
  const BackupResult usable =
      duty.volume.before ? lineage.ForLostVolume(duty.volume.name) : lineage.ForNewVolume(duty.volume.name);
  if (usable && !NeedsCheck(restore) && std::ranges::any_of(*usable, is_named))
    return Failed(now, restore, Trouble::kFetch, fetch_error_);
  const Result<VolumeDoc> planned = PlanRestore(duty.volume, duty.plan, usable, now.wall_ms);
  if (!planned) return Failed(now, restore, Trouble::kChoice, planned.error().message);
  if (!in_cluster_) {
    const std::string& why = in_cluster_.error().message;
    if (planned->state == VolumeState::kHere ||
        (planned->copied_ms != lineage.life().source_ms &&
         IsFarOlder(planned->copied_ms, duty.volume.copied_ms, duty.plan)))
      return Failed(now, restore, Trouble::kList, why);
    outputs_.emplace_back(Decision{"volume.chosen",
                                   duty.service,
                                   "the volume " + duty.volume.name +
                                       " is restored from its newest backup in " + duty.plan.outside +
                                       ", since the cluster cannot list its own backups: " + why,
                                   {ReasonCode::kVolumeBackup, duty.volume.name}});
  }
  if (!planned->copy.empty()) Confirm(restore, backups, planned->copy);
  if (*planned != duty.volume) restore.chosen = *planned;
}

void Restorer::Fetched(Now now, Restore& restore, BackupPlace place, const BackupResult& result) {
  const ReturnDuty& duty = restore.duty;
  if (!result) {
    if (place == BackupPlace::kCluster && !duty.plan.outside.empty() && !restore.has_foreign_twin)
      return Do(restore, FetchBackup{BackupPlace::kOutside, duty.volume.copy});
    // It may have expired after the last note about it that reached the controller.
    fetch_error_ = result.error().message;
    return Do(restore, ListBackups{BackupPlace::kCluster});
  }
  if (IsDump(duty.volume.copy) && !duty.replica) {
    restore.not_before = now.mono + kRestoreRetry;
    return;
  }
  restore.content = Content::kUnknown;
  IsDump(duty.volume.copy) ? Do(restore, FeedBackup{duty.replica}) : Do(restore, UnpackBackup{});
}

void Restorer::FeedFailed(Now now, Restore& restore, const std::string& why) {
  if (++restore.feeds_failed < kFeedsMax) return Failed(now, restore, Trouble::kFeed, why);
  Failed(now, restore, Trouble::kGivenUp,
         "the restore command `back` failed " + std::to_string(kFeedsMax) + " times; the last error: " + why +
             ". Fix the cause and deploy, or try again with homeostat restart " + restore.duty.service +
             ". To load as much as possible: homeostat backup restore " + restore.duty.volume.name +
             " --accept-errors");
}

void Restorer::Do(const Restore& restore, BackupWork work) {
  volume_ = restore.duty.volume.name;
  work_ = work;
  outputs_.emplace_back(BackupTask{BackupRole::kRestorer, restore.duty.plan, std::move(work)});
}

void Restorer::Write(Now now, Restore& restore, VolumeDoc volume, VolumeState state) {
  restore.not_before = now.mono + kWriteTime;
  volume.state = state;
  if (volume.copy != restore.checked) restore.notes.clear();
  outputs_.emplace_back(WriteVolumeDoc{std::move(volume), restore.notes});
}

void Restorer::Failed(Now now, Restore& restore, Trouble trouble, const std::string& why) {
  restore.not_before = now.mono + kRestoreRetry;
  if (!restore.told.insert(trouble).second) return;
  // `status` shows the last event, so an open question is repeated after a listing has failed.
  if (trouble == Trouble::kList) restore.told.erase(Trouble::kChoice);
  const VolumeDoc& volume = restore.duty.volume;
  const bool is_stuck = trouble == Trouble::kChoice || trouble == Trouble::kGivenUp;
  const std::string mark = is_stuck ? StuckRestoreMark(restore.duty.version, restore.duty.plan) : "";
  outputs_.emplace_back(Decision{"volume.waits",
                                 restore.duty.service,
                                 "the volume " + volume.name + " cannot be restored from " +
                                     (volume.copy.empty() ? "its newest backup" : volume.copy) +
                                     " yet: " + why,
                                 {ReasonCode::kVolumeBackup, volume.name, mark}});
}

}  // namespace hs
