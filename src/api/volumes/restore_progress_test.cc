#include "api/volumes/restore_progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "api/stacks/progress.h"
#include "api/view_fixture_test.h"
#include "core/backup/restore.h"

namespace hs {
namespace {

// Both replicas of web are reported healthy, as a box of version 0.5 does after a failed load.
class RestoreInDeploy : public testing::Test {
 protected:
  RestoreInDeploy() {
    web_.spec.mounts.push_back({.kind = MountKind::kVolume, .source = "data", .target = "/data"});
    web_.spec.copies.push_back({.volume = "data", .back = {"load"}});
    view_.documents.push_back(
        {VolumeKey("data"), kStamp,
         VolumeDoc{"data", TestNode(1), "backups/data/1.dump", 1, VolumeState::kComing}});
    std::ranges::sort(view_.documents.Edit(), {}, &Document::key);
  }
  void Waits(const std::string& mark) {
    view_.events.push_back(
        TestEvent("volume.waits", "web", "access denied", {ReasonCode::kVolumeBackup, "data", mark}));
  }
  Document& VolumeDocument() {
    return *std::ranges::find(view_.documents.Edit(), VolumeKey("data"), &Document::key);
  }
  Progress Ask() const { return DeployProgress(view_, "shop", kStamp, {.only = {"web"}}); }

  const Stamp kStamp{1'600'000'000'000, 0, TestNode(1)};
  NodeView view_ = TestView();
  DesiredService& web_ = view_.services[1];
};

TEST_F(RestoreInDeploy, IsAwaitedWhateverTheReplicasReport) {
  EXPECT_FALSE(Ask().done);
  std::get<VolumeDoc>(VolumeDocument().body).state = VolumeState::kHere;
  EXPECT_TRUE(Ask().done);
}

TEST_F(RestoreInDeploy, FailsTheDeployOnceItNeedsAnOperator) {
  Waits("");
  EXPECT_FALSE(Ask().failed);
  EXPECT_EQ(Ask().down, "web: access denied");
  Waits(StuckRestoreMark(web_.hash, web_.spec.copies[0]));
  EXPECT_TRUE(Ask().failed);
  EXPECT_EQ(Ask().reason, "web: access denied");
}

TEST_F(RestoreInDeploy, AnEarlierFailureDoesNotFailTheDeployThatFixesIt) {
  Waits(StuckRestoreMark(SpecHash{7}, web_.spec.copies[0]));
  EXPECT_FALSE(Ask().failed) << "another version";
  Waits(StuckRestoreMark(web_.hash, {.volume = "data", .back = {"wrong"}}));
  EXPECT_FALSE(Ask().failed) << "another command";
  Waits(StuckRestoreMark(web_.hash, web_.spec.copies[0]));
  EXPECT_TRUE(Ask().failed);
  VolumeDocument().stamp.wall_ms = 1'700'000'000'001;
  EXPECT_FALSE(Ask().failed) << "the restore has begun again";
}

}  // namespace
}  // namespace hs
