#include "core/volumes/kept_volumes.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(KeptVolumes, AreToldFromFoldersWithSimilarNames) {
  EXPECT_TRUE(IsKeptVolume("shop.media.kept-20270102-030405"));
  EXPECT_TRUE(IsKeptVolume("shop_data.kept-20270102-030405-2"));
  for (const char* name : {"shop.media", "shop.kept-files", "shop.kept-2027", "shop.kept-20270102-030405.a"})
    EXPECT_FALSE(IsKeptVolume(name)) << name;
}

TEST(KeptVolumes, LeaveSpaceForTheServices) {
  constexpr std::uint64_t kGib = 1 << 30;
  EXPECT_TRUE(HasRoomToKeep({1000 * kGib, 2 * kGib, 0}));
  EXPECT_FALSE(HasRoomToKeep({1000 * kGib, 2 * kGib - 1, 0}));
  EXPECT_TRUE(HasRoomToKeep({20 * kGib, kGib, 0})) << "5% of a small disk";
  EXPECT_FALSE(HasRoomToKeep({1000 * kGib, 10 * kGib, 9 * kGib})) << "a copy from a mirror";
}

TEST(KeptVolumes, AreNotDeletedForATenthOfTheFreeSpace) {
  EXPECT_TRUE(IsCheapToKeep(100, 1000));
  EXPECT_FALSE(IsCheapToKeep(101, 1000));
}

TEST(PathsToRestore, StayInsideTheVolume) {
  for (const char* text : {"a/b", "/a/b", "./a//b/", "a/./b/."})
    EXPECT_EQ(PathToRestore(text).value_or("refused"), "a/b") << text;
  EXPECT_EQ(PathToRestore("..a/b..").value_or("refused"), "..a/b..");
  for (const char* text : {"", ".", "/", "..", "../a", "a/../b", "a/..", "/../a"})
    EXPECT_FALSE(PathToRestore(text)) << text;
  EXPECT_FALSE(PathToRestore(std::string_view("..\0a", 4)));
}

}  // namespace
}  // namespace hs
