#include "app/cli/stacks/deploy_bundles.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <iterator>

#include "app/cli/context.h"
#include "app/cli/stacks/compose_file.h"
#include "runtime/bundle/bundle.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

class DeployBundles : public ::testing::Test {
 protected:
  DeployBundles() {
    std::string pattern = (fs::temp_directory_path() / "deploy-bundles-XXXXXX").string();
    if (::mkdtemp(pattern.data()) != nullptr) home_ = pattern;
    for (const char* name : {"project", "scratch", "store"}) fs::create_directory(home_ / name);
  }
  ~DeployBundles() override { fs::remove_all(home_); }

  void Write(const std::string& name, const std::string& text) const {
    const fs::path path = home_ / "project" / name;
    fs::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }

  ComposeFile Read() const {
    auto file = ReadComposeFile(home_ / "project/compose.yaml");
    EXPECT_TRUE(file) << file.error().message;
    return std::move(*file);
  }

  // The text of a file in the bundle of a mount.
  std::string TextIn(const BundlePacker& packer, const Mount& mount, const std::string& name) const {
    const auto store = BundleStore::Open(home_ / "store");
    const fs::path target = home_ / mount.content.Hex();
    fs::create_directory(target);
    EXPECT_TRUE(store->AddFile(packer.packed().at(mount.content), mount.content));
    EXPECT_TRUE(store->Unpack(mount.content, target));
    std::ifstream in(target / name);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  fs::path home_;
};

TEST_F(DeployBundles, MountedFilesArePackedOnceWithTheNameThatTheMountHas) {
  Write("conf/a.conf", "a");
  Write("page.html", "page");
  Write("compose.yaml", R"(
services:
  web: {image: x, volumes: ["./conf:/conf:ro", "./page.html:/index.html"], configs: [note]}
  two: {image: x, volumes: ["./conf:/other:ro"]}
configs: {note: {content: "some words"}}
)");
  ComposeFile compose = Read();
  BundlePacker packer(home_ / "project", home_ / "scratch");
  packer.PackAll(compose);
  const auto& web = compose.stack.services.at(1).mounts;
  ASSERT_EQ(web.size(), 3u);
  EXPECT_EQ(TextIn(packer, web[0], "a.conf"), "a");
  EXPECT_EQ(TextIn(packer, web[1], web[1].file), "page");
  EXPECT_EQ(TextIn(packer, web[2], web[2].file), "some words");
  EXPECT_EQ(compose.stack.services.at(0).mounts[0].content, web[0].content);
  EXPECT_EQ(packer.packed().size(), 3u);
}

TEST_F(DeployBundles, ANewVolumeStartsWithTheFolderThatItStandsFor) {
  Write("data/seed.txt", "first");
  Write("compose.yaml",
        "services:\n  db: {image: x, volumes: ['./data:/data', 'other:/other']}\nvolumes: {other: }\n");
  ComposeFile compose = Read();
  BundlePacker packer(home_ / "project", home_ / "scratch");
  packer.PackAll(compose);
  const auto& mounts = compose.stack.services.at(0).mounts;
  ASSERT_EQ(mounts.size(), 2u);
  const bool first = mounts[0].target == "/data";
  EXPECT_EQ(TextIn(packer, mounts[first ? 0 : 1], "seed.txt"), "first");
  EXPECT_FALSE(mounts[first ? 1 : 0].content);
}

TEST_F(DeployBundles, AFileThatCannotBePackedIsToldWithItsPlace) {
  Write("compose.yaml", "services:\n  web: {command: x, x-process: {bundle: gone}}\n");
  ComposeFile compose = Read();
  BundlePacker packer(home_ / "project", home_ / "scratch");
  try {
    packer.PackAll(compose);
    FAIL() << "was packed";
  } catch (const CliError& error) {
    EXPECT_NE(std::string(error.what()).find("compose.yaml:2:33: services.web.x-process.bundle"),
              std::string::npos)
        << error.what();
  }
}

}  // namespace
}  // namespace hs
