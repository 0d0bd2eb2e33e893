#include "base/backoff.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(Backoff, DoublesUpToItsLimitAndStartsAgainAfterAReset) {
  Backoff backoff(1s, 5s);
  for (const Duration expected : {1s, 2s, 4s, 5s, 5s}) EXPECT_EQ(backoff.Next(), expected);
  backoff.Reset();
  EXPECT_EQ(backoff.Next(), 1s);
}

TEST(Backoff, NoCountOfFailuresPassesTheLimit) {
  EXPECT_EQ(BackoffDelay(1s, Duration::max(), 1'000'000), Duration::max());
  EXPECT_EQ(BackoffDelay(9s, 5s, 0), 5s);
  EXPECT_EQ(BackoffDelay(1s, 5s, -1), 1s);
}

}  // namespace
}  // namespace hs
