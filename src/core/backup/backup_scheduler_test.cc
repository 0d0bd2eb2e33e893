#include "core/backup/backup_scheduler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace hs {
namespace {

// One backup is kept, and the next one is made at hour 10.
class Scheduling : public testing::Test {
 protected:
  static Backup MadeAt(int hour, std::uint64_t size = 1000) {
    const WallMs at_ms = 1'800'000'000'000 + WallMs{hour} * 3'600'000;
    return {BackupName("data", at_ms, true), size, at_ms, 2};
  }
  // What follows the list of the cluster after the put, which arrives at `hour`.
  static std::vector<std::string> Deliver(const std::vector<Backup>& listed, int hour = 10) {
    BackupScheduler scheduler(NodeId{});
    BackupDuty duty{.replica = ReplicaId{1},
                    .plan = {.volume = "data", .every = 1h, .keep = 1, .by = {"dump"}, .back = {"load"}}};
    duty.note.name = "..data";
    const Now began{Time{10h}, MadeAt(10).at_ms};
    const BackupTaskDone done{BackupRole::kScheduler, {}};
    scheduler.Step(began, BackupDuties{{duty}, 3});
    scheduler.Step(began, done);  // listed
    scheduler.Step(began, BackupDuties{{duty}, 3});
    scheduler.Step(began, done);  // made
    scheduler.Step(began, done);  // put
    std::vector<std::string> words;
    for (const BackupOutput& output :
         scheduler.Step({began.mono, MadeAt(hour).at_ms}, BackupTaskDone{done.role, listed})) {
      if (const auto* write = std::get_if<WriteVolumeDoc>(&output))
        words.push_back(write->document.name + "=" + write->document.copy);
      if (const auto* task = std::get_if<BackupTask>(&output))
        words.push_back("remove " + std::get<RemoveBackup>(task->work).name);
      if (const auto* decision = std::get_if<Decision>(&output)) words.push_back(decision->kind);
    }
    return words;
  }
};

TEST_F(Scheduling, TheNotesAreWrittenBeforeTheOldBackupGoes) {
  EXPECT_THAT(Deliver({MadeAt(9), MadeAt(10)}),
              testing::ElementsAre("..data=" + MadeAt(10).name, "...data=" + MadeAt(10).name,
                                   "remove " + MadeAt(9).name));
}

TEST_F(Scheduling, ABackupThatArrivesLateRemovesNoNewerOne) {
  EXPECT_THAT(Deliver({MadeAt(10), MadeAt(11)}, 12), testing::IsEmpty());
}

TEST_F(Scheduling, TheNoteNamesNoBackupThatIsFarOlderThanASmallerOne) {
  EXPECT_THAT(Deliver({MadeAt(7), MadeAt(10, 100)}), testing::ElementsAre("copy.failed"));
  EXPECT_THAT(Deliver({MadeAt(6), MadeAt(10, 100)}), testing::ElementsAre("..data=", "copy.failed"));
}

TEST_F(Scheduling, ABackupWaitsForMemoryUntilItFitsOrTenMinutesHavePassed) {
  for (const bool is_freed : {false, true}) {
    BackupScheduler scheduler(NodeId{});
    BackupDuty duty{
        .replica = ReplicaId{1}, .plan = {.volume = "data", .every = 24h}, .memory_missing_bytes = 20 << 20};
    const auto step = [&](Duration at) { return scheduler.Step({Time{at}, ToMs(at)}, BackupDuties{{duty}}); };
    step(0min);
    scheduler.Step({}, BackupTaskDone{BackupRole::kScheduler, {}});  // listed
    EXPECT_THAT(std::get<Decision>(step(1min).at(0)).cause, testing::HasSubstr("memory: 20 MiB are missing"));
    EXPECT_TRUE(step(9min).empty());
    EXPECT_FALSE(scheduler.IsBackupDue({Time{9min}, 0}, duty.plan))
        << "it must not hold the turn of other replicas";
    if (is_freed) duty.memory_missing_bytes = 0;
    step(is_freed ? 10min : 11min);
    EXPECT_TRUE(scheduler.IsMaking("data"));
  }
}

TEST_F(Scheduling, ATurnThatHangsDelaysOnlyTheVolumesWithItsDestination) {
  BackupScheduler scheduler(NodeId{});
  BackupDuties duties;
  for (const auto& [volume, place] : {std::pair{"a", "/hangs"}, {"b", "/hangs/"}, {"c", "/works"}})
    duties.duties.push_back({.replica = ReplicaId{1},
                             .service = volume,
                             .plan = {.volume = volume, .every = 1h, .outside = place}});
  const auto step = [&](Duration at) { return scheduler.Step({Time{at}, ToMs(at)}, duties); };
  const auto first = std::get<BackupTask>(step(0s).at(0));
  EXPECT_EQ(first.plan.volume, "a");
  EXPECT_TRUE(step(19s).empty());
  const auto second = std::get<BackupTask>(step(20s).at(0));
  EXPECT_EQ(second.plan.volume, "c");
  EXPECT_NE(second.role, first.role);
  scheduler.Step({Time{21s}, 21'000}, BackupTaskDone{second.role, {}});  // listed
  step(25s);
  EXPECT_TRUE(scheduler.IsMaking("c"));
  EXPECT_TRUE(step(10min).empty());
}

}  // namespace
}  // namespace hs
