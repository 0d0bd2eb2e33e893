#include "core/data/cached_copy.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(CachedCopy, StaysOnlyOnAHolderThatKnowsOfNoNewerVersion) {
  NodeId self, other;
  self.bytes[0] = 1;
  other.bytes[0] = 2;
  const ObjectRecord read;
  ObjectRecord newer;
  newer.version = NextVersion(read.version, 1);
  EXPECT_TRUE(KeepsCachedCopy(read, {self}, self, {}));
  EXPECT_TRUE(KeepsCachedCopy(read, {other, self}, self, {{.answered = true}}));
  EXPECT_FALSE(KeepsCachedCopy(read, {other}, self, {{.answered = true}}));
  EXPECT_FALSE(KeepsCachedCopy(read, {other, self}, self, {{.answered = false}}));
  EXPECT_FALSE(KeepsCachedCopy(read, {other, self}, self, {{.answered = true, .record = newer}}));
}

}  // namespace
}  // namespace hs
