#include "core/engines/peers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "core/engines/kept_addresses.h"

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
  GiveKeptAddresses(
      wanted, [&](const std::string&) { return keeps; }, services);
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

TEST(Peers, TheSameFileKeepsThePolicyThatTheLastVersionAdded) {
  struct Row {
    const char* why;
    std::function<void(ServiceSpec&, StackSpec&)> change;
    UpdateOrder order;
    Duration monitor;
  };
  const Row rows[] = {
      {"the same file", [](auto&, auto&) {}, UpdateOrder::kStopFirst, 30s},
      {"a first deploy", [](auto&, auto& stack) { stack = {}; }, UpdateOrder::kAutomatic, 0s},
      {"two caches", [](auto&, auto& stack) { stack.services.pop_back(); }, UpdateOrder::kAutomatic, 0s},
      {"more replicas", [](auto& spec, auto&) { spec.replicas = 2; }, UpdateOrder::kAutomatic, 0s},
      {"the file names an order", [](auto& spec, auto&) { spec.update.order = UpdateOrder::kStartFirst; },
       UpdateOrder::kStartFirst, 30s},
      {"it gets a health check", [](auto& spec, auto&) { spec.health.kind = HealthKind::kCommand; },
       UpdateOrder::kStopFirst, 0s},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.why);
    StackSpec deployed;
    for (const char* name : {"a", "b", "c"}) {
      ServiceSpec& member = deployed.services.emplace_back(PeerNamed(std::string("rc-") + name).spec);
      member.short_name = name;
      member.update = {.order = UpdateOrder::kStopFirst, .monitor = 30s};
    }
    ServiceSpec spec = PeerNamed("a").spec;
    spec.health.kind = HealthKind::kNone;
    row.change(spec, deployed);
    EXPECT_EQ(KeepUpdatePolicy(spec, deployed).empty(), row.order == UpdateOrder::kAutomatic);
    EXPECT_EQ(spec.update.order, row.order);
    EXPECT_EQ(spec.update.monitor, row.monitor);
  }
}

}  // namespace
}  // namespace hs
