#include "core/health/disk_use.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

constexpr std::uint64_t kMebi = 1 << 20;

// Of 100 GiB and a million inodes.
DiskRoom RoomWith(std::uint64_t free_mib, std::uint64_t free_inodes) {
  return {{102'400 * kMebi, 1'000'000}, {free_mib * kMebi, free_inodes}};
}

TEST(DiskUse, ADiskIsLowOnBytesOrOnInodes) {
  EXPECT_FALSE(IsDiskLow(RoomWith(2048, 20'000)));
  EXPECT_TRUE(IsDiskLow(RoomWith(2047, 20'000)));
  EXPECT_TRUE(IsDiskLow(RoomWith(2048, 19'999)));
  EXPECT_FALSE(IsDiskLow({{100 * kMebi, 0}, {50 * kMebi, 0}})) << "btrfs counts no inodes";
  EXPECT_FALSE(IsDiskLow({})) << "nothing is known";
}

TEST(DiskUse, OnlyALayerThatMendsAFullDiskGivesWay) {
  struct Row {
    DiskRoom room;
    DiskAmount layer;
    bool gives_way;
    const char* why;
  };
  for (const Row& row : {
           Row{RoomWith(0, 5000), {10'240 * kMebi, 1}, true, "it holds a tenth of the disk"},
           Row{RoomWith(0, 5000), {10'239 * kMebi, 9000}, false, "something else has filled the disk"},
           Row{RoomWith(64, 5000), {90'000 * kMebi, 1}, false, "the disk is low, not full"},
           Row{RoomWith(5000, 0), {0, 100'000}, true, "it frees inodes"},
           Row{RoomWith(5000, 0), {90'000 * kMebi, 10}, false, "bytes are not what is missing"},
           Row{RoomWith(0, 0), {kMebi, 900'000}, false, "XFS has no inodes because it has no blocks"},
           Row{{}, {9000 * kMebi, 9000}, false, "nothing is known"},
       }) {
    EXPECT_EQ(LayerGivesWay(row.room, row.layer), row.gives_way) << row.why;
  }
}

TEST(DiskUse, TheThreeLargestUsersAreNamedAndSmallChangesAreNotTold) {
  const auto measured = [](std::uint64_t a_mib) {
    return std::vector<DiskUser>{{"d", {2048 * kMebi, 1}},
                                 {"a", {a_mib * kMebi, 2}},
                                 {"c", {3072 * kMebi, 900'000}},
                                 {"b", {4096 * kMebi, 3}}};
  };
  DiskUsers users;
  EXPECT_TRUE(users.Measured(RoomWith(10, 50'000), measured(10'240)));
  EXPECT_EQ(users.trouble(), "its disk has little room: 10 GiB in a, 4 GiB in b, 3 GiB in c");
  EXPECT_FALSE(users.Measured(RoomWith(0, 50'000), measured(11'000)));
  EXPECT_TRUE(users.Measured(RoomWith(0, 50'000), measured(12'288)));
  EXPECT_TRUE(users.Measured(RoomWith(9000, 0), measured(12'288)));
  EXPECT_EQ(users.trouble(), "its disk has little room for more files (inodes): 900000 files in c");
}

TEST(LogBudget, IsAShareOfTheDiskAndGivesWayBeforeTheDiskIsLow) {
  constexpr std::uint64_t kUnit = 1 << 20;
  const struct {
    std::uint64_t total, free, used, budget;
    const char* why;
  } table[] = {
      {100'000, 50'000, 0, 1024, "a large disk"},
      {10'000, 5'000, 0, 500, "a twentieth of a small one"},
      {100'000, 1'548, 1000, 500, "what brings the disk back to 2 GiB"},
      {100'000, 2'048, 500, 500, "and then it stays"},
      {100'000, 0, 1000, 64, "the newest stay on a full disk"},
      {0, 0, 0, 1024, "the size is not known"},
  };
  for (const auto& row : table) {
    EXPECT_EQ(LogBudget({{row.total * kUnit, 0}, {row.free * kUnit, 0}}, {row.used * kUnit, 0}),
              (DiskAmount{row.budget * kUnit, 20'000}))
        << row.why;
  }
  EXPECT_EQ(LogBudget({{0, 32'000}, {0, 0}}, {0, 900}).inodes, 100u);
}

}  // namespace
}  // namespace hs
