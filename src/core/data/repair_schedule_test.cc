#include "core/data/repair_schedule.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

class RepairScheduling : public ::testing::Test {
 protected:
  // Looks when it is due. Returns the pause until the next look.
  Duration Look(Duration takes, bool whole) {
    now_ = schedule_.due() + takes;
    schedule_.Looked(now_ - takes, now_, whole);
    return Pause();
  }
  Duration Pause() const { return schedule_.due() - now_; }

  Time now_{1h};
  RepairSchedule schedule_{now_};
};

TEST_F(RepairScheduling, RetriesSlowDownUntilThePlacesChange) {
  EXPECT_EQ(Look(0s, false), 5s);
  EXPECT_EQ(Look(0s, false), 10s);
  schedule_.WantRecount(now_);
  EXPECT_EQ(Look(0s, false), 9s) << "a recount between two retries does not count as one";
  schedule_.PlacesChanged(now_);
  EXPECT_EQ(Look(0s, false), 5s);
  EXPECT_EQ(Look(0s, true), 6h);
}

TEST_F(RepairScheduling, RecountsWaitLongerAfterABurstAndAfterASlowLook) {
  Look(0s, true);
  for (int i = 0; i < 21; ++i) {
    schedule_.WantRecount(now_);
    EXPECT_EQ(Pause(), i < 20 ? 1s : 60s) << i;
    Look(0s, true);
  }
  Look(2s, true);
  schedule_.WantRecount(now_);
  EXPECT_EQ(Pause(), 100s);
  Look(1h, true);
  schedule_.WantRecount(now_);
  EXPECT_EQ(Pause(), 20min);
}

TEST_F(RepairScheduling, ADrainedBoxLooksAgainWithinSeconds) {
  Look(1ms, true);
  schedule_.StillDraining();
  EXPECT_EQ(Pause(), 5s);
  Look(3s, true);
  schedule_.StillDraining();
  EXPECT_EQ(Pause(), 12s);
}

}  // namespace
}  // namespace hs
