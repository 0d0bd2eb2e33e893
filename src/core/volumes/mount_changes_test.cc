#include "core/volumes/mount_changes.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

StackSpec StackMounting(const std::vector<Mount>& mounts) {
  ServiceSpec service;
  service.name = "db";
  service.mounts = mounts;
  return {"shop", {service}};
}

Mount VolumeAt(const char* target, const char* source, const char* file = "") {
  Mount mount;
  mount.source = source;
  mount.file = file;
  mount.target = target;
  return mount;
}

TEST(MountChangesTest, OtherContentAtAStoredPathIsFound) {
  Mount files = VolumeAt("/data", "");
  files.kind = MountKind::kContent;
  Mount seeded = VolumeAt("/data", "a");
  seeded.content.bytes[0] = 1;
  seeded.read_only = true;
  const struct {
    const char* why;
    std::vector<Mount> before, after;
    std::size_t changes;
  } rows[] = {
      {"the same volume", {VolumeAt("/data", "a")}, {seeded}, 0},
      {"another volume", {VolumeAt("/data", "a")}, {VolumeAt("/data", "b")}, 1},
      {"another folder of it", {VolumeAt("/data", "a")}, {VolumeAt("/data", "a", "x")}, 1},
      {"files of the stack", {VolumeAt("/data", "a")}, {files}, 1},
      {"a volume in place of files", {files}, {VolumeAt("/data", "a")}, 0},
      {"a volume over a part",
       {VolumeAt("/data", "a")},
       {VolumeAt("/data", "a"), VolumeAt("/data/x", "b")},
       1},
      {"one level up", {VolumeAt("/pg/data", "a")}, {VolumeAt("/pg", "a")}, 1},
      {"one level up on both sides", {VolumeAt("/pg/data", "a", "data")}, {VolumeAt("/pg", "a")}, 0},
      {"a mount that is taken out", {VolumeAt("/data", "a")}, {}, 0},
      {"the service's own volume goes", {VolumeAt("/data", "shop_db.data")}, {}, 1},
  };
  for (const auto& row : rows)
    EXPECT_EQ(MountChanges(StackMounting(row.before), StackMounting(row.after)).size(), row.changes)
        << row.why;
}

}  // namespace
}  // namespace hs
