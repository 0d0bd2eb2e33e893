#include "core/volumes/backup_scheduler.h"

#include <utility>

#include "base/check.h"

namespace hs {

BackupOutputs BackupScheduler::Step(Now now, const Input& input) {
  std::visit([&](const auto& what) { On(now, what); }, input);
  return std::exchange(outputs_, {});
}

void BackupScheduler::On(Now now, const CopyDuties& input) {
  cluster_boxes_ = input.cluster_boxes;
  for (const CopyDuty& duty : input.duties) {
    if (duty.note.box && duty.note.before != (duty.leased ? self_ : NodeId{}))
      WriteNote(duty, duty.note.copy, duty.note.copied_ms);
  }
  for (std::size_t looked = 0; stage_ == Stage::kIdle && looked < input.duties.size(); ++looked) {
    duty_ = input.duties[turn_++ % input.duties.size()];
    began_ = now;
    const BackupSchedule& schedule = known_[duty_.plan.volume].schedule;
    const BackupStep step = schedule.Next(now, duty_.plan.every);
    if (step == BackupStep::kList) Do(Stage::kListing, ListBackups{BackupPlace::kCluster});
    if (step == BackupStep::kMake) Do(Stage::kMaking, MakeBackup{duty_.replica});
    if (step == BackupStep::kDeliver) Deliver(*schedule.pending(), false);
  }
}

void BackupScheduler::On(Now /*now*/, const ForgetBackups& input) { known_.erase(input.volume); }

void BackupScheduler::On(Now now, const BackupTaskDone& input) {
  const BackupResult& result = input.result;
  const Stage stage = std::exchange(stage_, Stage::kIdle);
  HS_CHECK(stage != Stage::kIdle);
  if (stage == Stage::kListing) {
    BackupSchedule& schedule = known_[duty_.plan.volume].schedule;
    return result ? schedule.Listed(now, *result, duty_.good) : schedule.ListFailed(now.mono);
  }
  if (stage == Stage::kMaking) return Made(now, result);
  if (stage == Stage::kDelivering) {
    std::optional<BackupWork> work = transfer_->Next(result);
    return work ? Do(Stage::kDelivering, *std::move(work)) : Judge(now);
  }
  if (!result) verdict_.remark = removing_ + " could not be removed: " + result.error().message;
  RemoveNext();
}

void BackupScheduler::Do(Stage stage, BackupWork work) {
  stage_ = stage;
  outputs_.emplace_back(BackupTask{BackupRole::kScheduler, duty_.plan, std::move(work)});
}

void BackupScheduler::Made(Now now, const BackupResult& result) {
  BackupSchedule& schedule = known_[duty_.plan.volume].schedule;
  if (!result) {
    outputs_.emplace_back(DropDraft{BackupRole::kScheduler});
    schedule.Failed(now.mono, duty_.plan.every);
    return TellTrouble(DeliveryOutcome::kLost, result.error().message);
  }
  schedule.Made(began_);
  Deliver({BackupName(duty_.plan.volume, began_.wall_ms, !duty_.plan.by.empty())}, true);
}

void BackupScheduler::Deliver(PendingBackup backup, bool fresh) {
  transfer_.emplace(std::move(backup), duty_.plan.outside, fresh);
  Do(Stage::kDelivering, transfer_->First());
}

void BackupScheduler::Judge(Now now) {
  outputs_.emplace_back(DropDraft{BackupRole::kScheduler});
  const std::string& name = transfer_->name();
  DeliveryReport report = transfer_->report();
  report.cluster_boxes = cluster_boxes_;
  report.now_ms = now.wall_ms;
  verdict_ = JudgeDelivery(name, duty_.plan, report);
  known_[duty_.plan.volume].schedule.Delivered(now.mono, duty_.plan.every, name, verdict_);
  if (verdict_.restorable) WriteNote(duty_, name, BackupTime(name));
  // A note without a name makes the next box choose from the lists, where it finds the dispute.
  if (verdict_.disputed) WriteNote(duty_, "", BackupTime(name));
  if (verdict_.outcome == DeliveryOutcome::kGood) {
    outputs_.emplace_back(WriteVolumeDoc{{.name = GoodBackupNoteOf(duty_.plan.volume),
                                          .box = self_,
                                          .copy = name,
                                          .copied_ms = BackupTime(name)}});
  }
  RemoveNext();
}

void BackupScheduler::RemoveNext() {
  const bool inside = !verdict_.expired_inside.empty();
  std::vector<Backup>& expired = inside ? verdict_.expired_inside : verdict_.expired_outside;
  if (!expired.empty()) {
    removing_ = std::move(expired.front().name);
    expired.erase(expired.begin());
    return Do(Stage::kRemoving,
              RemoveBackup{inside ? BackupPlace::kCluster : BackupPlace::kOutside, removing_});
  }
  if (verdict_.outcome == DeliveryOutcome::kSuperseded) return;
  if (verdict_.outcome != DeliveryOutcome::kGood) return TellTrouble(verdict_.outcome, verdict_.remark);
  const CopyPlan& plan = duty_.plan;
  known_[plan.volume].told = DeliveryOutcome::kGood;
  outputs_.emplace_back(Decision{"copy.made", duty_.service,
                                 "the volume " + plan.volume + " was copied to " + transfer_->name() +
                                     (plan.outside.empty() ? "" : ", and to " + plan.outside) +
                                     (verdict_.remark.empty() ? "" : "; " + verdict_.remark)});
}

// So that a controller knows what there is when this box is gone.
void BackupScheduler::WriteNote(const CopyDuty& duty, std::string copy, WallMs at_ms) {
  if (!duty.plan.by.empty() && duty.plan.back.empty()) return;  // nothing reads it
  outputs_.emplace_back(WriteVolumeDoc{{.name = duty.note.name,
                                        .box = self_,
                                        .copy = std::move(copy),
                                        .copied_ms = at_ms,
                                        .before = duty.leased ? self_ : NodeId{}}});
}

void BackupScheduler::TellTrouble(DeliveryOutcome outcome, const std::string& why) {
  if (std::exchange(known_[duty_.plan.volume].told, outcome) == outcome) return;
  const char* what = outcome == DeliveryOutcome::kShrunk ? " has a suspect copy: " : " could not be copied: ";
  outputs_.emplace_back(
      Decision{"copy.failed", duty_.service, "the volume " + duty_.plan.volume + what + why});
}

}  // namespace hs
