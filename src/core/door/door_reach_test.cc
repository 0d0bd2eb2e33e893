#include "core/door/door_reach.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/network/names.h"

namespace hs {
namespace {

DoorService CallerAt(const std::string& name, std::uint8_t host, const std::vector<std::string>& networks) {
  DoorService service;
  service.name = service.short_name = service.stack = name;
  service.any_port = true;
  service.local = {{.name = name, .address = {IpAddress::V4(10, 80, 0, host), 80}}};
  for (const std::string& network : networks) service.networks.push_back({network, {}, network == "back"});
  return service;
}

CallerGroup CallerGroupAt(const DoorTable& table, std::uint8_t host) {
  for (const auto& [key, group] : CallerGroupsOf(table))
    if (group.addresses.contains(IpAddress::V4(10, 80, 0, host))) return group;
  return {};
}

TEST(DoorReach, AContainerReachesTheServicesOfItsNetworks) {
  const DoorTable table{{CallerAt("api", 1, {"back", "front"}), CallerAt("db", 2, {"back"}),
                         CallerAt("search", 3, {"other"}), CallerAt("web", 4, {"front"})}};
  EXPECT_THAT(CallerGroupAt(table, 1).services, testing::ElementsAre("api", "db", "web"));
  EXPECT_THAT(CallerGroupAt(table, 2).services, testing::ElementsAre("api", "db"));
  EXPECT_THAT(CallerGroupAt(table, 3).services, testing::ElementsAre("search"));
  EXPECT_FALSE(CallerGroupAt(table, 1).confined);
  EXPECT_TRUE(CallerGroupAt(table, 2).confined);
}

TEST(DoorReach, ContainersWithTheSameNetworksShareTheirEntries) {
  EXPECT_EQ(CallerGroupsOf({{CallerAt("a", 1, {"front"}), CallerAt("b", 2, {"front"})}}).size(), 1U);
}

TEST(DoorReach, AFixedAddressIsConfinedBeforeItServes) {
  DoorService db = CallerAt("db", 2, {"back"});
  db.local.clear();
  db.identity.address = 0x0a500002;
  const CallerGroup group = CallerGroupAt(ForDoor({{db}}, 8080), 2);
  EXPECT_TRUE(group.confined);
  EXPECT_TRUE(group.services.empty());
}

TEST(DoorReach, ASidecarCountsAsItsHostAndADisputedAddressAsNobody) {
  const DoorTable table{{CallerAt("app", 1, {"front"}), CallerAt("new", 2, {"back"}),
                         CallerAt("old", 2, {"other"}), CallerAt("sidecar", 1, {})}};
  EXPECT_THAT(CallerGroupAt(table, 1).services, testing::ElementsAre("app"));
  EXPECT_TRUE(CallerGroupAt(table, 2).services.empty());
}

}  // namespace
}  // namespace hs
