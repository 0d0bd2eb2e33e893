#include "core/backup/restore.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(Restore, AVolumeBeginsEmptyOnlyWhenItIsNewAndNoPlaceHasABackup) {
  VolumeDoc volume;
  volume.name = "data";
  BackupPlan plan;
  plan.back = {"psql"};
  const std::vector<Backup> none;
  const std::vector<Backup> one{{"s3://bucket/data/1970-01-01T00-00-01Z.dump", 5, 1000}};
  EXPECT_EQ(PlanRestore(volume, plan, none, 2000)->state, VolumeState::kHere);
  EXPECT_FALSE(PlanRestore(volume, plan, BadInput("status 301"), 2000));
  EXPECT_EQ(PlanRestore(volume, plan, one, 2000)->state, VolumeState::kComing);
  EXPECT_EQ(PlanRestore(volume, plan, one, 2000)->copy, "backups/data/1970-01-01T00-00-01Z.dump");

  volume.before.bytes[0] = 1;
  EXPECT_FALSE(PlanRestore(volume, plan, none, 2000));
  plan.back.clear();
  EXPECT_FALSE(PlanRestore(volume, plan, one, 2000));
}

}  // namespace
}  // namespace hs
