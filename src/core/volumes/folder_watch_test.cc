#include "core/volumes/folder_watch.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(FolderWatch, MountPointsAreNoChangeAndAllElseIs) {
  Digest preload;
  preload.bytes.fill(1);
  ServiceSpec db{.name = "db"};
  db.container.emplace();
  db.mounts = {{.source = "init", .content = preload, .target = "/init"},
               {.kind = MountKind::kContent, .target = "/init/more/b.sql"},
               {.source = "data", .target = "/data"}};
  EXPECT_FALSE(FolderOf({&db}, "data"));
  const CompareFolder folder = FolderOf({&db}, "init").value();
  const PreloadEntry file{.content = "a", .rights = {0, 0, 0644}, .bytes = 1};
  EXPECT_TRUE(IsAsPreloaded(folder, "a.sql", &file, file));
  EXPECT_FALSE(IsAsPreloaded(folder, "a.sql", &file, {.content = "b", .rights = file.rights, .bytes = 1}));
  EXPECT_FALSE(IsAsPreloaded(folder, "a.sql", &file, {.content = "a", .rights = {0, 0, 0600}, .bytes = 1}));
  EXPECT_FALSE(IsAsPreloaded(folder, "a.sql", &file, {.content = "a", .rights = {9, 0, 0644}, .bytes = 1}));
  EXPECT_FALSE(IsAsPreloaded(folder, "done", nullptr, {}));
  EXPECT_TRUE(IsAsPreloaded(folder, "more", nullptr, {.kind = PreloadKind::kFolder}));
  EXPECT_TRUE(IsAsPreloaded(folder, "more/b.sql", nullptr, {}));
  EXPECT_FALSE(IsAsPreloaded(folder, "more/b.sql", nullptr, file));
}

}  // namespace
}  // namespace hs
