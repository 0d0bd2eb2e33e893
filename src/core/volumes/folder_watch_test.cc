#include "core/volumes/folder_watch.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(FolderWatch, MountPointsAreNoChangeAndAllElseIs) {
  Digest seed;
  seed.bytes.fill(1);
  ServiceSpec db{.name = "db"};
  db.container.emplace();
  db.mounts = {{.source = "init", .content = seed, .target = "/init"},
               {.kind = MountKind::kContent, .target = "/init/more/b.sql"},
               {.source = "data", .target = "/data"}};
  EXPECT_FALSE(FolderOf({&db}, "data"));
  const CompareFolder folder = FolderOf({&db}, "init").value();
  const SeedEntry file{.content = "a", .rights = {0, 0, 0644}, .bytes = 1};
  EXPECT_TRUE(IsAsSeeded(folder, "a.sql", &file, file));
  EXPECT_FALSE(IsAsSeeded(folder, "a.sql", &file, {.content = "b", .rights = file.rights, .bytes = 1}));
  EXPECT_FALSE(IsAsSeeded(folder, "a.sql", &file, {.content = "a", .rights = {0, 0, 0600}, .bytes = 1}));
  EXPECT_FALSE(IsAsSeeded(folder, "a.sql", &file, {.content = "a", .rights = {9, 0, 0644}, .bytes = 1}));
  EXPECT_FALSE(IsAsSeeded(folder, "done", nullptr, {}));
  EXPECT_TRUE(IsAsSeeded(folder, "more", nullptr, {.kind = SeedKind::kFolder}));
  EXPECT_TRUE(IsAsSeeded(folder, "more/b.sql", nullptr, {}));
  EXPECT_FALSE(IsAsSeeded(folder, "more/b.sql", nullptr, file));
}

}  // namespace
}  // namespace hs
