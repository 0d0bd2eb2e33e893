#include "core/volumes/backup_schedule.h"

#include <algorithm>
#include <chrono>

namespace hs {
namespace {

constexpr Duration kBackupRetry = 5min;
constexpr Duration kListRetry = 5s;  // the data program may be starting
constexpr int kListsFailedMax = 12;
constexpr Duration kBackupAgeMax = 24h * 3650;  // longer than any period, and far from an overflow

}  // namespace

BackupStep BackupSchedule::Next(Now now, Duration every) const {
  if (now.mono < not_before_) return BackupStep::kWait;
  if (!listed_) return BackupStep::kList;
  if (!last_ || now.mono >= last_->mono + every || now.wall_ms >= last_->wall_ms + ToMs(every))
    return BackupStep::kMake;
  return pending_ && now.mono >= deliver_at_ ? BackupStep::kDeliver : BackupStep::kWait;
}

void BackupSchedule::Listed(Now now, const std::vector<Backup>& backups, std::string_view good) {
  listed_ = true;
  const auto newest = std::ranges::max_element(backups, {}, &Backup::at_ms);
  // A date in the future means that a clock is or was wrong, so no date tells how old the last backup is.
  if (newest == backups.end() || newest->at_ms > now.wall_ms) return;
  const std::chrono::milliseconds age(std::min(now.wall_ms - newest->at_ms, ToMs(kBackupAgeMax)));
  last_ = Now{now.mono - age, newest->at_ms};
  if (newest->name != good) pending_ = PendingBackup{newest->name};
}

void BackupSchedule::ListFailed(Time now) {
  not_before_ = now + kListRetry;
  listed_ = ++lists_failed_ >= kListsFailedMax;
}

void BackupSchedule::Made(Now began) { last_ = began; }

void BackupSchedule::Delivered(Time now, Duration every, const std::string& name,
                               const DeliveryVerdict& verdict) {
  pending_.reset();
  if (verdict.outcome == DeliveryOutcome::kPartial) {
    pending_ = PendingBackup{name, verdict.proven_in};
    deliver_at_ = now + std::min(every, kBackupRetry);
  } else if (verdict.outcome == DeliveryOutcome::kLost) {
    last_.reset();
    Failed(now, every);
  }
}

void BackupSchedule::Failed(Time now, Duration every) { not_before_ = now + std::min(every, kBackupRetry); }

}  // namespace hs
