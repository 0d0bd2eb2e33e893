#include "core/backup/backup_retention.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "core/backup/backup_provenance.h"

namespace hs {
namespace {

constexpr Duration kManualBackupLife = 7 * 24h;
constexpr std::size_t kManualBackupsMax = 20;  // a script that calls `backup now` must not fill the disks

// Each of these numbers the period of a time, in UTC.
std::int64_t HourNumber(WallMs at_ms) { return at_ms / ToMs(1h); }
std::int64_t DayNumber(WallMs at_ms) { return at_ms / ToMs(24h); }
// A week begins on Monday (ISO 8601), and day 0 is a Thursday.
std::int64_t WeekNumber(WallMs at_ms) { return (DayNumber(at_ms) + 3) / 7; }
std::int64_t MonthNumber(WallMs at_ms) {
  const std::chrono::year_month_day day{std::chrono::sys_days(std::chrono::days(DayNumber(at_ms)))};
  return std::int64_t{static_cast<int>(day.year())} * 12 + static_cast<unsigned>(day.month()) - 1;
}
std::int64_t YearNumber(WallMs at_ms) { return MonthNumber(at_ms) / 12; }

// `good` has the oldest first.
std::set<WallMs> DatesKeptByPlan(const std::vector<Backup>& good, const BackupPlan& plan) {
  std::set<WallMs> kept;
  const auto keep_newest_of_each = [&](std::uint32_t count, std::int64_t (*period_of)(WallMs)) {
    std::set<std::int64_t> periods;
    for (auto backup = good.rbegin(); backup != good.rend() && periods.size() < count; ++backup) {
      if (periods.insert(period_of(backup->at_ms)).second) kept.insert(backup->at_ms);
    }
  };
  const bool by_default = plan.keep == 0 && plan.periods == KeptPeriods{};
  keep_newest_of_each(by_default ? kBackupsKept : plan.keep, [](WallMs at_ms) { return at_ms; });
  keep_newest_of_each(plan.periods.hourly, HourNumber);
  keep_newest_of_each(plan.periods.daily, DayNumber);
  keep_newest_of_each(plan.periods.weekly, WeekNumber);
  keep_newest_of_each(plan.periods.monthly, MonthNumber);
  keep_newest_of_each(plan.periods.yearly, YearNumber);
  return kept;
}

// Invariant 5. A period keeps only its newest backup, which would replace the one made before a risky change.
std::set<WallMs> DatesOfManualBackups(const std::vector<Backup>& good, const BackupPlan& plan) {
  std::set<WallMs> kept;
  if (plan.periods == KeptPeriods{}) return kept;
  for (auto backup = good.rbegin(); backup != good.rend() && kept.size() < kManualBackupsMax; ++backup) {
    const WallMs age_ms = good.back().at_ms - backup->at_ms;
    if (age_ms >= 0 && age_ms < ToMs(kManualBackupLife) &&
        ParseProvenance(backup->provenance).value_or(Provenance{}).manual)
      kept.insert(backup->at_ms);
  }
  return kept;
}

// Invariant 4. The ways in between are failed attempts, and keeping one backup of each would have no limit.
std::set<WallMs> DatesOfFallbacks(const std::vector<Backup>& good, const BackupPlan& plan,
                                  const std::set<WallMs>& spared) {
  if (plan.back.empty() || plan.test_never) return {};
  std::vector<WallMs> before_changes;
  std::string later_way = WayOf(plan);
  for (auto backup = good.rbegin(); backup != good.rend(); ++backup) {
    const std::string way = IsMadeAsPlanned(*backup, plan)
                                ? WayOf(plan)
                                : ParseProvenance(backup->provenance).value_or(Provenance{}).way;
    if (std::exchange(later_way, way) != way) before_changes.push_back(backup->at_ms);
    const bool restored = spared.contains(backup->at_ms) && !spared.contains(kSparedForRunningTest);
    if (restored || !IsDump(backup->name)) break;
  }
  if (before_changes.empty()) return {};
  return {before_changes.front(), before_changes.back()};
}

}  // namespace

std::vector<Backup> ExpiredBackups(std::vector<Backup> backups, std::string_view made, const BackupPlan& plan,
                                   const std::set<WallMs>& spared) {
  if (!SortUpTo(backups, made)) return {};
  BackupsBySize split = SplitBySize(backups);
  while (split.good.back() != backups.back()) {
    backups = std::move(split.shrunk);
    split = SplitBySize(backups);
  }
  std::set<WallMs> planned = DatesKeptByPlan(split.good, plan);
  planned.merge(DatesOfFallbacks(split.good, plan, spared));
  planned.merge(DatesOfManualBackups(split.good, plan));
  std::vector<Backup> expired;
  auto next_good = split.good.begin();
  const Backup* last_kept = nullptr;  // among the good ones
  bool is_planned = false;            // a shrunk backup expires with the good one before it
  for (const Backup& backup : backups) {
    const bool is_good = backup == *next_good;
    if (is_good && ++next_good == split.good.end()) break;
    if (is_good) is_planned = planned.contains(backup.at_ms);
    const bool bridges =
        is_good && last_kept != nullptr && SplitBySize({*last_kept, *next_good}).good.size() == 1;
    if (!is_planned && !bridges && !spared.contains(backup.at_ms)) {
      expired.push_back(backup);
    } else if (is_good) {
      last_kept = &backup;
    }
  }
  return expired;
}

}  // namespace hs
