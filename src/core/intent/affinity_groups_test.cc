#include "core/intent/affinity_groups.h"

#include <gtest/gtest.h>

#include "core/intent/path_notes.h"

namespace hs {
namespace {

DesiredService With(const std::string& name, const std::vector<std::string>& volumes) {
  DesiredService service{.spec = {.name = name}};
  for (const std::string& volume : volumes)
    service.spec.mounts.push_back({.source = volume, .target = "/" + volume});
  return service;
}

TEST(AffinityGroupsTest, WhatSharesAVolumeOrANetworkIsBoundTogetherAndToItsBox) {
  std::vector<DesiredService> services = {With("db", {"data"}),      With("backup", {"data", "dumps"}),
                                          With("upload", {"dumps"}), With("web", {}),
                                          With("side", {}),          With("free", {})};
  services[4].spec.network_mode = "service:web";
  NodeId box;
  box.bytes[0] = 3;
  Documents documents;
  documents["quota/volume.dumps"] = {.key = "quota/volume.dumps", .body = VolumeDoc{"dumps", box}};
  BindServices(documents, services);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(services[i].group, (AffinityGroup{"/data", box, "dumps"})) << services[i].spec.name;
    ASSERT_EQ(services[i].spec.constraints.size(), 1u);
    EXPECT_EQ(services[i].spec.constraints[0], (Constraint{"node.id", box.Hex(), true}));
  }
  EXPECT_EQ(services[3].group.name, "side");
  EXPECT_EQ(services[4].group.name, "side");
  EXPECT_TRUE(services[3].spec.constraints.empty());
  EXPECT_EQ(services[5].group, AffinityGroup{});
}

TEST(AffinityGroupsTest, WhatMountsAVolumeStandsStillWhileItsBoxHoldsIt) {
  NodeId box, other;
  box.bytes[0] = 3;
  other.bytes[0] = 4;
  const auto replicas = [&](NodeId holder) {
    std::vector<DesiredService> services = {With("db", {"data", "log"}), With("web", {})};
    for (DesiredService& service : services) service.replicas = 1, service.fixed = false;
    const Documents documents{
        {VolumeKey("data"), {.key = VolumeKey("data"), .body = VolumeDoc{"data", box}}},
        {VolumeKey(".data"), {.key = VolumeKey(".data"), .body = VolumeDoc{HoldOf("data"), holder}}}};
    BindServices(documents, services);
    EXPECT_EQ(services[0].fixed, holder == box) << "no load starts it meanwhile";
    EXPECT_EQ(services[0].held, holder == box);
    EXPECT_FALSE(services[1].held);
    return std::pair(services[0].replicas, services[1].replicas);
  };
  EXPECT_EQ(replicas(box), std::pair(0U, 1U));
  EXPECT_EQ(replicas(other), std::pair(1U, 1U)) << "the volume has moved since";
}

TEST(AffinityGroupsTest, VolumesOfServicesThatAreBoundMoveTogether) {
  std::vector<DesiredService> services = {With("db", {"data"}), With("backup", {"data", "dumps"}),
                                          With("upload", {"files"})};
  BindServices({}, services);
  EXPECT_EQ(VolumesBeside(services, "data"), (std::vector<std::string>{"data", "dumps"}));
  EXPECT_EQ(VolumesBeside(services, "files"), std::vector<std::string>{"files"});
  EXPECT_EQ(VolumesBeside(services, "alone"), std::vector<std::string>{"alone"});
}

TEST(AffinityGroupsTest, AGlobalServiceHasAVolumeOfItsOwnOnEachBox) {
  std::vector<DesiredService> services = {With("agent", {"state"})};
  services[0].spec.global = true;
  BindServices({}, services);
  EXPECT_EQ(services[0].group, AffinityGroup{});
}

TEST(AffinityGroupsTest, PathsOfABoxAreMountedOnlyWhereThatIsAllowed) {
  std::vector<DesiredService> services = {With("scanner", {})};
  services[0].spec.mounts = {{.kind = MountKind::kHostPath, .source = "/srv", .target = "/srv"}};
  BindServices({}, services);
  ASSERT_EQ(services[0].spec.constraints.size(), 1u);
  EXPECT_EQ(services[0].spec.constraints[0], (Constraint{"node.labels.host-paths", "allowed", true}));
}

TEST(AffinityGroupsTest, APathThatItsOnlyReplicaWroteHoldsAServiceAlsoWhenItsVolumeIsElsewhere) {
  NodeId box, other;
  box.bytes[0] = 3;
  other.bytes[0] = 4;
  const PathRecord record{"db", "/srv/my db", box, true};
  const Documents documents{
      {PathNote(record).Key(), {.key = PathNote(record).Key(), .body = PathNote(record).Body(record)}},
      {VolumeKey("data"), {.key = VolumeKey("data"), .body = VolumeDoc{"data", other}}}};
  for (const std::vector<std::string>& volumes : {std::vector<std::string>{}, {"data"}}) {
    std::vector<DesiredService> services = {With("db", volumes)};
    services[0].spec.mounts.push_back({.kind = MountKind::kHostPath, .source = "/srv", .target = "/srv"});
    BindServices(documents, services);
    EXPECT_EQ(services[0].group.volume, record.path);
    EXPECT_EQ(services[0].spec.constraints.back(), (Constraint{"node.id", box.Hex(), true}));
    EXPECT_EQ(services[0].spec.constraints.size(), 2 + volumes.size());
  }
}

TEST(AffinityGroupsTest, AVolumeOfAFileServerBindsNobodyAndADeviceIsOfTheBox) {
  std::vector<DesiredService> services = {With("web", {}), With("disk", {}), With("program", {})};
  const char* types[] = {"nfs", "ext4", "fuse.sshfs"};
  for (int i = 0; i < 3; ++i) {
    services[i].spec.mounts = {
        {.kind = MountKind::kNetwork, .source = "data", .target = "/data", .type = types[i]}};
  }
  BindServices({}, services);
  for (const DesiredService& service : services) EXPECT_EQ(service.group, AffinityGroup{});
  EXPECT_TRUE(services[0].spec.constraints.empty());
  for (int i : {1, 2}) {
    ASSERT_EQ(services[i].spec.constraints.size(), 1u);
    EXPECT_EQ(services[i].spec.constraints[0], (Constraint{"node.labels.host-paths", "allowed", true}));
  }
}

TEST(AffinityGroupsTest, ANewPasswordOfAVolumeMakesANewVersion) {
  SecretDoc login{.name = "docs.login", .sealed = "x"};
  login.mark.bytes[0] = 7;
  const Documents documents{{SecretKey("docs.login"), {.key = SecretKey("docs.login"), .body = login}}};
  ServiceSpec spec{.name = "web"};
  spec.mounts = {{.kind = MountKind::kNetwork, .source = "docs", .type = "cifs", .secret = "docs.login"}};
  MarkSecrets(documents, spec);
  EXPECT_EQ(spec.mounts[0].content, login.mark);
}

TEST(AffinityGroupsTest, WhatMustBeTogetherStartsWhereTheDevicesOfAllAre) {
  std::vector<DesiredService> services = {With("films", {"media"}), With("loader", {"media", "own"})};
  services[0].spec.container.emplace().devices = {{"/dev/dri", "/dev/dri", ""},
                                                  {"nvidia.com/gpu=all", "", ""}};
  std::vector<DesiredService> settled = services;
  const std::vector<Constraint> both{{"node.device", "/dev/dri", true},
                                     {"node.device", "nvidia.com/gpu=all", true}};
  BindServices({}, services);
  EXPECT_EQ(services[0].spec.constraints, both);
  EXPECT_EQ(services[1].spec.constraints, both);
  NodeId box;
  box.bytes[0] = 3;
  BindServices({{VolumeKey("media"), {.key = VolumeKey("media"), .body = VolumeDoc{"media", box}}}}, settled);
  EXPECT_EQ(settled[0].spec.constraints.size(), 3u);
  EXPECT_EQ(settled[1].spec.constraints.size(), 1u) << "its volume is there, and it runs without a GPU";
}

TEST(AffinityGroupsTest, ServicesThatShareAVolumeChooseAnArchitectureThatAllOfThemRunOn) {
  std::vector<DesiredService> services = {With("db", {"data"}), With("backup", {"data"})};
  services[0].spec.container.emplace().layers = {{"amd64", {}}, {"arm64", {}}};
  services[1].spec.container.emplace().layers = {{"arm64", {}}};
  BindServices({}, services);
  EXPECT_EQ(services[0].spec.constraints,
            (std::vector<Constraint>{{"node.labels.homeostat.arch", "arm64", true}}));
  EXPECT_TRUE(services[1].spec.constraints.empty()) << "its image says it";
}

}  // namespace
}  // namespace hs
