#include "core/door/wake_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace hs {
namespace {

class WakeQueues : public testing::Test {
 protected:
  WakeQueues() { queue_.Expect({{"to-web", "web"}, {"to-db", "db"}, {"passed-on", ""}}); }

  bool Hold(const char* backend) { return queue_.Hold(now_, backend, ++requests_, 100); }
  void Run(Duration span) {
    const Time end = now_ + span;
    while (queue_.NextDeadline() <= end) {
      const WakeQueue::Outputs outputs = queue_.Step(queue_.NextDeadline());
      released_.insert(released_.end(), outputs.released.begin(), outputs.released.end());
      needed_.insert(needed_.end(), outputs.needed.begin(), outputs.needed.end());
    }
    now_ = end;
  }

  WakeQueue queue_;
  Time now_ = Time{} + 1h;
  std::uint64_t requests_ = 0;
  std::vector<std::uint64_t> released_;
  std::vector<std::string> needed_;
};

TEST_F(WakeQueues, RequestsGoOnAtThePaceOfTheirArrivalOnceTheProxyHasAServer) {
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(Hold("to-web"));
    Run(10ms);
  }
  queue_.Expect({});
  Run(1s);
  EXPECT_THAT(released_, testing::IsEmpty());
  queue_.Reached(now_, {});
  Run(100ms);
  EXPECT_EQ(released_.size(), 13U);
  EXPECT_TRUE(Hold("to-web")) << "a late request must not pass the others";
  Run(500ms);
  EXPECT_EQ(released_.size(), 51U);
  EXPECT_TRUE(std::ranges::is_sorted(released_));
  EXPECT_FALSE(Hold("to-web"));
}

TEST_F(WakeQueues, ARequestWaitsAMinuteAndOneOfAnotherBoxBriefly) {
  Hold("to-web");
  Hold("passed-on");
  Run(59s);
  EXPECT_THAT(released_, testing::ElementsAre(2));
  EXPECT_EQ(needed_, std::vector<std::string>(119, "web"));
  Run(1s);
  EXPECT_THAT(released_, testing::ElementsAre(2, 1));
  EXPECT_EQ(queue_.NextDeadline(), kNever);
}

TEST_F(WakeQueues, ACrowdAtOneServiceKeepsNoOtherAsleep) {
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(Hold("to-web"));
  EXPECT_FALSE(Hold("to-web"));
  EXPECT_TRUE(Hold("to-db"));
  Run(0s);
  EXPECT_THAT(needed_, testing::UnorderedElementsAre("web", "db"));
}

}  // namespace
}  // namespace hs
