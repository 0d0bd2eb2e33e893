#include "core/network/peers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "core/network/kept_addresses.h"

namespace hs {
namespace {

DesiredService PeerNamed(const std::string& name) {
  DesiredService member;
  member.spec.name = name;
  member.spec.container.emplace().image = "quay.io:443/redis:7";
  member.spec.networks = {{"rc_default", {}, false}};
  member.spec.mounts = {{.kind = MountKind::kVolume, .source = name, .target = "/data"}};
  member.stack = "rc";
  member.replicas = 1;
  return member;
}

// As a door's table has them.
std::vector<DoorService> Connected(std::vector<DesiredService> wanted, bool keeps = true) {
  std::ranges::sort(wanted, {}, [](const DesiredService& one) { return one.spec.name; });
  std::vector<DoorService> services;
  for (const DesiredService& one : wanted) {
    DoorService service;
    service.name = one.spec.name;
    service.networks = one.spec.networks;
    services.push_back(service);
  }
  ConnectPeers(wanted, services);
  GiveKeptAddresses([&](const std::string&) { return keeps; }, services);
  return services;
}

TEST(Peers, WhoIsOneAndWhoKeepsAnAddress) {
  struct Row {
    const char* why;
    std::function<void(DesiredService&)> change;
    bool peers;
    bool keeps;
  };
  const Row rows[] = {
      {"two members", [](DesiredService&) {}, true, true},
      {"another version", [](DesiredService& s) { s.spec.container->image = "quay.io:443/redis:8@sha256:0"; },
       true, true},
      {"no tag", [](DesiredService& s) { s.spec.container->image = "quay.io:443/redis"; }, true, true},
      {"another image", [](DesiredService& s) { s.spec.container->image = "quay.io:443/valkey:7"; }, false,
       false},
      {"another stack", [](DesiredService& s) { s.stack = "other"; }, false, false},
      {"no common network",
       [](DesiredService& s) {
         s.spec.networks = {{"other", {}, false}};
       },
       false, false},
      {"its new version starts beside the old one", [](DesiredService& s) { s.spec.mounts.clear(); }, true,
       false},
      {"several replicas", [](DesiredService& s) { s.replicas = 2; }, true, false},
      {"runs by a schedule", [](DesiredService& s) { s.spec.cron.emplace(); }, true, false},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.why);
    std::vector<DesiredService> wanted = {PeerNamed("redis-1"), PeerNamed("redis-2")};
    row.change(wanted[1]);
    const std::vector<DoorService> services = Connected(wanted);
    EXPECT_EQ(ArePeers(services[0], services[1]), row.peers);
    EXPECT_EQ(!KeptBy(services[0]).IsUnspecified(), row.keeps);
    EXPECT_EQ(!KeptBy(services[1]).IsUnspecified(), row.keeps);
    const std::vector<DoorService> later = Connected(wanted, false);
    EXPECT_EQ(ArePeers(later[0], later[1]), row.peers);
    EXPECT_EQ(IsClusterMember(later[0]) && IsClusterMember(later[1]), row.keeps);
    EXPECT_EQ(KeptNumberOf(later[0]) + KeptNumberOf(later[1]), 0U);
  }
}

TEST(Peers, NoTwoShareAnAddress) {
  constexpr int kMany = 2000;
  std::vector<DesiredService> wanted;
  for (int i = 0; i < kMany; ++i) wanted.push_back(PeerNamed("m" + std::to_string(i)));
  std::set<IpAddress> seen;
  for (const DoorService& service : Connected(wanted)) EXPECT_TRUE(seen.insert(KeptBy(service)).second);
}

TEST(Peers, ThoseWithoutAWayOutHaveAddressesOfTheirOwnRange) {
  std::vector<DesiredService> wanted = {PeerNamed("a"), PeerNamed("b")};
  for (DesiredService& one : wanted) one.spec.networks[0].internal = true;
  EXPECT_TRUE(KeptBy(Connected(wanted)[0]).ToString().starts_with("10.63."));
  wanted[1].spec.networks.push_back({"to_outside", {}, false});
  EXPECT_TRUE(KeptBy(Connected(wanted)[1]).ToString().starts_with("10.62."));
}

void WithoutData(std::vector<ServiceSpec>& all, const std::string& argument) {
  for (ServiceSpec& spec : all) spec.container->image = "an/image";
  all.back().command = {"run", argument};
}

TEST(Peers, MembersWithoutAVolumeStopFirst) {
  struct Row {
    const char* why;
    std::function<void(std::vector<ServiceSpec>&)> change;
    UpdateOrder order;  // of the last one
  };
  const Row rows[] = {
      {"three of an image that keeps data", [](auto&) {}, UpdateOrder::kStopFirst},
      {"two caches", [](auto& all) { all.erase(all.begin()); }, UpdateOrder::kAutomatic},
      {"the file says it", [](auto& all) { all.back().update.order = UpdateOrder::kStartFirst; },
       UpdateOrder::kStartFirst},
      {"requests of users reach it", [](auto& all) { all.back().http.emplace(); }, UpdateOrder::kAutomatic},
      {"an image without data", [](auto& all) { WithoutData(all, "celery worker"); },
       UpdateOrder::kAutomatic},
      {"a URL leads to a member",
       [](auto& all) { WithoutData(all, "--routes=nats://me:secret@sentinel-1:6222,nats://x:6222"); },
       UpdateOrder::kStopFirst},
      {"HTTP leads to a web server", [](auto& all) { WithoutData(all, "--api=http://sentinel-1:8000"); },
       UpdateOrder::kAutomatic},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.why);
    std::vector<ServiceSpec> specs;
    for (const char* name : {"sentinel-1", "sentinel-2", "sentinel-3"}) {
      specs.push_back(PeerNamed(name).spec);
      specs.back().replicas = 1;
      specs.back().mounts.clear();
    }
    row.change(specs);
    std::set<std::string> keeping;
    for (const ServiceSpec& spec : specs)
      if (spec.container->image != "an/image") keeping.insert(spec.name);
    StopMembersFirst(specs, keeping);
    EXPECT_EQ(specs.back().update.order, row.order);
  }
}

TEST(Peers, AMemberWithoutAHealthCheckHasTimeToJoin) {
  std::vector<ServiceSpec> specs;
  for (const char* name : {"checked", "plain", "timed", "empty"}) specs.push_back(PeerNamed(name).spec);
  for (ServiceSpec& spec : specs) spec.replicas = 1;
  specs[0].health.kind = HealthKind::kCommand;
  specs[1].health.kind = specs[2].health.kind = HealthKind::kNone;
  specs[2].update.delay = 1min;
  specs[3].health.kind = HealthKind::kNone;
  specs[3].mounts.clear();
  StopMembersFirst(specs, {"checked", "plain", "timed", "empty"});
  EXPECT_EQ(specs[0].update.monitor, 0s);
  EXPECT_EQ(specs[1].update.monitor, 10s);
  EXPECT_EQ(specs[2].update.monitor, 0s);
  EXPECT_EQ(specs[3].update.monitor, 30s);
}

}  // namespace
}  // namespace hs
