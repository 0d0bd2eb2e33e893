#include "core/mirror/spare_room.h"

#include <gtest/gtest.h>

namespace hs::mirror {
namespace {

TEST(SpareRoom, AMirrorStaysAheadOfItsWritesAndLeavesTheDiskToOthers) {
  struct Row {
    std::uint64_t size, used, limit, recent, mirrors, wanted;  // MiB
    const char* why;
  };
  constexpr Row kRows[] = {
      {0, 0, 6144, 0, 1, 2048, "a new one takes a third"},
      {0, 0, 6144, 0, 4, 1024, "four new ones fit together"},
      {0, 0, 999999, 0, 1, 4096, "a large disk is not taken"},
      {2048, 256, 6144, 0, 1, 2048, "most of the spare room is left"},
      {2048, 1536, 6144, 0, 1, 3072, "a third of what is left"},
      {2048, 1536, 6144, 1536, 1, 3072, "as much as was just written"},
      {4096, 3072, 6144, 3072, 1, 5376, "a fast writer leaves a quarter"},
      {81920, 81920, 999999, 0, 1, 92160, "an eighth of a large mirror"},
      {6016, 6000, 6100, 0, 1, 6080, "the last space is taken whole"},
      {2048, 2000, 1024, 0, 1, 2048, "it never shrinks"},
  };
  for (const Row& row : kRows) {
    const RoomFacts facts{row.size << 20,   row.used << 20, row.limit << 20,
                          row.recent << 20, row.mirrors,    std::uint64_t{4} << 30};
    EXPECT_EQ(WantedSize(facts) >> 20, row.wanted) << row.why;
  }
}

}  // namespace
}  // namespace hs::mirror
