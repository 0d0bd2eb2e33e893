#include "core/controller/region_share.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

std::vector<Allotment> PartOfWeb(std::uint64_t amount) { return {{"service.web", amount}}; }

// Region 6 holds 2 of a maximum, and has read division 12 of the leader of term 1.
class RegionWithTwo : public testing::Test {
 protected:
  RegionWithTwo() { Tell(2, 12); }
  void Tell(std::uint64_t amount, std::uint64_t division, Term term = 1, RegionId region = 6) {
    share_.Take({region, PartOfWeb(amount)}, {.term = term, .sequence = division}, PartOfWeb(2));
  }
  ShareOfRegion share_;
};

TEST_F(RegionWithTwo, IsRaisedByTheNextDivision) {
  Tell(3, 13);
  EXPECT_EQ(share_.maximums(), PartOfWeb(3));
  Tell(3, 15);
  EXPECT_EQ(share_.maximums(), PartOfWeb(3));
}

TEST_F(RegionWithTwo, IsNotRaisedAfterAGapOrByARepetition) {
  Tell(3, 16);
  EXPECT_EQ(share_.maximums(), PartOfWeb(2));
  Tell(3, 17);
  EXPECT_EQ(share_.maximums(), PartOfWeb(2));
}

TEST_F(RegionWithTwo, IsLoweredAfterAGap) {
  Tell(1, 16);
  EXPECT_EQ(share_.maximums(), PartOfWeb(1));
}

TEST_F(RegionWithTwo, IsNotRaisedByANewLeaderOrAsANewRegion) {
  Tell(3, 13, 2);
  EXPECT_EQ(share_.maximums(), PartOfWeb(2));
  Tell(4, 14, 2, 12);
  EXPECT_EQ(share_.maximums(), PartOfWeb(2));
}

}  // namespace
}  // namespace hs
