#include "core/network/path_watch.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(PathWatch, APathIsBrokenOnceAfterThreeFailuresInARow) {
  using enum PathResult;
  PathWatch watch;
  const BoxPath lookup;
  for (const PathResult result : {kRefused, kRefused, kWorks, kRefused, kNotTried, kRefused})
    EXPECT_FALSE(watch.Record(lookup, result));
  EXPECT_TRUE(watch.Broken().empty());
  EXPECT_TRUE(watch.Record(lookup, kNoAnswer));
  EXPECT_FALSE(watch.Record(lookup, kRefused));
  EXPECT_EQ(watch.Broken().at(lookup), kNoAnswer);
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(watch.Record(lookup, kRefused));
  EXPECT_EQ(watch.Broken().at(lookup), kRefused) << "the cause has changed";
  (void)watch.BeginRound({});
  EXPECT_TRUE(watch.Broken().empty()) << "no container needs it";
}

TEST(PathWatch, RoundsStaySmallAndReachEveryBox) {
  std::set<BoxPath> used{{BoxPath::Kind::kLookup}, {BoxPath::Kind::kCall}};
  for (std::uint8_t number = 1; number <= 100; ++number) {
    NodeId box;
    box.bytes[0] = number;
    used.insert({BoxPath::Kind::kProxy, box});
  }
  for (const bool fails : {false, true}) {
    PathWatch watch;
    std::set<BoxPath> probed;
    for (int round = 0; round < 100; ++round) {
      const std::vector<BoxPath> due = watch.BeginRound(used);
      EXPECT_LE(due.size(), fails ? 4U : 3U);
      probed.insert(due.begin(), due.end());
      for (const BoxPath& path : due) watch.Record(path, fails ? PathResult::kNoAnswer : PathResult::kWorks);
    }
    EXPECT_EQ(probed.size(), fails ? watch.Broken().size() : used.size());
  }
}

}  // namespace
}  // namespace hs
