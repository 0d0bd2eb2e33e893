#include "runtime/os/files.h"

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

namespace hs {
namespace {

class Files : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }
  static struct stat StatOf(const std::string& path) {
    struct stat about {};
    EXPECT_EQ(::stat(path.c_str(), &about), 0) << path;
    return about;
  }
  std::string folder_ = testing::TempDir() + "files-XXXXXX";
};

TEST_F(Files, AReadIsWholeOrSaysWhyNot) {
  const std::string path = folder_ + "/a", bytes(40'000, '\0');
  const auto cause = [](const Result<std::string>& read) { return read ? 0 : errno; };
  EXPECT_EQ(cause(ReadFile(path)), ENOENT);
  EXPECT_EQ(cause(ReadFile(folder_)), EISDIR);
  ASSERT_TRUE(ReplaceFile(path, bytes, 0600, Synced::kYes));
  EXPECT_EQ(ReadFile(path, bytes.size()).value_or(""), bytes);
  EXPECT_EQ(cause(ReadFile(path, bytes.size() - 1)), EFBIG);
}

TEST_F(Files, AFailedReplacementKeepsTheOldFileAndLeavesNoDraft) {
  const std::string path = folder_ + "/a";
  ASSERT_TRUE(ReplaceFile(path, "old"));
  EXPECT_EQ(StatOf(path).st_mode & 0777, 0600);
  ASSERT_EQ(::symlink("/dev/full", (path + ".new").c_str()), 0);
  const auto replaced = ReplaceFile(path, "new");
  EXPECT_EQ(errno, ENOSPC);
  ASSERT_FALSE(replaced);
  EXPECT_EQ(ReadFile(path).value_or(""), "old");
  EXPECT_THAT(PathsIn(folder_), testing::ElementsAre(path));
}

TEST_F(Files, AnUpdateWritesOnlyWhatDiffers) {
  const std::string path = folder_ + "/a";
  ASSERT_TRUE(UpdateFile(path, ""));
  const ino_t first = StatOf(path).st_ino;
  ASSERT_TRUE(UpdateFile(path, ""));
  EXPECT_EQ(StatOf(path).st_ino, first);
  ASSERT_TRUE(UpdateFile(path, "ab") && UpdateFile(path, "a"));
  EXPECT_EQ(ReadFile(path).value_or(""), "a");
}

}  // namespace
}  // namespace hs
