#include "core/control/whole_work.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(WholeWork, DoubtedKindsShareFewPlacesAndMoreWhereSuchPollsAreProven) {
  WholeWork whole;
  EXPECT_EQ(whole.GrantDoubted(0, 3, 0, 1), 3);
  EXPECT_EQ(whole.GrantDoubted(0, 100, 0, 1), 8);
  EXPECT_EQ(whole.GrantDoubted(0, 100, 0, 2), 4);
  whole.Pass(0, 0, 0, 0.2, /*has_refused=*/true);
  EXPECT_EQ(whole.GrantDoubted(0, 100, 0, 1), 0);
  EXPECT_EQ(whole.GrantDoubted(0, 100, 10, 1), 20);
  whole.Pass(600, 600, 0, 0.2, /*has_refused=*/true);
  EXPECT_LT(whole.GrantDoubted(0, 100, 0, 1), 0.1);
}

}  // namespace
}  // namespace hs
