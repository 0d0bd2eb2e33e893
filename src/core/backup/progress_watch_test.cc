#include "core/backup/progress_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <tuple>

namespace hs {
namespace {

TEST(ProgressWatch, OnlyRealWorkIsProgress) {
  const std::tuple<ProgramWork, bool, const char*> rows[] = {
      {{1'000, 10ms}, true, "a waiting program renews its lock"},
      {{20'000, 0s}, false, "a link of 16 kbit/s"},
      {{0, 1s}, false, "a scan of unchanged files"},
  };
  for (const auto& [per_step, stalls, why] : rows) {
    ProgressWatch watch(Time{}, 3min);
    bool stalled = false;
    for (unsigned step = 1; step <= 1000 && !stalled; ++step)
      stalled =
          watch.HasStalled(Time{step * 10s}, ProgramWork{step * per_step.io_bytes, step * per_step.cpu});
    EXPECT_EQ(stalled, stalls) << why;
  }
}

TEST(ProgressWatch, AProgramThatCannotBeMeasuredHasADay) {
  ProgressWatch watch(Time{}, 3min);
  EXPECT_FALSE(watch.HasStalled(Time{23h}, std::nullopt));
  EXPECT_TRUE(watch.HasStalled(Time{24h}, std::nullopt));
}

}  // namespace
}  // namespace hs
