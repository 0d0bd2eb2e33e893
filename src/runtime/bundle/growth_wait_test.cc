#include "runtime/bundle/archive/growth_wait.h"

#include <gtest/gtest.h>

namespace hs::bundle {
namespace {

// Blocks of 1 MiB. It grows by half, 3 s after three quarters are used.
struct GrowingMirror {
  // False: it was full first.
  bool Copy(int blocks, int files) {
    GrowthWait wait([this] { return room; }, [this](Duration pause) { Sleep(pause); });
    for (; blocks > 0 && room.blocks_free > 0; --blocks, --room.blocks_free) wait.BeforeWrite(1 << 20);
    for (; files > 0 && room.inodes_free > 0; --files, --room.inodes_free) wait.BeforeEntry();
    return blocks + files == 0;
  }
  void Sleep(Duration pause) {
    slept += pause;
    if (!grows || slept % 3s != 0s) return;
    room = {room.blocks * 3 / 2, room.blocks_free + room.blocks / 2, room.inodes * 3 / 2,
            room.inodes_free + room.inodes / 2};
  }

  GrowthWait::Room room{64, 64, 4096, 4096};
  bool grows = true;
  Duration slept = 0s;
};

TEST(GrowthWait, ACopyOfManyTimesTheMirrorsSizeEnds) {
  EXPECT_TRUE(GrowingMirror().Copy(1000, 0));
  EXPECT_TRUE(GrowingMirror().Copy(0, 50'000));
}

TEST(GrowthWait, AMirrorThatCannotGrowIsWaitedForOnce) {
  GrowingMirror mirror{.grows = false};
  EXPECT_TRUE(mirror.Copy(40, 100));
  EXPECT_EQ(mirror.slept, 0s);
  EXPECT_TRUE(mirror.Copy(23, 0));
  EXPECT_EQ(mirror.slept, kGrowthWaitMax);
}

}  // namespace
}  // namespace hs::bundle
