#include "api/backup/backup_handlers.h"

#include <gtest/gtest.h>

#include <string>

#include "api/call_test.h"
#include "core/backup/backups.h"

namespace hs {
namespace {

TEST(BackupRoutes, OnlyABackupOfThatVolumeIsRestored) {
  const auto restore = [](const std::string& body) {
    return Ask(TestView(), "POST", "/v1/volumes/data/backups/restore", body);
  };
  const auto named = [](const std::string& name) {
    return json::serialize(json::object{{"backup", JsonText(name)}});
  };
  const std::string file(BackupFileName(BackupName("data", 1'700'000'000'000, true)));
  for (const std::string folder : {"backups/data/", "s3://b/p/data/", "/mnt/b/data/"})
    EXPECT_EQ(std::get<BackupCommand>(restore(named(folder + file))).backup, folder + file);
  for (const std::string folder : {"backups/other/", "--addr=x/data/", "/mnt/../data/", "/a\n/data/", ""})
    EXPECT_EQ(StatusOf(restore(named(folder + file))), 400) << folder;
  for (const char* body : {"", "[", "{}", R"({"backup":1})", R"({"backup":"backups/data/x"})"})
    EXPECT_EQ(StatusOf(restore(body)), 400) << body;
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/volumes/--help/backups/test")), 400);
}

TEST(BackupRoutes, AListThatFailedIsNotAnEmptyOne) {
  EXPECT_EQ(BackupsShown("", "no answer").status, 503);
  EXPECT_EQ(BackupsShown("[]", "the store refuses").body,
            R"({"backups":[],"incomplete":"the store refuses"})");
}

}  // namespace
}  // namespace hs
