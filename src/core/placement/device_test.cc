// A service that asks for a device: it goes where that is, and follows it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/placement/test_world.h"

namespace hs {
namespace {

using ::testing::HasSubstr;

void Has(World& w, int n, const std::string& label, const std::string& devices) {
  w.members[Box(n)].meta.Edit().labels[label] = devices;
}

// As core/intent/affinity_groups.h has it.
void Ask(World& w, const std::string& device, const std::string& group = "") {
  w.Want(w.Spec("web", "1"), 1);
  w.services.back().spec.constraints.push_back({"node.device", device, true});
  w.services.back().group.name = group;
}

int HomeOf(const World& w, const std::string& service = "web") {
  return w.On(1, service) == 1 ? 1 : w.On(2, service) == 1 ? 2 : 3;
}

TEST(DeviceTest, AGpuIsNeededWhereverItRuns) {
  World w(3);
  Ask(w, "nvidia.com/gpu=all");
  w.Plan();
  ASSERT_EQ(w.draft.shortages.size(), 1u);
  EXPECT_EQ(w.draft.shortages[0].reason, "no box has a GPU (nvidia.com/gpu=all) for it");
  EXPECT_EQ(w.draft.shortages[0].of, ShortOf::kFitting);
  Has(w, 2, "nvidia.com/gpu", "0,all");
  w.Settle();
  EXPECT_EQ(w.On(2), 1);
}

TEST(DeviceTest, APathMakesABoxTheBetterPlace) {
  World unknown(3);
  Ask(unknown, "/dev/ttyUSB0");
  unknown.Settle();
  EXPECT_EQ(unknown.Healthy("web"), 1) << "no box has said that it has it, and any may";
  for (int n = 1; n <= 3; ++n) {
    World w(3);
    Has(w, n, "devices", "ttyUSB0");
    Ask(w, "/dev/ttyUSB0");
    w.Settle();
    EXPECT_EQ(w.On(n), 1);
  }
}

// With an affinity group, such as for a volume: nothing else holds it where it could not start.
TEST(DeviceTest, WhatDoesNotStartWithoutItsDeviceGoesWhereThatIs) {
  for (const char* group : {"", "/data"}) {
    World w(3);
    Ask(w, "/dev/ttyUSB0", group);
    for (int n = 1; n <= 3; ++n) w.full_boxes.insert(Box(n));
    w.Round();
    w.Round();
    const int first = HomeOf(w);
    ASSERT_EQ(w.On(first), 1) << "where no box has it, it waits where it is";
    const int other = first % 3 + 1;
    w.full_boxes.erase(Box(other));
    Has(w, other, "devices", "ttyUSB0");
    w.Settle();
    EXPECT_EQ(w.On(other), 1) << group;
    EXPECT_EQ(w.On(first), 0) << group;
  }
}

TEST(DeviceTest, AServiceOfEachBoxLeavesOutThoseWithoutItsDevice) {
  World w(3);
  ServiceSpec spec = w.Spec("web", "1");
  spec.global = true;
  w.Want(spec, 3);
  w.services.back().spec.constraints.push_back({"node.device", "/dev/ttyUSB0", true});
  for (const int n : {1, 3}) w.full_boxes.insert(Box(n));
  w.Round();
  w.Round();
  EXPECT_EQ(w.On(1) + w.On(2) + w.On(3), 3) << "no box has said that it has it, and any may";
  Has(w, 2, "devices", "ttyUSB0");
  w.services.back().replicas = 1;
  w.Settle();
  EXPECT_EQ(w.On(2), 1);
  EXPECT_EQ(w.On(1) + w.On(3), 0);
  w.SetState(2, MemberState::kDead);
  w.services.back().replicas = 0;
  w.Settle();
  EXPECT_EQ(w.On(1) + w.On(3), 0) << "the device is with a box that may come back";
}

TEST(DeviceTest, ItStaysWithWhatMustBeBesideItAndRuns) {
  World w(3);
  w.Want(w.Spec("db", "1"), 1);
  w.services.back().group.name = "/data";
  w.Settle();
  const int home = HomeOf(w, "db");
  w.full_boxes.insert(Box(home));
  Has(w, home % 3 + 1, "devices", "ttyUSB0");
  Ask(w, "/dev/ttyUSB0", "/data");
  w.Settle();
  EXPECT_EQ(w.On(home), 1);
}

TEST(DeviceTest, AHealthyOneIsNotMovedAwayFromItsDevice) {
  World w(3);
  Has(w, 1, "devices", "dri");
  Ask(w, "/dev/dri");
  w.Settle();
  ASSERT_EQ(w.On(1), 1);
  for (const char* name : {"a", "b", "c", "d", "e", "f"}) w.Want(w.Spec(name, "1"), 1);
  w.members[Box(1)].meta.Edit().roles.strained = true;
  w.Settle(400);
  EXPECT_EQ(w.On(1), 1);
}

}  // namespace
}  // namespace hs
