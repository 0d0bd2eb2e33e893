#include "sim/data/object_checker.h"

#include <gtest/gtest.h>

namespace hs::sim {
namespace {

// Two boxes drop their copies of an object with three copies, and two copies remain.
class TwoDrops : public testing::Test {
 protected:
  TwoDrops() {
    record_.name = "three/0";
    record_.copies = 3;
    for (std::uint8_t number = 1; number <= 2; ++number) {
      NodeId box;
      box.bytes[0] = number;
      disks_[box][record_.name] = record_;
    }
  }

  ObjectCall Begin(std::size_t places) const {
    DataWorld view;
    view.boxes.resize(places);
    for (WorldBox& box : view.boxes) box.placed = true;
    return {.views = {std::make_shared<const DataWorld>(view)}, .drops = checker_.drops()};
  }

  ObjectRecord record_;
  ObjectDisks disks_;
  ObjectCounts counts_;
  ObjectChecker checker_{disks_, counts_};
};

TEST_F(TwoDrops, ADrainThatOnlyTheOtherBoxKnewExcusesTheMissingCopy) {
  const ObjectCall unaware = Begin(3);
  checker_.OnDropped(Begin(2), record_);
  checker_.OnDropped(unaware, record_);
  EXPECT_TRUE(checker_.violations().empty());
}

TEST_F(TwoDrops, ADropBeforeTheCallExcusesNothing) {
  checker_.OnDropped(Begin(2), record_);
  checker_.OnDropped(Begin(3), record_);
  EXPECT_EQ(checker_.violations().size(), 1u);
}

TEST_F(TwoDrops, BoxesThatBothSeeThreePlacesAreReported) {
  const ObjectCall second = Begin(3);
  checker_.OnDropped(Begin(3), record_);
  checker_.OnDropped(second, record_);
  EXPECT_EQ(checker_.violations().size(), 2u);
}

}  // namespace
}  // namespace hs::sim
