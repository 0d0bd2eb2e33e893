#include "core/door/near_replicas.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(NearReplicas, AGroupIsPreferredOnlyOverReplicasThatAreFartherAway) {
  const DoorServer own{.name = "own"}, draining{.name = "draining", .state = ServerState::kDrain};
  const DoorServer zone{.name = "zone", .tls = true, .weight = 2, .names_port = 1};
  const DoorServer far{.name = "far", .tls = true, .names_port = 1, .other_zone = true};
  const auto sizes = [](const std::vector<DoorServer>& servers) {
    const NearReplicas near = NearAmong(servers);
    return std::to_string(near.box.size()) + " " + std::to_string(near.zone.size());
  };
  EXPECT_EQ(sizes({own, draining, zone, far}), "1 2");
  EXPECT_EQ(sizes({own, zone}), "1 0");
  EXPECT_EQ(sizes({own, own}), "0 0");
  EXPECT_EQ(sizes({draining, far}), "0 0");
}

TEST(NearReplicas, ABusyServiceStaysSoUntilItsOwnReplicaCouldDoAllTheWork) {
  std::vector<DesiredService> services(1);
  services[0].spec.name = "api";
  services[0].spec.networks = {{.name = "default"}};
  services[0].replicas = 3;
  std::set<std::string> busy;
  const auto is_busy = [&](float cores) {
    busy = BusyServices(busy, {{.service = "api", .cpu = cores, .replicas = 1}}, services);
    return busy.contains("api");
  };
  EXPECT_FALSE(is_busy(0.6F));
  EXPECT_TRUE(is_busy(0.9F));
  EXPECT_TRUE(is_busy(0.3F)) << "the same work, shared by three";
  EXPECT_FALSE(is_busy(0.1F));
  services[0].spec.limits.cpu_millicores = 250;
  EXPECT_TRUE(is_busy(0.2F));
}

}  // namespace
}  // namespace hs
