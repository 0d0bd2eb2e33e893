#include "api/volumes/postgres_upgrade.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using testing::HasSubstr;

ServiceSpec PostgresOn(const std::string& major, const std::string& volume = "shop_data") {
  ServiceSpec spec;
  spec.name = "db";
  spec.environment = {{"PGDATA", "/var/lib/postgresql/data/pgdata"}, {"PG_MAJOR", major}};
  spec.mounts = {{.kind = MountKind::kVolume, .source = "shop_home", .target = "/var/lib/postgresql"},
                 {.kind = MountKind::kVolume, .source = volume, .target = "/var/lib/postgresql/data"}};
  return spec;
}

TEST(PostgresUpgrades, AreAdvisedForAHigherMajorVersionOnTheSameVolume) {
  EXPECT_THAT(PostgresUpgradeAdvice(PostgresOn("9.6"), PostgresOn("17")),
              HasSubstr("homeostat backup restore shop_data"));
  EXPECT_EQ(PostgresUpgradeAdvice(PostgresOn("15"), PostgresOn("15")), "");
  EXPECT_EQ(PostgresUpgradeAdvice(PostgresOn("17"), PostgresOn("15")), "");
  EXPECT_EQ(PostgresUpgradeAdvice(PostgresOn(""), PostgresOn("17")), "");
  EXPECT_EQ(PostgresUpgradeAdvice(PostgresOn("15"), PostgresOn("17", "shop_new")), "");
}

TEST(PostgresUpgrades, AskForDumpsOnlyIfTheVolumeHasNone) {
  ServiceSpec running = PostgresOn("15");
  EXPECT_THAT(PostgresUpgradeAdvice(running, PostgresOn("17")), HasSubstr("dump: postgres"));
  running.copies.push_back({.volume = "shop_data", .by = {"dump"}, .back = {"load"}});
  EXPECT_THAT(PostgresUpgradeAdvice(running, PostgresOn("17")), testing::Not(HasSubstr("x-copies")));
}

}  // namespace
}  // namespace hs
