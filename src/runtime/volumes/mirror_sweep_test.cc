#include "runtime/volumes/mirror_sweep.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <set>

#include "runtime/container/volume_folder.h"

namespace hs {
namespace {

class MirrorFolders : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = std::filesystem::temp_directory_path() / "mirror-folders-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    dir_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }
  std::filesystem::path dir_;
};

TEST_F(MirrorFolders, AVolumeFollowsItsLinkAndAFolderThatIsNoMountIsRefused) {
  ASSERT_TRUE(LinkMirroredVolumes(dir_, {{"data", dir_ / "mount"}}));
  EXPECT_EQ(VolumeFolder(dir_, "data"), dir_ / "mount/data");
  EXPECT_EQ(VolumeFolder(dir_, "other"), dir_ / "volumes/other");
  EXPECT_FALSE(CheckMirrorMounted(dir_, "data"));
  std::filesystem::create_directories(dir_ / "mount/data");
  EXPECT_FALSE(CheckMirrorMounted(dir_, "data"));
  ASSERT_TRUE(LinkMirroredVolumes(dir_, {{"data", "/proc"}}));
  EXPECT_TRUE(CheckMirrorMounted(dir_, "data"));
  ASSERT_TRUE(LinkMirroredVolumes(dir_, {}));
  EXPECT_EQ(VolumeFolder(dir_, "data"), dir_ / "volumes/data");
}

TEST_F(MirrorFolders, ASweepErasesRemovedVolumesAndTheDraftsOfOtherAgents) {
  const std::string own = ".copy-kept-" + std::to_string(getpid()) + "-1";
  for (const std::string name : {"kept", "gone", ".copy-kept-0-1", ".removed-1", own.c_str()})
    std::filesystem::create_directories(dir_ / name / "inside");
  SweepMirror(dir_, {"gone"});
  std::set<std::string> left;
  for (const auto& entry : std::filesystem::directory_iterator(dir_)) left.insert(entry.path().filename());
  EXPECT_EQ(left, (std::set<std::string>{"kept", own}));
}

}  // namespace
}  // namespace hs
