#include "core/backup/unused_backups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/backup/backup_provenance.h"

namespace hs {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;

class UnusedBackups : public testing::Test {
 protected:
  static Backup At(const std::string& volume, int hour, bool dump = false,
                   const char* cluster = "0123456789ab") {
    const WallMs at_ms = kDeployedMs + WallMs{hour} * 3'600'000;
    return {"/mnt/" + BackupName(volume, at_ms, dump), 1000, at_ms, 0, ProvenanceText({cluster})};
  }
  std::vector<std::string> Warnings(const std::vector<Backup>& listed) const {
    return UnusedBackupWarnings(volume_, listed, kDeployedMs + 1000);
  }

  static constexpr WallMs kDeployedMs = 1'800'000'000'000;
  static constexpr const char* kOwn = "cccccccccccc";
  NewVolume volume_{
      "clone", {.volume = "clone_data", .every = 1h, .outside = "/mnt/backups"}, kOwn, kDeployedMs};
};

TEST_F(UnusedBackups, TheNewestOfEachNamesakeIsNamedWithItsCommand) {
  const Backup shop = At("shop_data", -1), blog = At("blog_data", -5);
  EXPECT_THAT(Warnings({blog, At("shop_data", -2), shop, At("shop_logs", -1), At("shop.data", -1),
                        At("clone_data", 0, false, kOwn)}),
              ElementsAre(EndsWith("homeostat backup restore clone_data " + shop.name), EndsWith(blog.name)));
}

TEST_F(UnusedBackups, AVolumeThatIsRestoredFromItsOwnBackupGetsNoWarning) {
  EXPECT_THAT(Warnings({At("shop_data", -1), At("clone_data", -9)}), IsEmpty());
  EXPECT_THAT(Warnings({At("shop_data", -1), At("clone_data", -9, false, kOwn)}), IsEmpty());
}

TEST_F(UnusedBackups, AnotherStackOfThisClusterOrAnOwnNameIsNoMistake) {
  volume_.in_use = {"shop_data"};
  EXPECT_THAT(Warnings({At("shop_data", -1)}), IsEmpty());
  volume_.plan.volume = "mine_data";
  EXPECT_THAT(Warnings({At("blog_data", -1)}), IsEmpty());
}

TEST_F(UnusedBackups, DumpsNeedACommandToLoadThem) {
  const Backup dump = At("clone_data", -1, true);
  EXPECT_THAT(Warnings({dump}), ElementsAre(AllOf(HasSubstr("`back`"), EndsWith(dump.name))));
  volume_.plan.back = {"load"};
  EXPECT_THAT(Warnings({dump}), IsEmpty());
}

TEST_F(UnusedBackups, TheCommandCanBePastedIntoAShell) {
  Backup backup = At("shop_data", -1);
  backup.name.insert(0, "restic:/my disk");
  EXPECT_THAT(Warnings({backup}), ElementsAre(EndsWith(" '" + backup.name + "'")));
}

}  // namespace
}  // namespace hs
