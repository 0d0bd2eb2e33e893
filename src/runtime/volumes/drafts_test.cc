#include "runtime/volumes/drafts.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <string>

namespace hs {
namespace {

class DraftsTest : public ::testing::Test {
 protected:
  ~DraftsTest() override {
    for (const auto& folder : folders_) std::filesystem::remove_all(folder);
  }

  std::filesystem::path FolderIn(const std::string& parent) {
    std::string name = parent + "/hs-drafts-XXXXXX";
    return folders_.emplace_back(mkdtemp(name.data()));
  }
  static void Fill(const std::filesystem::path& folder, const std::string& word) {
    std::filesystem::create_directories(folder);
    std::ofstream(folder / "rows") << word;
  }
  static std::string WordIn(const std::filesystem::path& folder) {
    std::string word;
    std::ifstream(folder / "rows") >> word;
    return word;
  }

 private:
  std::vector<std::filesystem::path> folders_;
};

TEST_F(DraftsTest, TheFormerContentIsKeptAlsoOnAnotherFileSystem) {
  for (const char* disk : {"/var/tmp", "/dev/shm"}) {
    const std::filesystem::path beside = FolderIn(disk), own = FolderIn("/var/tmp");
    Fill(beside / "draft", "new");
    Fill(beside / "data", "old");
    ASSERT_TRUE(ExchangeAndKeep(beside / "draft", beside / "data", own / "kept", own / "spare")) << disk;
    EXPECT_EQ(WordIn(beside / "data"), "new");
    EXPECT_EQ(WordIn(own / "kept"), "old");
    EXPECT_FALSE(std::filesystem::exists(own / "spare"));
  }
}

TEST_F(DraftsTest, TheFormerContentIsKeptOnABoxThatNeverHadAPlainVolume) {
  const std::filesystem::path mirror = FolderIn("/dev/shm"), volumes = FolderIn("/var/tmp") / "volumes";
  Fill(mirror / "draft", "new");
  Fill(mirror / "data", "old");
  ASSERT_TRUE(ExchangeAndKeep(mirror / "draft", mirror / "data", volumes / "kept", volumes / "spare"));
  EXPECT_EQ(WordIn(mirror / "data"), "new");
  EXPECT_EQ(WordIn(volumes / "kept"), "old");
}

TEST_F(DraftsTest, AFolderThatCannotBeReadIsNotEmpty) {
  const std::filesystem::path folder = FolderIn("/var/tmp");
  EXPECT_FALSE(HasContent(folder));
  EXPECT_FALSE(HasContent(folder / "absent"));
  std::filesystem::create_symlink("loop", folder / "loop");
  EXPECT_TRUE(HasContent(folder / "loop"));
}

TEST_F(DraftsTest, NothingIsExchangedIfTheFormerContentCannotBeKept) {
  const std::filesystem::path folder = FolderIn("/var/tmp");
  Fill(folder / "draft", "new");
  Fill(folder / "data", "old");
  std::ofstream(folder / "file") << "no folder";
  EXPECT_FALSE(ExchangeAndKeep(folder / "draft", folder / "data", folder / "file/kept", folder / "spare"));
  EXPECT_EQ(WordIn(folder / "data"), "old");
}

TEST_F(DraftsTest, AMountPointOrALinkIsNotExchanged) {
  const std::filesystem::path folder = FolderIn("/var/tmp");
  std::filesystem::create_directory_symlink("/var/tmp", folder / "link");
  EXPECT_TRUE(CheckExchangeable(folder));
  EXPECT_FALSE(CheckExchangeable(folder / "link"));
  EXPECT_FALSE(CheckExchangeable("/dev/shm"));
}

TEST_F(DraftsTest, OnePathIsExchangedAndKeptAlsoOnAnotherFileSystem) {
  for (const char* disk : {"/var/tmp", "/dev/shm"}) {
    const std::filesystem::path beside = FolderIn(disk), own = FolderIn("/var/tmp");
    for (const char* folder : {"", "a", "a/b", "c"}) {
      Fill(beside / "draft" / folder, "restored");
      Fill(beside / "data" / folder, "present");
    }
    ASSERT_EQ(NarrowDraft(beside / "draft", beside / "data", "a/b").value_or(""), "a/b");
    ASSERT_TRUE(ExchangeAndKeep(beside / "draft", beside / "data", own / "kept", own / "spare", "a/b"))
        << disk;
    EXPECT_EQ(WordIn(beside / "data/a/b"), "restored");
    EXPECT_EQ(WordIn(own / "kept/a/b"), "present");
    for (const char* folder : {"", "a", "c"}) {
      EXPECT_EQ(WordIn(beside / "data" / folder), "present");
      EXPECT_EQ(WordIn(own / "kept" / folder), "");
    }
  }
}

TEST_F(DraftsTest, APathLeadsThroughNoLink) {
  const std::filesystem::path top = FolderIn("/var/tmp");
  Fill(top / "outside", "private");
  Fill(top / "outside/other", "private");
  Fill(top / "plain/a", "plain");
  Fill(top / "linked", "linked");
  std::filesystem::create_directory_symlink(top / "outside", top / "linked/a");
  EXPECT_FALSE(NarrowDraft(top / "plain", top / "linked", "a/rows"));
  EXPECT_FALSE(NarrowDraft(top / "linked", top / "plain", "a/rows"));
  EXPECT_EQ(NarrowDraft(top / "linked", top / "plain", "a").value_or(""), "a") << "the link itself";
  EXPECT_EQ(NarrowDraft(top / "plain", top / "new", "a/rows").value_or(""), "a") << "with its missing folder";
  EXPECT_EQ(WordIn(top / "outside/other"), "private");
}

}  // namespace
}  // namespace hs
