#include "runtime/volumes/home_marks.h"

#include <gtest/gtest.h>
#include <stdlib.h>

namespace hs {
namespace {

namespace fs = std::filesystem;

TEST(HomeMarks, AVolumeIsGoneWhenItsFolderWasSeenAndIsNoMore) {
  std::string name = (fs::temp_directory_path() / "hs-homes-XXXXXX").string();
  const fs::path data = mkdtemp(name.data());
  const fs::path volume = data / "volumes" / "shop_data";
  const Stamp first{1000, 0, NodeId{{1}}};
  const Stamp next{2000, 0, NodeId{{1}}};
  MarkHome(data, "shop_data", first);
  EXPECT_FALSE(IsGone(data, "shop_data", first)) << "it was never made";
  fs::create_directories(volume);
  MarkHome(data, "shop_data", first);
  EXPECT_FALSE(IsGone(data, "shop_data", first));
  fs::remove_all(data / "volumes");
  EXPECT_TRUE(IsGone(data, "shop_data", first));
  EXPECT_FALSE(IsGone(data, "shop_data", next)) << "a new volume of that name";
  fs::remove_all(data);
}

}  // namespace
}  // namespace hs
