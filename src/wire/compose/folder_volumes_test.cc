#include "wire/compose/folder_volumes.h"

#include <gtest/gtest.h>

#include "wire/compose/parse_test.h"

namespace hs::compose {
namespace {

using NamesByPath = std::map<std::string, std::string>;

NamesByPath VolumesChosen(const std::set<std::string>& paths, const KnownVolumes& known,
                          const std::string& read = "") {
  std::map<std::string, bool> written;
  for (const std::string& path : paths) written[path] = false;
  std::set<std::string> mounted = paths;
  mounted.insert(read);
  NamesByPath names;
  const auto chosen = ChooseFolderVolumes("s", written, mounted, known);
  if (!chosen) return {{"refused", chosen.error().message}};
  for (const auto& [path, volume] : *chosen) names[path] = volume.name;
  return names;
}

TEST(FolderVolumesTest, DifferentPathsGetDifferentVolumesAndKeepThem) {
  const std::set<std::string> paths{"my data", "my_data", "../x", "up/x", "a./b", "a/.b", "数据", "日志"};
  const NamesByPath first = VolumesChosen(paths, {});
  std::set<std::string> names;
  for (const auto& each : first) names.insert(each.second);
  EXPECT_EQ(names.size(), paths.size());
  EXPECT_EQ(first.at("my_data"), "s.my_data");
  EXPECT_EQ(VolumesChosen(paths, {names, names}), first);
}

TEST(FolderVolumesTest, ANameWithoutAHashStaysWithItsOnlyWriter) {
  const KnownVolumes known{{"s.______"}, {"s.______"}};
  EXPECT_EQ(VolumesChosen({"日志"}, known, "数据"), (NamesByPath{{"日志", "s.______"}}));
  EXPECT_TRUE(VolumesChosen({"日志", "数据"}, known).contains("refused"));
}

TEST(FolderVolumesTest, AnUnusedVolumeGivesWayOnlyToWhatServicesSee) {
  KnownVolumes known{{"s.data", "s.data.db"}, {"s.data"}, {{"s.data", {"web"}}}};
  EXPECT_TRUE(VolumesChosen({"data/db", "data/web"}, known).contains("data/db"));
  known.parts["s.data"].insert("db");
  EXPECT_FALSE(VolumesChosen({"data/db", "data/web"}, known).contains("data/db"));
}

TEST(FolderVolumesTest, OwnVolumesOfOneNameAreRefused) {
  EXPECT_TRUE(TestProject().Why(ImageService("volumes: [/a.b, /a/b]")).contains("/a.b and /a/b would share"));
}

std::string FolderWithCopies(const std::string& service, const std::string& every,
                             const std::string& more = "") {
  return "  " + service + ": {image: x, volumes: [{type: bind, source: ./media, target: /m, " + more +
         "x-copies: {every: " + every + "}}]}\n";
}

TEST(FolderVolumesTest, OneWriterBacksUpAFolderWithCopies) {
  const TestProject project(TestFiles{{"media/a", ""}});
  const ComposeFile file =
      project.Read({"services:\n" + FolderWithCopies("a", "1h") + FolderWithCopies("b", "1h")});
  EXPECT_EQ(ServiceOf(file, "a").copies, (std::vector<BackupPlan>{{.volume = "shop.media", .every = 1h}}));
  EXPECT_TRUE(ServiceOf(file, "b").copies.empty());
  EXPECT_TRUE(file.warnings.empty());
  EXPECT_TRUE(project.Why("services:\n" + FolderWithCopies("a", "1h") + FolderWithCopies("b", "2h"))
                  .contains("other x-copies"));
}

TEST(FolderVolumesTest, AFolderBelowTheWorkingDirectoryHasCopiesToo) {
  TestProject project(TestFiles{{"media/a", ""}});
  project.options.variables = {{"PWD", "/home/me/shop"}};
  project.options.directory = "/home/me/shop";
  const ComposeFile file = project.Read(
      {ImageService("volumes: [{type: bind, source: '${PWD}/media', target: /m, x-copies: {every: 1h}}]")});
  EXPECT_EQ(ServiceOf(file, "a").copies, (std::vector<BackupPlan>{{.volume = "shop.media", .every = 1h}}));
}

TEST(FolderVolumesTest, CopiesOfAnyOtherMountGiveAWarning) {
  for (const std::string mount : {"type: bind, source: ./media, read_only: true", "type: bind, source: /srv",
                                  "type: volume, source: data", "type: tmpfs"}) {
    const ComposeFile file =
        TestProject(TestFiles{{"media/a", ""}})
            .Read({ImageService("volumes: [{" + mount + ", target: /m, x-copies: {every: 1h}}]") +
                   "volumes: {data: }"});
    EXPECT_TRUE(ServiceOf(file, "a").copies.empty()) << mount;
    EXPECT_TRUE(file.warnings.size() == 1 && file.warnings[0].contains("x-copies")) << mount;
  }
}

TEST(FolderVolumesTest, AKeptVolumeIsNoFolder) {
  TestProject project(TestFiles{{"media/a", ""}});
  project.options.volumes = [](const std::string&) {
    return KnownVolumes{{"shop.media", "shop.media.kept-20270102-030405"}};
  };
  EXPECT_EQ(ServiceOf(project.Read({ImageService("volumes: ['./media:/m']")}), "a").mounts.size(), 1U);
}

}  // namespace
}  // namespace hs::compose
