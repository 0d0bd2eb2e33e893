#include "runtime/mirror/used_ranges.h"

#include <gtest/gtest.h>
#include <sys/mman.h>

#include <string>
#include <utility>
#include <vector>

namespace hs::mirror {
namespace {

TEST(UsedRanges, OnlyPiecesThatWereWrittenAreCompared) {
  const Fd file(::memfd_create("copy", MFD_CLOEXEC));
  ASSERT_EQ(::ftruncate(file.get(), off_t{1000} << 20), 0);
  for (const off_t mib : {0, 100, 600, 999}) ASSERT_EQ(::pwrite(file.get(), "x", 1, mib << 20), 1);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> found;
  for (std::uint64_t from = 0;;) {
    const auto range = NextWrittenRange("/proc/self/fd/" + std::to_string(file.get()), from, 112 << 20);
    ASSERT_TRUE(range);
    if (!*range) break;
    from = (*range)->end;
    found.emplace_back((*range)->begin >> 20, from >> 20);
  }
  EXPECT_EQ(found, (decltype(found){{0, 112}, {112, 128}, {576, 640}, {960, 1000}}));
}

}  // namespace
}  // namespace hs::mirror
