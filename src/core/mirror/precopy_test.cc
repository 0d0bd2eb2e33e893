#include "core/mirror/precopy.h"

#include <gtest/gtest.h>

#include <vector>

namespace hs::mirror {
namespace {

TEST(PrecopyPasses, TheyGoOnWhileTheyGetShorter) {
  const struct {
    std::vector<int> seconds;
    const char* why;
  } rows[] = {
      {{1}, "a small volume"},
      {{900, 40, 5, 1}, "little changes"},
      {{900, 60, 55}, "one large file changes all the time"},
      {{10, 30}, "it is written faster than it is copied"},
      {{9000, 4000, 2000, 1000, 500, 200, 100, 50}, "there is an end"},
  };
  for (const auto& row : rows) {
    PrecopyPasses passes;
    Time now{};
    for (const int seconds : row.seconds) {
      EXPECT_FALSE(passes.IsTimeToStop(now)) << row.why;
      passes.Begin(now);
      passes.End(now += seconds * 1s);
    }
    EXPECT_TRUE(passes.IsTimeToStop(now)) << row.why;
    EXPECT_FALSE(passes.IsTimeToStop(now + 1min)) << row.why;
  }
}

}  // namespace
}  // namespace hs::mirror
