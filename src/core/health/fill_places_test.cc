#include "core/health/fill_places.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(FillPlaces, OnlyAMountThatWritesToADiskHasOne) {
  Mount mount;
  mount.source = "/srv";
  mount.kind = MountKind::kHostPath;
  EXPECT_EQ(FillPlaceOf(mount), "the path /srv");
  mount.source = "/srv/a\tb";
  EXPECT_EQ(FillPlaceOf(mount), "");
  mount.source = "media";
  mount.kind = MountKind::kNetwork;
  EXPECT_EQ(FillPlaceOf(mount), "the volume media");
  mount.read_only = true;
  EXPECT_EQ(FillPlaceOf(mount), "");
}

TEST(FillPlaces, AFollowerCountsItsOwnReservationAndTheWritersUse) {
  NodeId follower, writer;
  follower.bytes[0] = 1;
  writer.bytes[0] = 2;
  std::vector<MirrorOrder> orders(1);
  orders[0].volumes = {"data"};
  orders[0].boxes = {writer, follower};
  std::vector<MirrorStatus> own(1), written(1);
  own[0].size_bytes = 1000;
  written[0].size_bytes = 2000;
  written[0].used_bytes = 300;
  EXPECT_TRUE(MirrorSpacesOn(follower, orders, {{follower, own}}).empty());

  const auto spaces = MirrorSpacesOn(follower, orders, {{follower, own}, {writer, written}});
  DiskRoom disk;
  disk.free.bytes = 50;
  EXPECT_EQ(RoomOfMirror(disk, spaces.at("the mirrored volume data")).free.bytes, 750U);
  EXPECT_EQ(RoomOfMirror(disk, {.size_bytes = 100, .used_bytes = 300}).free.bytes, 50U);
}

}  // namespace
}  // namespace hs
