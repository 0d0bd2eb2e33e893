#include "core/door/door_memory.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(DoorMemory, ADoorIsShortOnlyIfItsOwnUseTakesTheReserve) {
  const struct {
    const char* why;
    std::uint64_t total_mb, free_mb, resident_mb, used_mb;
    bool is_short;
  } rows[] = {
      {"it may use most of a box that has the memory", 1024, 200, 700, 700, false},
      {"the reserve is taken", 1024, 100, 700, 700, true},
      {"a replica has taken the memory", 1024, 20, 60, 60, false},
      {"buffers that were never touched hold no memory", 1024, 20, 60, 600, false},
      {"the storm is over, and its memory is used again", 1024, 100, 700, 300, false},
      {"a large box keeps 1 GB", 65536, 2000, 3000, 3000, false},
      {"a large box has less than that", 65536, 900, 3000, 3000, true},
  };
  for (const auto& row : rows) {
    EXPECT_EQ(IsDoorShortOfMemory(
                  {row.total_mb << 20, row.free_mb << 20, row.resident_mb << 20, row.used_mb << 20}),
              row.is_short)
        << row.why;
  }
}

}  // namespace
}  // namespace hs
