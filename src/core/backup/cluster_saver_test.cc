#include "core/backup/cluster_saver.h"

#include <gtest/gtest.h>

#include "core/model/host_paths.h"

namespace hs::cluster_saver_test {
namespace {

using enum ClusterSaver::Task;
using enum ClusterBackupResult::Outcome;

class ClusterSaves : public testing::Test {
 protected:
  // Polls once a second. Returns the first task within `limit`.
  ClusterSaver::Task Await(Duration limit) {
    for (const Time end = now_.mono + limit; now_.mono < end;) {
      now_ = {now_.mono + 1s, now_.wall_ms + 1000};
      if (keeps_changing_) ++input_.content;
      if (const ClusterSaver::Task task = saver_.Poll(now_, input_); task != kNone) return task;
    }
    return kNone;
  }
  void End(ClusterBackupResult::Outcome outcome, const std::string& text = "5a7e") {
    const auto state = saver_.RecordResult(now_, {outcome, text});
    if (state && stores_) input_.stored = *state;
  }
  void SaveFirst() {
    ASSERT_EQ(Await(4s), kSaveOrCreate);
    End(kDone);
  }

  Now now_{Time{1000h}, 1'800'000'000'000};
  ClusterSaver saver_;
  ClusterSaver::Input input_{.repository = "restic:/mnt/backup", .order = 1, .content = 100, .stored = {}};
  bool keeps_changing_ = false;
  bool stores_ = true;
};

TEST_F(ClusterSaves, AChangeIsSavedWithinSecondsAndNoChangeOnceADay) {
  SaveFirst();
  EXPECT_EQ(Await(1h), kNone);
  input_.content = 101;
  ASSERT_EQ(Await(4s), kSave);
  End(kDone);
  EXPECT_EQ(Await(22h), kNone);
  ASSERT_EQ(Await(2h), kTidy);
  End(kDone);
  EXPECT_EQ(Await(2h), kSave);
}

TEST_F(ClusterSaves, ChangesThatNeverEndAreSavedAnyway) {
  keeps_changing_ = true;
  EXPECT_EQ(Await(10s), kNone);
  EXPECT_EQ(Await(10s), kSaveOrCreate);
}

TEST_F(ClusterSaves, AChangeDuringAnUploadIsSavedAfterIt) {
  ASSERT_EQ(Await(4s), kSaveOrCreate);
  input_.content = 101;
  EXPECT_EQ(Await(1min), kNone);
  End(kDone);
  EXPECT_EQ(input_.stored.content, 100U);
  EXPECT_EQ(Await(10s), kSave);
}

TEST_F(ClusterSaves, AFailureIsRecordedAndRetriedAndDeletesNothing) {
  SaveFirst();
  input_.content = 101;
  for (const Time end = now_.mono + 30h; now_.mono < end;) {
    ASSERT_EQ(Await(6min), kSave) << "the repository is not created again either";
    End(kFailed, "the store is away");
  }
  EXPECT_EQ(input_.stored.error, "the store is away");
  EXPECT_EQ(input_.stored.snapshot, "5a7e");
  ++input_.order;
  ASSERT_EQ(Await(3s), kSave) << "a person's command does not wait for the back-off";
  End(kDone);
  EXPECT_EQ(input_.stored.error, "");
}

TEST_F(ClusterSaves, ASharedRepositoryIsLeftToTheVolumesForAMinute) {
  input_.shared = true;
  const Time began = now_.mono;
  while (Await(10s) == kSave) End(kWaits, "there is no repository");
  EXPECT_GE(now_.mono - began, 1min);
  EXPECT_TRUE(saver_.IsBusy());
  EXPECT_EQ(input_.stored.error, "");
}

TEST_F(ClusterSaves, AWaitThatDoesNotEndIsAFailure) {
  input_.creates = false;
  const Time began = now_.mono;
  while (input_.stored.error.empty() && now_.mono < began + 11min && Await(10s) == kSave)
    End(kWaits, "a layer");
  EXPECT_EQ(input_.stored.error, "a layer");
}

TEST_F(ClusterSaves, AStateThatCannotBeStoredCausesNoFloodOfSnapshots) {
  stores_ = false;
  SaveFirst();
  EXPECT_EQ(Await(1h), kNone);
}

TEST(ClusterBackupBox, IsTheBoxThatWasAskedOrElseTheFirstThatCan) {
  MemberTable members;
  const auto add = [&](std::uint8_t number, const char* version, Labels labels) {
    NodeId id;
    id.bytes.fill(number);
    Member& member = members[id];
    member.state = MemberState::kAlive;
    member.meta.Edit().version = version;
    member.meta.Edit().labels = std::move(labels);
    return id;
  };
  const Labels paths{{kHostPathsLabel, kHostPathsAllowed}};
  add(1, "0.5.0", paths);
  const NodeId plain = add(2, "0.6.0", {}), with_paths = add(3, "0.6.0", paths),
               asked = add(4, "0.6.0", paths);
  EXPECT_EQ(ClusterBackupBox({"restic:/mnt/backup", "store", asked}, members), asked);
  members[asked].state = MemberState::kUnreachable;
  EXPECT_EQ(ClusterBackupBox({"restic:/mnt/backup", "store", asked}, members), with_paths);
  EXPECT_EQ(ClusterBackupBox({"restic:s3:backups", "store", asked}, members), plain);
}

}  // namespace
}  // namespace hs::cluster_saver_test
