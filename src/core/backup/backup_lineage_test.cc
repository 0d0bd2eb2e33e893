// The rules of backup_lineage.h, as the scheduler applies them to two destinations.
#include "core/backup/backup_lineage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "core/backup/backup_scheduler.h"

namespace hs {
namespace {

// Times are minutes. The interval is 60, and one backup is kept.
class Lineages : public testing::Test {
 protected:
  using Minutes = std::vector<WallMs>;
  static WallMs At(WallMs minute) { return 1'800'000'000'000 + minute * 60'000; }
  static Minutes Dates(const std::vector<Backup>& backups) {
    Minutes minutes;
    for (const Backup& backup : backups) minutes.push_back((backup.at_ms - At(0)) / 60'000);
    std::ranges::sort(minutes);
    return minutes;
  }
  // An empty `cluster` stands for a released version.
  void PlantOutside(int minute, const std::string& cluster) {
    outside_.push_back({"s3://" + BackupName("data", At(minute), true), size_, At(minute), 0,
                        cluster.empty() ? "" : ProvenanceText({cluster})});
  }
  void PlantReleased(int minute) {
    PlantOutside(minute, "");
    inside_.push_back({BackupName("data", At(minute), true), size_, At(minute), 1});
    duty_.good.copy = inside_.back().name;
  }
  std::vector<Backup>& In(BackupPlace place) { return place == BackupPlace::kCluster ? inside_ : outside_; }
  BackupResult Perform(const BackupWork& work) {
    if (const auto* list = std::get_if<ListBackups>(&work)) return In(list->place);
    if (const auto* put = std::get_if<PutBackup>(&work))
      In(put->place)
          .push_back({(put->place == BackupPlace::kOutside ? "s3://" : "") + put->name, size_,
                      BackupTime(put->name), 1, put->provenance});
    if (const auto* old = std::get_if<RemoveBackup>(&work)) {
      if (old->place == BackupPlace::kOutside && locked_) return BadInput("status 403");
      std::erase_if(In(old->place), [&](const Backup& backup) { return backup.name == old->name; });
    }
    return {};
  }
  void RunAt(int minute) {
    const Now now{Time{1000h} + minute * 1min, At(minute)};
    duty_.record.way = WayOf(duty_.plan);
    for (int look = 0; look < 2; ++look) {
      for (BackupOutputs outputs = scheduler_.Step(now, BackupDuties{{duty_}}); !outputs.empty();) {
        for (const BackupOutput& output : std::exchange(outputs, {})) {
          const auto* write = std::get_if<WriteVolumeDoc>(&output);
          if (write != nullptr && write->document.name == GoodBackupNoteOf("data"))
            duty_.good = write->document;
          if (const auto* task = std::get_if<BackupTask>(&output))
            outputs = scheduler_.Step(now, BackupTaskDone{task->role, Perform(task->work)});
        }
      }
    }
  }

  BackupScheduler scheduler_{NodeId{}};
  BackupDuty duty_{.replica = ReplicaId{1},
                   .plan = {.volume = "data",
                            .every = 1h,
                            .keep = 1,
                            .by = {"dump"},
                            .back = {"load"},
                            .outside = "s3://backups"},
                   .record = {"aa"}};
  std::vector<Backup> inside_, outside_;
  std::uint64_t size_ = 1000;
  bool locked_ = false;
};

TEST_F(Lineages, ADrillExpiresOnlyItsOwnBackups) {
  PlantOutside(1, "");
  PlantOutside(2, "bb");
  duty_.record.life = {At(3), LifeStart::kRestored, At(2)};
  for (const int minute : {4, 64, 124}) RunAt(minute);
  EXPECT_EQ(Dates(outside_), (Minutes{1, 2, 124}));
}

TEST_F(Lineages, AnUpgradedClusterExpiresItsBackupsWithoutARecord) {
  PlantReleased(1);
  PlantOutside(2, "");
  RunAt(30);
  EXPECT_EQ(Dates(inside_), Minutes{1}) << "an upgrade causes no backup";
  locked_ = true;
  RunAt(61);
  locked_ = false;
  RunAt(121);
  EXPECT_EQ(Dates(inside_), Minutes{121});
  EXPECT_EQ(Dates(outside_), (Minutes{2, 121}));
}

TEST_F(Lineages, ARecoveredClusterTakesWhatTheLostOneWouldHaveRestored) {
  BackupOwner owner{.cluster = "cc", .former = FormerVolume{"data", "bb", FormerVolume::Source::kBackup}};
  const auto chosen = [&] { return BackupLineage(owner, outside_).ForNewVolume("data"); };
  EXPECT_FALSE(chosen()) << "an empty destination must not become an empty volume";
  PlantOutside(1, "aa");
  PlantOutside(2, "bb");
  EXPECT_EQ(Dates(chosen().value()), Minutes{2});
  PlantOutside(3, "dd");
  EXPECT_FALSE(chosen()) << "another cluster may have gone on with the data";
  owner.former = FormerVolume{"data", "ee", FormerVolume::Source::kBackup, At(4), At(1)};
  EXPECT_EQ(Dates(chosen().value()), Minutes{1})
      << "it chose that one, and was lost before its own first backup";
  outside_.clear();
  owner.life = {At(5), LifeStart::kMade};
  EXPECT_EQ(Dates(chosen().value()), Minutes{}) << "after volume rm";
}

TEST_F(Lineages, ANewClusterTakesTheBackupsOfOneClusterAndAsksAboutTwo) {
  duty_.plan.keep = 5;
  PlantReleased(1);
  RunAt(61);
  EXPECT_EQ(Dates(BackupLineage({"cc"}, outside_).ForNewVolume("data").value()), (Minutes{1, 61}));
  PlantOutside(62, "bb");
  EXPECT_FALSE(BackupLineage({"cc"}, outside_).ForNewVolume("data"));
  EXPECT_FALSE(BackupLineage({"cc"}, {outside_.front(), outside_.back()}).ForNewVolume("data"));
  const BackupLineage production({"aa"}, outside_);
  for (const auto& backups :
       {production.ForNewVolume("data").value(), production.ForLostVolume("data").value(),
        production.ForCommand("data").value(), production.ForTest()})
    EXPECT_EQ(Dates(backups), (Minutes{1, 61}));
}

TEST_F(Lineages, ABackupWhoseNameAnotherClusterHasTakenIsMadeAgain) {
  PlantOutside(1, "bb");
  RunAt(1);
  RunAt(2);
  EXPECT_EQ(Dates(inside_), Minutes{2});
  EXPECT_EQ(Dates(outside_), (Minutes{1, 2}));
}

TEST_F(Lineages, RestoringAnOlderBackupCausesABackupThatExpiresNone) {
  duty_.plan.keep = 2;
  RunAt(1);
  size_ = 9000;
  RunAt(61);
  duty_.record.life = {At(62), LifeStart::kRestored, At(61)};
  RunAt(63);
  EXPECT_EQ(Dates(outside_), (Minutes{1, 61})) << "restoring the newest one rejects nothing";
  duty_.record.life = {At(200), LifeStart::kRestored, At(1)};
  size_ = 1000;
  RunAt(201);
  EXPECT_EQ(Dates(outside_), (Minutes{1, 61, 201}));
  EXPECT_EQ(BackupToRestore(outside_, At(202))->at_ms, At(201));
  EXPECT_EQ(BackupLineage({"aa"}, outside_).life(), duty_.record.life) << "for a saved data directory";
  RunAt(261);
  EXPECT_EQ(Dates(outside_), (Minutes{201, 261}));
}

TEST_F(Lineages, ASmallImportIsBackedUpAtOnceAndCounts) {
  RunAt(1);
  duty_.record.life = {At(2), LifeStart::kImported};
  size_ = 100;
  RunAt(3);
  EXPECT_EQ(duty_.good.copied_ms, At(3));
}

TEST_F(Lineages, AVolumeThatStartedEmptyKeepsTheLastLargeBackup) {
  RunAt(1);
  duty_.record.life = {At(2), LifeStart::kMade};
  size_ = 100;
  RunAt(3);
  EXPECT_FALSE(BackupLineage({"aa"}, inside_).ForCommand("data"));
  RunAt(63);
  EXPECT_EQ(Dates(inside_), (Minutes{1, 63}));
  size_ = 500;
  RunAt(123);
  EXPECT_EQ(Dates(inside_), Minutes{123});
}

TEST_F(Lineages, AnotherWayIsUsedAtOnceAndMayBeSmallerButNotEmpty) {
  RunAt(1);
  duty_.plan.by = {"dump | gzip"};
  size_ = 100;
  RunAt(2);
  EXPECT_EQ(duty_.good.copied_ms, At(2));
  duty_.plan.by = {"true | gzip"};
  size_ = 20;
  RunAt(3);
  EXPECT_EQ(duty_.good.copied_ms, At(2));
  EXPECT_EQ(Dates(inside_), (Minutes{1, 2, 3}));
  duty_.plan.by.clear();
  RunAt(4);
  EXPECT_EQ(duty_.good.copy, BackupName("data", At(4), false));
}

}  // namespace
}  // namespace hs
