#include "core/backup/backup_scheduler.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/size_text.h"
#include "base/text.h"
#include "core/backup/restic_place.h"
#include "core/backup/restic_snapshots.h"
#include "core/model/backup_names.h"

namespace hs {
namespace {

constexpr Duration kReplicaWait = 1min;  // of a request: the service may be starting after the last backup
constexpr Duration kBackupMemoryWaitMax = 10min;  // or a quarter of the interval
// Backups that run together compete for memory and disks, so only a long turn gets company.
constexpr Duration kTurnAlone = 20s;

bool CanBackUp(const BackupDuty& duty) {
  return duty.replica || (duty.stopped && BackupStateFiles(duty.plan));
}

void DropForeignBackups(const BackupLineage& lineage, std::vector<Backup>& backups) {
  std::erase_if(backups,
                [&](const Backup& backup) { return !lineage.IsOwn(backup) && !lineage.IsCurrent(backup); });
}

bool HasDate(const std::vector<Backup>& backups, WallMs at_ms) {
  return std::ranges::count(backups, at_ms, &Backup::at_ms) > 0;
}

}  // namespace

BackupOutputs BackupScheduler::Step(Now now, const Input& input) {
  std::visit([&](const auto& what) { On(now, what); }, input);
  return std::exchange(outputs_, {});
}

// Files are copied while the service sleeps. A dump needs the database.
std::vector<std::string> BackupScheduler::Needed(Now now) {
  std::vector<std::string> services;
  for (const BackupDuty& duty : duties_.duties) {
    if (!duty.sleeps || duty.audit_only || BackupStateFiles(duty.plan)) continue;
    const Known& known = known_[duty.plan.volume];
    const BackupStep step = known.schedule.Next(now, duty.plan.every);
    const bool due = step == BackupStep::kMake || (step == BackupStep::kList && !duty.note.box);
    if (due || IsMaking(duty.plan.volume) || known.asked) services.push_back(duty.service);
  }
  return services;
}

bool BackupScheduler::IsMaking(const std::string& volume) const {
  return std::ranges::any_of(turns_, [&](const Turn& turn) {
    return turn.stage == Stage::kMaking && turn.duty.plan.volume == volume;
  });
}

bool BackupScheduler::IsBackupDue(Now now, const BackupPlan& plan) const {
  const auto known = known_.find(plan.volume);
  return known != known_.end() &&
         (known->second.asked || (!known->second.waits_for_memory &&
                                  known->second.schedule.Next(now, plan.every) == BackupStep::kMake));
}

void BackupScheduler::On(Now now, const BackupDuties& input) {
  duties_ = input;
  for (BackupDuty& duty : duties_.duties) {
    if (duty.audit_only) continue;
    known_[duty.plan.volume].schedule.Planned(duty.plan);
    TakeRequest(now, duty);
    UpdateMemoryWait(now, duty);
    const NodeId ends_it = duty.leased ? self_ : NodeId{};
    if (!duty.replica || !duty.note.box || duty.note.before == ends_it) continue;
    WriteNote(duty, duty.note.copy, duty.note.copied_ms);
    duty.note.before = ends_it;
  }
  BeginNext(now);
}

void BackupScheduler::TakeRequest(Now now, const BackupDuty& duty) {
  const std::string& volume = duty.plan.volume;
  Known& known = known_[volume];
  if (duty.request.IsOpen() && std::exchange(known.request, duty.request.stamp) != duty.request.stamp) {
    if (duty.request.state == RequestState::kTaken)
      return Answer(volume, RequestState::kFailed,
                    "the volume's box restarted or began a restore before the backup finished");
    known.asked = now.mono;
    Answer(volume, RequestState::kTaken, "");
  }
  if (!known.asked) return;
  if (CanBackUp(duty) || std::ranges::count(turns_, Stage::kMaking, &Turn::stage) > 0) known.asked = now.mono;
  if (now.mono < *known.asked + kReplicaWait) return;
  known.asked.reset();
  Answer(volume, RequestState::kFailed, duty.service + " has had no healthy replica for 60 s");
}

void BackupScheduler::UpdateMemoryWait(Now now, const BackupDuty& duty) {
  Known& known = known_[duty.plan.volume];
  const bool is_due = !known.asked && !IsMaking(duty.plan.volume) &&
                      known.schedule.Next(now, duty.plan.every) == BackupStep::kMake;
  if (!is_due) known.memory_wait_ends = kNever;
  known.waits_for_memory =
      is_due && CanBackUp(duty) && duty.memory_missing_bytes > 0 && now.mono < known.memory_wait_ends;
  if (!known.waits_for_memory || known.memory_wait_ends != kNever) return;
  const Duration wait = std::min(kBackupMemoryWaitMax, duty.plan.every / 4);
  known.memory_wait_ends = now.mono + wait;
  outputs_.emplace_back(Decision{"backup.waits", duty.service,
                                 "the backup of the volume " + duty.plan.volume +
                                     " waits for memory: " + SizeText(duty.memory_missing_bytes) +
                                     " are missing on its box. It starts anyway after " +
                                     std::to_string(wait / 1s) + " s"});
}

void BackupScheduler::Answer(const std::string& volume, RequestState state, std::string text) {
  outputs_.emplace_back(
      WriteVolumeDoc{AnswerNote(volume, {state, known_[volume].request, self_, std::move(text)})});
}

// A request that came during this backup gets the next one, whose answer serves both.
void BackupScheduler::Finish(Turn& turn, RequestState state, std::string text) {
  if (std::exchange(turn.request, std::nullopt) == known_[turn.duty.plan.volume].request)
    Answer(turn.duty.plan.volume, state, std::move(text));
}

void BackupScheduler::BeginNext(Now now) {
  const auto is_young = [&](const Turn& turn) {
    return turn.stage != Stage::kIdle && now.mono < turn.began.mono + kTurnAlone;
  };
  const auto idle = std::ranges::find(turns_, Stage::kIdle, &Turn::stage);
  if (idle == turns_.end() || std::ranges::any_of(turns_, is_young)) return;
  const std::vector<BackupDuty>& duties = duties_.duties;
  for (std::size_t looked = 0; idle->stage == Stage::kIdle && looked < duties.size(); ++looked) {
    const BackupDuty& duty = duties[next_duty_++ % duties.size()];
    if (MustWait(duty)) continue;
    *idle = {.role = idle->role, .duty = duty, .began = now};
    Begin(*idle, now);
  }
}

bool BackupScheduler::MustWait(const BackupDuty& duty) const {
  return std::ranges::any_of(turns_, [&](const Turn& turn) {
    if (turn.stage == Stage::kIdle) return false;
    const BackupPlan& other = turn.duty.plan;
    // A backup of files stops the service, which would break its dump.
    const bool disturbs = turn.stage == Stage::kMaking && turn.duty.service == duty.service &&
                          BackupStateFiles(other) != BackupStateFiles(duty.plan) && !other.keeps_running &&
                          !duty.plan.keeps_running;
    return disturbs || other.volume == duty.plan.volume ||
           Trim(other.outside, "/") == Trim(duty.plan.outside, "/");
  });
}

void BackupScheduler::Begin(Turn& turn, Now now) {
  const BackupDuty& duty = turn.duty;
  Known& known = known_[duty.plan.volume];
  if (known.life != duty.record.life || known.way != duty.record.way) {
    known.life = duty.record.life;
    known.way = duty.record.way;
    known.schedule = {};
    known.schedule.Planned(duty.plan);
  }
  BackupAudit& audit = audits_[duty.plan.volume];
  const BackupStep step = duty.audit_only ? BackupStep::kWait : known.schedule.Next(now, duty.plan.every);
  // Without a backup the repository may not exist, and a failing backup has an alert of its own.
  const bool may_check = !duty.checked.name.empty() && !duty.audit_only && step == BackupStep::kWait &&
                         !known.asked && !duty.good.copy.empty() && known.told == DeliveryOutcome::kGood &&
                         duty.memory_missing_bytes == 0;
  if (step == BackupStep::kList && (CanBackUp(duty) || duty.note.box)) {
    Do(turn, Stage::kListing,
       ListBackups{UsesRestic(duty.plan) ? BackupPlace::kOutside : BackupPlace::kCluster});
  } else if (known.asked && !duty.awaits_turn && !duty.audit_only && CanBackUp(duty) &&
             known.schedule.HasNewName(now)) {
    known.asked.reset();
    turn.request = known.request;
    Do(turn, Stage::kMaking, MakeBackup{duty.replica});
  } else if (step == BackupStep::kMake && !duty.awaits_turn && !known.waits_for_memory &&
             (duty.replica || (duty.sleeps && CanBackUp(duty)))) {
    Do(turn, Stage::kMaking, MakeBackup{duty.replica});
  } else if (step == BackupStep::kDeliver) {
    Deliver(turn, *known.schedule.pending(), false);
  } else if (const auto check = may_check ? upkeep_.DueCheck(duty.checked, now.wall_ms) : std::nullopt) {
    turn.check = *check;
    Do(turn, Stage::kChecking, *check);
  } else if ((duty.note.box || duty.good.box) && duties_.in_greater_part && audit.IsDue(now.mono)) {
    Do(turn, Stage::kAuditing, audit.First(duty.plan, !duty.audit_only || !IsFolderOfBox(duty.plan.outside)));
  }
}

BackupLineage BackupScheduler::LineageOf(const Turn& turn, const BackupResult& inside,
                                         const BackupResult& outside) {
  std::vector<Backup> listed = inside.value_or(std::vector<Backup>());
  if (outside) listed.insert(listed.end(), outside->begin(), outside->end());
  BackupLineage lineage({turn.duty.record.cluster, turn.duty.record.life, turn.began.wall_ms},
                        std::move(listed));
  WallMs& released_ms = known_[turn.duty.plan.volume].released_ms;
  released_ms = std::max(released_ms, lineage.ReleasedUntil());
  return lineage;
}

void BackupScheduler::StartSchedule(const Turn& turn, Now now, const std::vector<Backup>& listed) {
  const std::vector<Backup> counted =
      WithClusterNames(LineageOf(turn, listed).ForSchedule(turn.duty.plan), turn.duty.plan.volume);
  Known& known = known_[turn.duty.plan.volume];
  known.schedule.Listed(now, counted, counted.empty() ? "" : turn.duty.good.copy);
  if (known.schedule.pending())
    known.provenance = std::ranges::max_element(counted, {}, &Backup::at_ms)->provenance;
}

void BackupScheduler::Recount(const Turn& turn, Now now) {
  const std::string& volume = turn.duty.plan.volume;
  std::optional<BackupsFound> found = audits_[volume].found();
  if (!found) return;
  BackupSchedule& schedule = known_[volume].schedule;
  found->now_ms = now.wall_ms;
  found->volume = volume;
  const BackupLineage lineage =
      LineageOf(turn, found->inside, found->outside.value_or(std::vector<Backup>()));
  DropForeignBackups(lineage, found->inside);
  if (found->outside) DropForeignBackups(lineage, *found->outside);
  if (schedule.pending() && !turn.duty.audit_only) found->pending = schedule.pending()->name;
  const VolumeDoc note =
      turn.duty.note.box ? RecountRestorable(turn.duty.note, turn.duty.plan, *found) : turn.duty.note;
  const VolumeDoc good = turn.duty.good.box ? RecountGood(turn.duty.good, *found) : turn.duty.good;
  if (note != turn.duty.note) outputs_.emplace_back(WriteVolumeDoc{note});
  if (good != turn.duty.good) {
    outputs_.emplace_back(WriteVolumeDoc{good});
    schedule.Recounted(now,
                       HasDate(lineage.ForSchedule(turn.duty.plan), good.copied_ms) ? good.copied_ms : 0);
  }
  const VolumeDoc& before = turn.duty.note.box ? turn.duty.note : turn.duty.good;
  const VolumeDoc& after = turn.duty.note.box ? note : good;
  if (after.copied_ms >= before.copied_ms || before.copy.empty()) return;
  outputs_.emplace_back(Decision{
      "backup.gone",
      turn.duty.service,
      before.copy + " was removed or cannot be reached: " + (after.copy.empty() ? "no backup" : after.copy) +
          " counts for " + volume,
      {ReasonCode::kBackupGone, volume}});
}

void BackupScheduler::On(Now /*now*/, const ForgetBackups& input) { known_.erase(input.volume); }

void BackupScheduler::On(Now now, const BackupTaskDone& input) {
  const BackupResult& result = input.result;
  const auto found = std::ranges::find(turns_, input.role, &Turn::role);
  HS_CHECK(found != turns_.end());
  Turn& turn = *found;
  const Stage stage = std::exchange(turn.stage, Stage::kIdle);
  HS_CHECK(stage != Stage::kIdle);
  if (stage == Stage::kListing) {
    BackupSchedule& schedule = known_[turn.duty.plan.volume].schedule;
    return result ? StartSchedule(turn, now, *result) : schedule.ListFailed(now.mono);
  }
  if (stage == Stage::kAuditing) {
    std::optional<BackupWork> work =
        audits_[turn.duty.plan.volume].Next(now.mono, duties_.cluster_boxes, result);
    if (work) return Do(turn, Stage::kAuditing, *std::move(work));
    Recount(turn, now);
    return BeginNext(now);  // so that audits delay no backup
  }
  if (stage == Stage::kChecking) {
    outputs_.emplace_back(
        WriteVolumeDoc{upkeep_.RecordCheck(turn.duty.checked, turn.check, result, self_, now.wall_ms)});
    return;
  }
  if (stage == Stage::kPruning) {
    outputs_.emplace_back(WriteVolumeDoc{upkeep_.RecordPrune(turn.duty.pruned, result, self_, now.wall_ms)});
    return ReportOutcome(turn);
  }
  if (stage == Stage::kMaking) return Made(turn, now, result);
  if (stage == Stage::kDelivering) {
    const auto has_its_name = [&](const Backup& other) {
      if (other.at_ms != BackupTime(turn.transfer->name())) return false;
      const std::optional<Provenance> record = ParseProvenance(other.provenance);
      return record && record->cluster != turn.duty.record.cluster;
    };
    if (result && std::ranges::any_of(*result, has_its_name)) return MakeUnderAnotherName(turn, now);
    std::optional<BackupWork> work = turn.transfer->Next(result);
    return work ? Do(turn, Stage::kDelivering, *std::move(work)) : Judge(turn, now);
  }
  if (result) {
    turn.has_deleted = turn.has_deleted || !IsInBackups(turn.removing);
  } else {
    turn.verdict.remark = turn.removing + " could not be removed: " + result.error().message;
    std::erase_if(turn.verdict.expired_inside,
                  [&](const Backup& twin) { return twin.at_ms == BackupTime(turn.removing); });
  }
  RemoveNext(turn, now);
}

void BackupScheduler::Do(Turn& turn, Stage stage, BackupWork work) {
  turn.stage = stage;
  if (auto* put = std::get_if<PutBackup>(&work)) put->provenance = turn.provenance;
  outputs_.emplace_back(BackupTask{turn.role, turn.duty.plan, std::move(work)});
}

void BackupScheduler::Made(Turn& turn, Now now, const BackupResult& result) {
  BackupSchedule& schedule = known_[turn.duty.plan.volume].schedule;
  known_[turn.duty.plan.volume].memory_wait_ends = kNever;
  if (!result) {
    outputs_.emplace_back(DropDraft{turn.role});
    schedule.Failed(now.mono, turn.duty.plan.every);
    Finish(turn, RequestState::kFailed, result.error().message);
    return TellTrouble(turn.duty, DeliveryOutcome::kLost, result.error().message);
  }
  schedule.Made(turn.began);
  Known& known = known_[turn.duty.plan.volume];
  turn.duty.record.released_ms = known.released_ms;
  turn.duty.record.manual = turn.request.has_value();
  known.provenance = ProvenanceText(turn.duty.record);
  Deliver(turn, {NewBackupName(turn.duty.plan, turn.began.wall_ms)}, true);
}

void BackupScheduler::Deliver(Turn& turn, PendingBackup backup, bool fresh) {
  turn.provenance = known_[turn.duty.plan.volume].provenance;
  turn.transfer.emplace(std::move(backup), turn.duty.plan.outside, fresh);
  Do(turn, Stage::kDelivering, turn.transfer->First());
}

void BackupScheduler::Judge(Turn& turn, Now now) {
  outputs_.emplace_back(DropDraft{turn.role});
  const std::string& name = turn.transfer->name();
  DeliveryReport report = turn.transfer->report();
  const BackupLineage lineage = LineageOf(turn, report.inside, report.outside);
  if (report.inside) DropForeignBackups(lineage, *report.inside);
  if (report.outside) DropForeignBackups(lineage, *report.outside);
  if (lineage.life() != turn.duty.record.life && duties_.in_greater_part)
    outputs_.emplace_back(WriteVolumeDoc{LifeNote(turn.duty.plan.volume, self_, lineage.life())});
  report.cluster_boxes = duties_.cluster_boxes;
  report.now_ms = now.wall_ms;
  report.spared = spared_[turn.duty.plan.volume];
  turn.verdict = JudgeDelivery(name, turn.duty.plan, report);
  known_[turn.duty.plan.volume].schedule.Delivered(now.mono, turn.duty.plan.every, name, turn.verdict);
  LimitExpiry(turn, lineage, report);
  if (turn.verdict.restorable) WriteNote(turn.duty, name, BackupTime(name));
  // A note without a name makes the next box choose from the lists, where it finds the dispute.
  if (turn.verdict.disputed) WriteNote(turn.duty, "", BackupTime(name));
  if (turn.verdict.outcome == DeliveryOutcome::kGood) {
    outputs_.emplace_back(WriteVolumeDoc{{.name = GoodBackupNoteOf(turn.duty.plan.volume),
                                          .box = self_,
                                          .copy = name,
                                          .copied_ms = BackupTime(name)}});
  }
  RemoveNext(turn, now);
}

// Another cluster began a backup in the same second, and has stored it under that name. The backup in this
// cluster stays until it expires.
void BackupScheduler::MakeUnderAnotherName(Turn& turn, Now now) {
  outputs_.emplace_back(DropDraft{turn.role});
  Known& known = known_[turn.duty.plan.volume];
  known.schedule = {};
  known.schedule.Listed(now, {}, turn.duty.good.copy);
  if (std::exchange(turn.request, std::nullopt)) known.asked = now.mono;
}

void BackupScheduler::LimitExpiry(Turn& turn, const BackupLineage& lineage, const DeliveryReport& report) {
  // A person who tries one backup after another must not lose the oldest one with each restore.
  const bool extra = !turn.request && lineage.IsExtra(turn.transfer->name(), turn.duty.plan);
  const auto stays = [&](const Backup& backup) {
    return extra || !lineage.MayExpire(backup, turn.transfer->name());
  };
  std::erase_if(turn.verdict.expired_outside, stays);
  std::erase_if(turn.verdict.expired_inside, [&](const Backup& backup) {
    return stays(backup) ||
           (backup.provenance.empty() && report.outside && HasDate(*report.outside, backup.at_ms) &&
            !HasDate(turn.verdict.expired_outside, backup.at_ms));
  });
}

void BackupScheduler::RemoveNext(Turn& turn, Now now) {
  // Without a record, only the backup in the cluster shows who owns the one outside. So it is deleted last.
  const bool inside = !turn.verdict.expired_inside.empty() &&
                      std::ranges::count(turn.verdict.expired_outside, "", &Backup::provenance) == 0;
  std::vector<Backup>& expired = inside ? turn.verdict.expired_inside : turn.verdict.expired_outside;
  if (!expired.empty()) {
    turn.removing = std::move(expired.front().name);
    expired.erase(expired.begin());
    return Do(turn, Stage::kRemoving,
              RemoveBackup{inside ? BackupPlace::kCluster : BackupPlace::kOutside, turn.removing});
  }
  if (!turn.duty.pruned.name.empty() && !turn.verdict.proven_in.empty() &&
      upkeep_.IsPruneDue(turn.duty.pruned, turn.has_deleted, now.wall_ms))
    return Do(turn, Stage::kPruning, PruneRepository{});
  ReportOutcome(turn);
}

void BackupScheduler::ReportOutcome(Turn& turn) {
  if (turn.request && !turn.duty.checked.name.empty()) upkeep_.RepeatFailedCheck(turn.duty.checked);
  if (turn.verdict.outcome == DeliveryOutcome::kSuperseded)
    return Finish(turn, RequestState::kFailed, "another box made a newer backup meanwhile");
  if (turn.verdict.outcome != DeliveryOutcome::kGood) {
    Finish(turn, RequestState::kFailed, turn.verdict.remark);
    return TellTrouble(turn.duty, turn.verdict.outcome, turn.verdict.remark);
  }
  Finish(turn, RequestState::kDone, turn.transfer->name());
  const BackupPlan& plan = turn.duty.plan;
  known_[plan.volume].told = DeliveryOutcome::kGood;
  outputs_.emplace_back(
      Decision{"copy.made",
               turn.duty.service,
               "the volume " + plan.volume + " was copied to " + turn.transfer->name() +
                   (plan.outside.empty() ? "" : (UsesRestic(plan) ? " in " : ", and to ") + plan.outside) +
                   (turn.verdict.remark.empty() ? "" : "; " + turn.verdict.remark),
               {ReasonCode::kVolumeBackup, plan.volume}});
}

// So that a controller knows what there is when this box is gone.
void BackupScheduler::WriteNote(const BackupDuty& duty, std::string copy, WallMs at_ms) {
  if (!duty.plan.by.empty() && duty.plan.back.empty()) return;  // nothing reads it
  outputs_.emplace_back(WriteVolumeDoc{{.name = duty.note.name,
                                        .box = self_,
                                        .copy = std::move(copy),
                                        .copied_ms = at_ms,
                                        .before = duty.leased ? self_ : NodeId{}}});
}

void BackupScheduler::TellTrouble(const BackupDuty& duty, DeliveryOutcome outcome, const std::string& why) {
  if (std::exchange(known_[duty.plan.volume].told, outcome) == outcome) return;
  const char* what = outcome == DeliveryOutcome::kShrunk ? " has a suspiciously small backup: "
                                                         : " could not be backed up: ";
  outputs_.emplace_back(Decision{"copy.failed",
                                 duty.service,
                                 "the volume " + duty.plan.volume + what + why,
                                 {ReasonCode::kVolumeBackup, duty.plan.volume}});
}

}  // namespace hs
