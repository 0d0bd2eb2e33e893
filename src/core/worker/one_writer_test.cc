#include "core/worker/one_writer.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(OneWriter, OnlyWritersThatTheFileAsksForRunTogether) {
  ServiceSpec db{.name = "db"};
  db.mounts = {{.source = "data", .target = "/data"}};
  ServiceSpec other = db;
  other.name = "other";
  std::vector<DesiredService> wanted{{.spec = db, .replicas = 1}};
  EXPECT_TRUE(ExcludeEachOther(wanted, db, db));
  EXPECT_TRUE(ExcludeEachOther(wanted, db, other)) << "its former name";
  EXPECT_TRUE(ExcludeEachOther(wanted, other, db));

  wanted[0].replicas = 2;
  EXPECT_FALSE(ExcludeEachOther(wanted, db, db));
  wanted[0].replicas = 1;
  wanted[0].spec.update.order = UpdateOrder::kStartFirst;
  EXPECT_FALSE(ExcludeEachOther(wanted, db, db));
  wanted.push_back({.spec = other, .replicas = 1});
  EXPECT_FALSE(ExcludeEachOther(wanted, db, other)) << "they share the volume";

  wanted.pop_back();
  other.mounts[0].read_only = true;
  EXPECT_FALSE(ExcludeEachOther(wanted, db, other));
}

TEST(OneWriter, OnlyAFileServerJoinsWritersOnTwoBoxes) {
  ServiceSpec db{.name = "db"};
  db.mounts = {{.kind = MountKind::kHostPath, .source = "/srv/db", .target = "/data"}};
  std::vector<DesiredService> wanted{{.spec = db, .replicas = 1}};
  EXPECT_FALSE(ExcludeEachOtherAcrossBoxes(wanted, db, db));
  db.mounts = {{.kind = MountKind::kNetwork, .source = "shop_data", .target = "/data", .type = "nfs"}};
  wanted[0].spec = db;
  EXPECT_TRUE(ExcludeEachOtherAcrossBoxes(wanted, db, db));
  wanted[0].replicas = 2;
  EXPECT_FALSE(ExcludeEachOtherAcrossBoxes(wanted, db, db)) << "two are wanted";
  wanted[0].replicas = 1;
  wanted[0].spec.global = true;
  EXPECT_FALSE(ExcludeEachOtherAcrossBoxes(wanted, db, db)) << "one on each box is wanted";
}

TEST(OneWriter, APathIsHandedOverBeforeItsNextWriterStarts) {
  ServiceSpec db{.name = "db"};
  db.mounts = {{.kind = MountKind::kHostPath, .source = "/srv/db", .target = "/data"}};
  ServiceSpec old = db;
  old.name = "old";
  std::vector<DesiredService> wanted{{.spec = db, .replicas = 1}, {.spec = {.name = "old"}, .replicas = 1}};
  EXPECT_TRUE(ExcludeEachOther(wanted, db, db));
  EXPECT_TRUE(ExcludeEachOther(wanted, db, old)) << "its next version does not write the path";
  wanted[1].spec.depends_on = {{.service = "db"}};
  EXPECT_FALSE(ExcludeEachOther(wanted, db, old)) << "each would wait for the other";
}

TEST(OneWriter, TheWriterOfARemovedServiceMayHaveAnyPathUnderAnotherName) {
  ServiceSpec db{.name = "db"};
  db.mounts = {{.kind = MountKind::kHostPath, .source = "/srv/db", .target = "/data"}};
  ServiceSpec old{.name = "old"};
  old.mounts = {{.kind = MountKind::kHostPath, .source = "/mnt/disk/db", .target = "/data"}};
  std::vector<DesiredService> wanted{{.spec = db, .replicas = 1}};
  EXPECT_TRUE(MayWriteUnderAnotherName(wanted, db, old));
  EXPECT_FALSE(MayWriteUnderAnotherName({}, db, old)) << "the documents have not arrived";
  wanted.push_back({.spec = old, .replicas = 1});
  EXPECT_FALSE(MayWriteUnderAnotherName(wanted, db, old)) << "it does not stop";
  wanted.pop_back();
  old.mounts[0].read_only = true;
  EXPECT_FALSE(MayWriteUnderAnotherName(wanted, db, old));
}

}  // namespace
}  // namespace hs
