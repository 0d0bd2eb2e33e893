#include "core/model/places.h"

#include <gtest/gtest.h>

#include "core/model/in_place.h"

namespace hs {
namespace {

Mount BoxPathAt(const char* path, bool read_only = false) {
  return {.kind = MountKind::kHostPath, .source = path, .target = "/d", .read_only = read_only};
}
Mount DeviceAt(const char* volume, const char* device, const char* folder = "") {
  return {.kind = MountKind::kNetwork, .source = volume, .file = folder, .target = "/d", .device = device};
}
ServiceSpec Mounting(const Mount& mount) { return {.name = "db", .mounts = {mount}}; }

TEST(Places, TwoMountsAreWrittenTwiceWhereTheyShowTheSameBytes) {
  const struct {
    const char* why;
    Mount a, b;
    bool twice;
  } rows[] = {
      {"spellings", BoxPathAt("/srv/db"), BoxPathAt("/srv//x/../db/"), true},
      {"nested", BoxPathAt("/srv"), BoxPathAt("/srv/db"), true},
      {"a longer name", BoxPathAt("/srv/db"), BoxPathAt("/srv/db2"), false},
      {"a reader", BoxPathAt("/srv/db"), BoxPathAt("/srv/db", true), false},
      {"below /tmp", BoxPathAt("/tmp/db"), BoxPathAt("/tmp/db"), true},
      {"a socket", BoxPathAt("/srv/app.sock"), BoxPathAt("/srv/app.sock"), false},
      {"the system", BoxPathAt("/var/run/dbus"), BoxPathAt("/var/run/dbus"), false},
      {"the whole box", BoxPathAt("/"), BoxPathAt("/srv/db"), false},
      {"a folder of a volume", {.source = "v", .file = "a"}, {.source = "v"}, true},
      {"two folders of it", {.source = "v", .file = "a"}, {.source = "v", .file = "b"}, false},
      {"one export, two names", DeviceAt("a", "nas:/x", "y"), DeviceAt("b", "nas:/x/y"), true},
      {"two servers", DeviceAt("a", "nas:/x"), DeviceAt("a", "other:/x"), false},
      {"one share", DeviceAt("a", "//nas/docs"), DeviceAt("b", "\\\\nas\\docs"), true},
      {"one disk", DeviceAt("a", "/dev/sdb1", "x"), BoxPathAt("/dev/sdb1"), true},
      {"memory", {.kind = MountKind::kMemory}, {.kind = MountKind::kMemory}, false},
  };
  for (const auto& row : rows) {
    EXPECT_EQ(WrittenByBoth(Mounting(row.a), Mounting(row.b)).has_value(), row.twice) << row.why;
    EXPECT_EQ(WrittenByBoth(Mounting(row.b), Mounting(row.a)).has_value(), row.twice) << row.why;
  }
}

TEST(Places, OnlyTheSingleWriterOfStoredDataStopsFirst) {
  EXPECT_TRUE(StopsFirst(Mounting(BoxPathAt("/srv/db")), 1));
  EXPECT_FALSE(StopsFirst(Mounting(BoxPathAt("/srv/db")), 2));
  EXPECT_FALSE(StopsFirst(Mounting(BoxPathAt("/srv/db", true)), 1));
  EXPECT_FALSE(StopsFirst(Mounting(BoxPathAt("/lib/modules")), 1));
}

TEST(Places, LabelsTellOfFileServersAndOneOffCommands) {
  const Labels box{{kServedPathsLabel, ServedPathsIn("/dev/sda / ext4 rw 0 0\nnas:/x /mnt/x nfs4 rw 0 0\n")},
                   {kOneOffVolumesLabel, OneOffVolumesText({"a", "b"})}};
  EXPECT_TRUE(IsServed(PlaceOfPathName("/mnt/x/db"), box));
  EXPECT_FALSE(IsServed(PlaceOfPathName("/mnt/xy"), box));
  EXPECT_TRUE(OneOffUses(box, "b"));
  EXPECT_FALSE(OneOffUses(box, "c"));
  EXPECT_TRUE(OneOffUses({{kOneOffVolumesLabel, OneOffVolumesText(std::vector<std::string>(99, "a"))}}, "c"));
}

}  // namespace
}  // namespace hs
