#include "core/backup/backup_retention.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "core/backup/backup_provenance.h"

namespace hs {
namespace {

constexpr WallMs kRetentionMonday = 1'703'462'400'000;  // 2023-12-25

Backup DumpOfDay(int day, std::uint64_t size = 1000) {
  const WallMs at_ms = kRetentionMonday + day * ToMs(24h);
  return {BackupName("data", at_ms, true), size, at_ms};
}

void AddAndExpire(std::vector<Backup>& stored, const Backup& made, const BackupPlan& plan,
                  const std::set<WallMs>& spared = {}) {
  stored.push_back(made);
  for (const Backup& expired : ExpiredBackups(stored, made.name, plan, spared)) std::erase(stored, expired);
}

std::vector<WallMs> DaysLeftAfter(int last_day, const BackupPlan& plan, const std::set<WallMs>& spared = {}) {
  std::vector<Backup> stored;
  for (int day = 0; day <= last_day; ++day) AddAndExpire(stored, DumpOfDay(day), plan, spared);
  std::vector<WallMs> days;
  for (const Backup& backup : stored) days.push_back((backup.at_ms - kRetentionMonday) / ToMs(24h));
  return days;
}

TEST(BackupExpiry, KeepsTheNewestOfEachPeriodThatHasABackup) {
  EXPECT_THAT(DaysLeftAfter(40, {.periods = {.hourly = 2}}), testing::ElementsAre(39, 40));
  EXPECT_THAT(DaysLeftAfter(40, {.periods = {.daily = 2, .weekly = 3}}),
              testing::ElementsAre(27, 34, 39, 40));
  EXPECT_THAT(DaysLeftAfter(70, {.periods = {.monthly = 3}}), testing::ElementsAre(37, 66, 70));
  EXPECT_THAT(DaysLeftAfter(70, {.periods = {.yearly = 9}}), testing::ElementsAre(6, 70));
}

Backup ManualDumpAt(Duration at) {
  const WallMs at_ms = kRetentionMonday + ToMs(at);
  return {BackupName("data", at_ms, true), 1000, at_ms, 0, ProvenanceText({.cluster = "c", .manual = true})};
}

TEST(BackupExpiry, AManualBackupOutlastsItsPeriodForAWeek) {
  const Backup manual = ManualDumpAt(1h);
  std::vector<Backup> stored{manual};
  for (int day = 1; day <= 8; ++day) {
    AddAndExpire(stored, DumpOfDay(day), {.periods = {.daily = 1}});
    EXPECT_EQ(std::ranges::count(stored, manual), day <= 7 ? 1 : 0) << day;
  }
}

TEST(BackupExpiry, ManualBackupsHaveALimit) {
  std::vector<Backup> by_period, by_count;
  for (int minute = 1; minute <= 30; ++minute) {
    AddAndExpire(by_period, ManualDumpAt(minute * 1min), {.periods = {.daily = 7}});
    AddAndExpire(by_count, ManualDumpAt(minute * 1min), {.keep = 2});
  }
  EXPECT_EQ(by_period.size(), 20U);
  EXPECT_EQ(by_count.size(), 2U);
}

TEST(BackupExpiry, ASparedBackupStaysInAddition) {
  EXPECT_THAT(DaysLeftAfter(9, {.keep = 2}, {DumpOfDay(3).at_ms}), testing::ElementsAre(3, 8, 9));
  EXPECT_THAT(DaysLeftAfter(9, {.periods = {.daily = 1}}, {DumpOfDay(3).at_ms}), testing::ElementsAre(3, 9));
}

TEST(BackupExpiry, TheLastFileBackupStaysUntilADumpWasRestored) {
  const BackupPlan plan{.keep = 1, .by = {"dump"}, .back = {"load"}};
  const Backup files{BackupName("data", kRetentionMonday, false), 1000, kRetentionMonday};
  std::vector<Backup> stored{files};
  AddAndExpire(stored, DumpOfDay(1), plan);
  AddAndExpire(stored, DumpOfDay(2), plan, {kSparedForRunningTest, DumpOfDay(1).at_ms});
  EXPECT_THAT(stored, testing::ElementsAre(files, DumpOfDay(1), DumpOfDay(2)));
  AddAndExpire(stored, DumpOfDay(3), plan, {DumpOfDay(1).at_ms});
  EXPECT_THAT(stored, testing::ElementsAre(DumpOfDay(1), DumpOfDay(3)));
}

TEST(BackupExpiry, TheLastBackupOfAWorkingWayOutlastsSeveralFailingWays) {
  for (const bool is_dump : {false, true}) {
    BackupPlan plan{.keep = 1, .by = {"works"}, .back = {"load"}};
    const auto dump = [&](int day) {
      Backup backup = DumpOfDay(day);
      backup.provenance = ProvenanceText({.cluster = "aa", .way = WayOf(plan)});
      return backup;
    };
    const Backup working =
        is_dump ? dump(0) : Backup{BackupName("data", kRetentionMonday, false), 1000, kRetentionMonday};
    std::vector<Backup> stored{working};
    for (int day = 1; day < 9; ++day) {
      plan.by = {"attempt " + std::to_string(day / 2)};
      AddAndExpire(stored, dump(day), plan);
      EXPECT_EQ(stored.front(), working) << day;
      EXPECT_LE(stored.size(), 3U);
    }
    AddAndExpire(stored, dump(9), plan, {dump(8).at_ms});
    EXPECT_THAT(stored, testing::ElementsAre(dump(8), dump(9)));
  }
}

TEST(BackupExpiry, DataThatShrinksSlowlyIsNotSuspectBesideAnOldBackup) {
  std::vector<Backup> stored;
  std::uint64_t size = 1'000'000;
  for (int day = 0; day < 40; ++day, size -= size / 10) {
    const Backup made = DumpOfDay(day, size);
    AddAndExpire(stored, made, {.keep = 1}, {DumpOfDay(0).at_ms});
    ASSERT_EQ(BackupToRestore(stored, made.at_ms), made) << day;
  }
  EXPECT_LE(stored.size(), 5U);
}

TEST(BackupExpiry, AShrunkBackupTakesNoPeriodFromAGoodOne) {
  std::vector<Backup> stored;
  for (const Backup& made : {DumpOfDay(5), DumpOfDay(6, 20), DumpOfDay(7)})
    AddAndExpire(stored, made, {.periods = {.weekly = 2}});
  EXPECT_THAT(stored, testing::Contains(DumpOfDay(5)));
}

}  // namespace
}  // namespace hs
