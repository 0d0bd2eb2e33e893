#include "core/volumes/late_mounts.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(LateMounts, AFolderWaitsOnlyForADiskThatIsMissing) {
  const struct {
    const char* why;
    FolderMounts folder;
    const char* awaited;
  } rows[] = {
      {"a new folder on the root disk", {"/srv/db", true, {"/"}, {"/"}, ""}, ""},
      {"the root is no mount point, as in a chroot", {"/srv/db", true, {}, {"/"}, "/"}, ""},
      {"fstab has its disk", {"/srv/db", true, {"/"}, {"/", "/srv"}, ""}, "/srv"},
      {"it is the mount point", {"/srv/db", true, {"/", "/srv"}, {"/srv", "/srv/db"}, ""}, "/srv/db"},
      {"a similar name", {"/srv/db", true, {"/"}, {"/srv/d", "/srv/db/old"}, ""}, ""},
      {"a unit or a script mounts its disk", {"/srv/db", true, {"/"}, {}, "/srv"}, "/srv"},
      {"a link leads to the missing disk", {"/link", true, {"/"}, {"/mnt"}, "/mnt"}, "/mnt"},
      {"a person has emptied it", {"/srv/db", true, {"/", "/srv"}, {"/srv"}, "/srv"}, ""},
      {"its data was moved to the root disk", {"/srv/db", false, {"/"}, {}, "/srv"}, ""},
      {"it has always been below an unused line", {"/srv/db", false, {"/"}, {"/srv"}, "/"}, ""},
      {"old files lie below the mount point", {"/srv/db", false, {"/"}, {"/srv"}, "/srv"}, "/srv"},
      {"a disk inside it is late", {"/srv", false, {"/"}, {"/srv/sub"}, "/", {"/srv/sub"}}, "/srv/sub"},
      {"that disk has left fstab", {"/srv", false, {"/"}, {}, "/", {"/srv/sub"}}, ""},
      {"it has a disk of its own", {"/srv/db", true, {"/", "/srv/db"}, {"/srv"}, ""}, ""},
  };
  for (const auto& row : rows) EXPECT_EQ(AwaitedMountPoint(row.folder).value_or(""), row.awaited) << row.why;
}

}  // namespace
}  // namespace hs
