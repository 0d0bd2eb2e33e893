#include "core/door/door_errors.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(DoorErrors, OnlyAnErrorOfTheWholeDoorConcernsOtherServices) {
  const Condition of_web("no port", {ReasonCode::kDoorService, "web"});
  const Condition hangs("no answer", {ReasonCode::kDoorDown});
  EXPECT_FALSE(DoorErrorConcerns(DoorStatusOf({}), "web"));
  EXPECT_TRUE(DoorErrorConcerns(DoorStatusOf({of_web}), "web"));
  EXPECT_FALSE(DoorErrorConcerns(DoorStatusOf({of_web}), "api"));
  EXPECT_TRUE(DoorErrorConcerns(DoorStatusOf({of_web, "disk full"}), "api"));
  EXPECT_FALSE(DoorStatusOf({of_web, "disk full"}).down);
  EXPECT_EQ(DoorStatusOf({hangs, of_web}), (DoorStatus{"no answer; no port", {}, true}));
}

}  // namespace
}  // namespace hs
