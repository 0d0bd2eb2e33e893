#include "core/alerting/alert_tracker.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

const Alert kWeb{"service/web", "web: 0 of 3 replicas are healthy", "the image does not exist", "fix the tag",
                 5'000};

// A table that is looked at once a second, and a reader who takes each message.
struct Night {
  static constexpr Time kAwake = Time{} + 1000s;
  AlertTracker table{kAwake};
  std::vector<ToldAlert> told;
  std::vector<std::string> heard;
  Time now = kAwake;

  void Pass(Duration span, const std::vector<Alert>& alerts, bool delivers = true) {
    for (const Time end = now + span; now < end; now += 1s) {
      for (const AlertMessage& message : table.Step(now, ToMs(now.time_since_epoch()), alerts, told)) {
        const bool begun = message.kind == AlertMessage::Kind::kBegun;
        heard.push_back((begun ? "begun " : "ended ") + message.alert.key);
        if (!delivers) continue;
        if (begun) told.push_back(message.alert);
        if (!begun) std::erase(told, message.alert);
      }
    }
  }
};

TEST(AlertTracker, TellsATroubleOnceAndItsEndOnce) {
  Night night;
  night.Pass(600s, {kWeb});
  EXPECT_EQ(night.heard, std::vector<std::string>{"begun service/web"});
  night.Pass(600s, {});
  EXPECT_EQ(night.heard, (std::vector<std::string>{"begun service/web", "ended service/web"}));
}

TEST(AlertTracker, WhatHealsWithinAMinuteIsNobodysNews) {
  Night night;
  for (int i = 0; i < 20; ++i) {
    night.Pass(59s, {kWeb});
    night.Pass(61s, {});
  }
  EXPECT_TRUE(night.heard.empty());
}

TEST(AlertTracker, WhatEndsSecondsAfterEachStartIsTold) {
  Night night;
  for (int i = 0; i < 20; ++i) {
    night.Pass(30s, {kWeb});
    night.Pass(5s, {});
  }
  EXPECT_EQ(night.heard, std::vector<std::string>{"begun service/web"});
}

TEST(AlertTracker, AShortRecoveryIsNoEnd) {
  Night night;
  night.Pass(100s, {kWeb});
  for (int i = 0; i < 5; ++i) {
    night.Pass(30s, {});
    night.Pass(30s, {kWeb});
  }
  EXPECT_EQ(night.heard.size(), 1u);
}

TEST(AlertTracker, ItSaysTheSameUntilSomebodyHasIt) {
  Night night;
  night.Pass(65s, {kWeb}, false);
  EXPECT_EQ(night.heard.size(), 5u);
  night.Pass(200s, {}, false);
  EXPECT_EQ(night.heard.size(), 5u) << "nobody was told, so nobody hears of its end";
}

TEST(AlertTracker, ANewControllerTellsNothingTwice) {
  Night night;
  night.Pass(100s, {kWeb});
  night.table = AlertTracker(Night::kAwake);
  night.Pass(300s, {kWeb});
  EXPECT_EQ(night.heard.size(), 1u);
  night.table = AlertTracker(Night::kAwake);
  night.Pass(300s, {});
  EXPECT_EQ(night.heard.back(), "ended service/web");
}

TEST(AlertTracker, ANewControllerCountsFromWhenTheTroubleBegan) {
  Night night;
  Alert web = kWeb;
  web.since_ms = ToMs(night.now.time_since_epoch());
  night.Pass(50s, {web});
  night.table = AlertTracker(Night::kAwake);
  night.Pass(9s, {web});
  EXPECT_TRUE(night.heard.empty()) << "59 s are less than its patience";
  night.Pass(2s, {web});
  EXPECT_EQ(night.heard.size(), 1u);
}

TEST(AlertTracker, ANodeThatHasJustStartedGivesAnOldTroubleTimeToHeal) {
  Night night;
  night.table = AlertTracker(night.now - 5s);
  night.Pass(55s, {kWeb});
  EXPECT_TRUE(night.heard.empty()) << "all boxes were off, and start their work again";
  night.Pass(2s, {kWeb});
  EXPECT_EQ(night.heard.size(), 1u);
}

TEST(AlertTracker, EachTroubleHasItsOwnPatience) {
  Alert slow = kWeb;
  slow.patience = 10min;
  Night night;
  night.Pass(9min, {slow});
  EXPECT_TRUE(night.heard.empty());
  night.Pass(2min, {slow});
  EXPECT_EQ(night.heard.size(), 1u);
}

}  // namespace
}  // namespace hs
