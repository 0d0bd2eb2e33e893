#include "api/volumes/volume_checks.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(VolumeChecks, AnotherVolumeAtAMountAsksForAConfirmationByItsCode) {
  StackSpec present{.name = "shop", .services = {{.name = "db"}}};
  Mount& mount = present.services[0].mounts.emplace_back();
  mount.kind = MountKind::kVolume;
  mount.source = "shop_data";
  mount.target = "/data";
  StackSpec next = present;
  EXPECT_TRUE(CheckMountsStay(present, next));
  next.services[0].mounts[0].source = "shop_other";
  const auto stay = CheckMountsStay(present, next);
  ASSERT_FALSE(stay);
  EXPECT_EQ(stay.error().code, ReasonCode::kMountsUnconfirmed);
}

}  // namespace
}  // namespace hs
