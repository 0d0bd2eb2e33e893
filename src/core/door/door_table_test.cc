#include "core/door/door_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "core/network/names.h"
#include "core/network/peers.h"

namespace hs {
namespace {

NodeId Id(int n) {
  NodeId id;
  id.bytes[0] = static_cast<std::uint8_t>(n);
  return id;
}

struct Cluster {
  MemberTable members;
  std::map<NodeId, NodeReport> reports;
  std::vector<DesiredService> services;
  Cluster() {
    for (int n = 1; n <= 3; ++n) {
      Member member;
      member.id = Id(n);
      member.meta.Edit().address = {IpAddress::V4(127, 0, 0, static_cast<std::uint8_t>(10 + n)), 7700};
      member.meta.Edit().inbound_http = 7701;
      member.meta.Edit().inbound_tcp = 7702;
      members[member.id] = member;
      reports[member.id];
    }
    DesiredService web;
    web.spec.name = "web";
    web.spec.http = HttpRoute{"shop.test", "/"};
    web.spec.ports = {{8080, true}};
    services.push_back(web);
  }
  ReplicaStatus& Run(int n, std::uint64_t id, ReplicaState state = ReplicaState::kRunning,
                     Health health = Health::kHealthy) {
    ReplicaStatus status;
    status.id = ReplicaId{id};
    status.service = "web";
    status.state = state;
    status.health = health;
    status.address = {members[Id(n)].meta->address.ip, static_cast<std::uint16_t>(20000 + id)};
    reports[Id(n)].replicas.push_back(status);
    return reports[Id(n)].replicas.back();
  }
  DoorTable Table() const {
    DoorReports seen;
    for (const auto& [id, report] : reports) seen[id] = &report;
    return BuildDoorTable({Id(1), members, services, seen});
  }
  DoorService Web() const { return Table().services.at(0); }
};

TEST(DoorTable, FollowsEjectionsOfAtMostHalfOfTheReplicas) {
  Cluster c;
  c.Run(1, 1).outlier = {.state = OutlierState::kEjected, .ejections = 2};
  c.Run(2, 2).outlier = {.state = OutlierState::kEjected, .ejections = 1};
  c.Run(3, 3).outlier.state = OutlierState::kOnTrial;
  const auto states = [&c] {
    std::vector<ServerState> all;
    for (const DoorServer& server : c.Web().servers) all.push_back(server.state);
    return all;
  };
  using enum ServerState;
  EXPECT_THAT(states(), testing::ElementsAre(kDrain, kReady, kReady));
  c.Run(3, 4);
  EXPECT_THAT(states(), testing::ElementsAre(kDrain, kDrain, kReady));
  for (const int lost : {2, 3}) c.members[Id(lost)].state = MemberState::kUnreachable;
  EXPECT_EQ(states().front(), kReady) << "it is the last one";
}

TEST(DoorTable, ListsTheAddressOfEachContainerAlsoOfOtherRegions) {
  Cluster c;
  c.services[0].spec.container.emplace();
  c.services[0].spec.networks = {{"shop_default", {}}};
  c.Run(1, 1).address = {IpAddress::V4(10, 77, 16, 1), 0};
  c.Run(2, 2, ReplicaState::kStopping).address = {IpAddress::V4(10, 77, 16, 2), 0};
  c.Run(2, 3, ReplicaState::kPreparing).address = {};
  c.members[Id(2)].state = MemberState::kUnreachable;
  const ServiceAtNode summed{.node = Id(3), .addresses = {{0x0a4d1003, AddressUse::kStarts}}};
  DoorReports seen;
  for (const int n : {1, 2}) seen[Id(n)] = &c.reports[Id(n)];
  const DoorTable table =
      BuildDoorTable({Id(1), c.members, c.services, seen, {{"web", {{c.members.Find(Id(3)), &summed}}}}});
  EXPECT_THAT(table.services.at(0).replicas,
              testing::ElementsAre(DoorReplica{Id(1), {0x0a4d1001}},
                                   DoorReplica{Id(2), {0x0a4d1002, AddressUse::kRests}, false},
                                   DoorReplica{Id(3), summed.addresses[0]}));
}

// Out of the table, nobody could tell when the last request is gone.
TEST(DoorTable, WhatIsNoLongerAskedForGetsNothingNewAndStaysUntilItHasStopped) {
  Cluster c;
  ReplicaStatus& own = c.Run(1, 1);
  c.Run(2, 2);
  c.services.clear();
  const auto web = c.Web();
  EXPECT_EQ(web.name, "web");
  EXPECT_FALSE(web.http);
  EXPECT_TRUE(web.ports.empty());
  ASSERT_EQ(web.local.size(), 1u);
  EXPECT_EQ(web.local[0].state, ServerState::kDrain);
  EXPECT_EQ(web.servers, web.local);
  own.state = ReplicaState::kDraining;
  EXPECT_EQ(c.Web(), web) << "nothing changes as it begins to drain";
  own.state = ReplicaState::kStopping;
  EXPECT_TRUE(c.Table().services.empty());
}

TEST(DoorTable, UnderANewNameAServiceTakesTheRouteOverOnceItServes) {
  Cluster c;
  const auto route = c.services[0].spec.http;
  c.Run(1, 1);
  const ServiceSpec& shop = c.services[0].spec;
  c.services[0].spec.tls.certificate = "shop_pem";
  c.services[0].spec.more_routes = {{"www.shop.test", "/"}};
  c.services[0].spec.container.emplace();
  c.services[0].spec.networks = {{"shop_default", {}, false}};
  c.services[0].spec.name = "shop";
  c.services[0].succeeds = {"web"};
  ReplicaStatus& fresh = c.Run(2, 2, ReplicaState::kStarting, Health::kUnknown);
  fresh.service = "shop";
  const auto before = c.Table();
  ASSERT_EQ(before.services.size(), 2u);
  EXPECT_EQ(before.services[0].http, std::nullopt);
  EXPECT_TRUE(before.services[0].ports.empty());
  EXPECT_EQ(before.services[1].name, "web");
  EXPECT_EQ(before.services[1].http, route);
  EXPECT_EQ(before.services[1].ports.size(), 1u);
  EXPECT_EQ(before.services[1].more_routes, shop.more_routes);
  EXPECT_EQ(before.services[1].tls, shop.tls) << "one certificate for a host";
  EXPECT_EQ(before.services[0].tls, RouteTls{});
  EXPECT_EQ(before.services[1].networks, shop.networks) << "its peers call it by the old name";
  EXPECT_TRUE(before.services[1].any_port);
  EXPECT_EQ(before.services[1].servers.at(0).state, ServerState::kReady);
  fresh.state = ReplicaState::kRunning;
  fresh.health = Health::kHealthy;
  const auto after = c.Table();
  EXPECT_EQ(after.services[0].http, route);
  EXPECT_EQ(after.services[0].more_routes, shop.more_routes);
  EXPECT_EQ(after.services[0].tls, shop.tls);
  EXPECT_EQ(after.services[1].http, std::nullopt);
  EXPECT_EQ(after.services[1].servers.at(0).state, ServerState::kDrain);
}

TEST(DoorTable, OwnReplicasAreReachedDirectlyAndOthersThroughTheirBox) {
  Cluster c;
  c.Run(1, 2);
  c.Run(1, 1);
  c.Run(2, 3);
  c.Run(2, 4);
  const DoorService web = c.Web();
  EXPECT_EQ(web.http, c.services[0].spec.http);
  EXPECT_EQ(web.ports, c.services[0].spec.ports);
  ASSERT_EQ(web.local.size(), 2U);
  EXPECT_EQ(web.local[0].name, "0000000000000001");
  EXPECT_EQ(ReplicaOf(web.local[0].name), ReplicaId{1});
  EXPECT_EQ(ReplicaOf(NodeId{}.Hex()), std::nullopt) << "another box";
  EXPECT_EQ(web.local[0].address.ToString(), "127.0.0.11:20001");
  EXPECT_FALSE(web.local[0].tls);
  ASSERT_EQ(web.servers.size(), 3U);
  EXPECT_EQ(web.servers[2].name, Id(2).Hex());
  EXPECT_EQ(web.servers[2].address.ToString(), "127.0.0.12:7701");
  EXPECT_EQ(web.servers[2].tcp_port, 7702);
  EXPECT_TRUE(web.servers[2].tls);
  EXPECT_EQ(web.servers[2].weight, 2U);
}

TEST(DoorTable, WhichReplicasGetRequests) {
  struct Row {
    const char* why;
    ReplicaState state;
    Health health;
    std::optional<ServerState> offered;
  };
  const Row rows[] = {
      {"healthy", ReplicaState::kRunning, Health::kHealthy, ServerState::kReady},
      {"adopted by a restarted agent, not asked yet", ReplicaState::kRunning, Health::kUnknown,
       ServerState::kReady},
      {"unhealthy while others are well", ReplicaState::kRunning, Health::kUnhealthy, std::nullopt},
      {"never healthy yet", ReplicaState::kStarting, Health::kUnknown, std::nullopt},
      {"no process", ReplicaState::kBackoff, Health::kUnhealthy, std::nullopt},
      {"finishing what it has", ReplicaState::kDraining, Health::kHealthy, ServerState::kDrain},
      {"asked to stop", ReplicaState::kStopping, Health::kHealthy, std::nullopt},
  };
  for (const Row& row : rows) {
    for (const int node : {1, 2}) {
      SCOPED_TRACE(std::string(row.why) + " on " + std::to_string(node));
      Cluster c;
      c.Run(3, 9);
      c.Run(node, 1, row.state, row.health);
      const DoorService web = c.Web();
      const std::string name = node == 1 ? "0000000000000001" : Id(2).Hex();
      const auto it =
          std::find_if(web.servers.begin(), web.servers.end(), [&](const auto& s) { return s.name == name; });
      ASSERT_EQ(it != web.servers.end(), row.offered.has_value());
      if (row.offered) {
        EXPECT_EQ(it->state, *row.offered);
      }
      EXPECT_EQ(web.local.size(), node == 1 && row.offered ? 1U : 0U);
    }
  }
}

TEST(DoorTable, WhichBoxesServeAndWhichAreDown) {
  struct Row {
    MemberState state;
    ServerState offered;
    const char* why;
  };
  const Row rows[] = {
      {MemberState::kAlive, ServerState::kReady, "working"},
      {MemberState::kSuspect, ServerState::kReady, "may refute"},
      {MemberState::kAgentDown, ServerState::kReady,
       "its work may live, and the door tries elsewhere if not"},
      {MemberState::kUnreachable, ServerState::kDown, "what hangs there is cut and asked elsewhere"},
      {MemberState::kDead, ServerState::kDown, "gone"},
      {MemberState::kLeft, ServerState::kDown, "gone"},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(row.why);
    Cluster c;
    c.Run(1, 1);
    c.Run(2, 2);
    c.members[Id(2)].state = row.state;
    ASSERT_EQ(c.Web().servers.size(), 2U);
    EXPECT_EQ(c.Web().servers[1].state, row.offered);
    c.reports.erase(Id(2));
    EXPECT_EQ(c.Web().servers.size(), 1U) << "it goes with its report";
    c.reports[Id(2)];
    c.Run(2, 2);
    c.members.erase(Id(2));
    EXPECT_EQ(c.Web().servers.size(), 1U) << "a member nobody knows";
  }
}

TEST(DoorTable, SilentBoxesAreAskedWhileNobodyElseRunsTheService) {
  Cluster c;
  c.Run(2, 2);
  c.members[Id(2)].state = MemberState::kUnreachable;
  ASSERT_EQ(c.Web().servers.size(), 1U);
  EXPECT_EQ(c.Web().servers[0].state, ServerState::kReady);
  c.Run(3, 3, ReplicaState::kStarting, Health::kUnknown);
  EXPECT_EQ(c.Web().servers[0].state, ServerState::kReady) << "its successor does not serve yet";
  c.reports[Id(3)].replicas[0].state = ReplicaState::kRunning;
  ASSERT_EQ(c.Web().servers.size(), 2U);
  EXPECT_EQ(c.Web().servers[0].state, ServerState::kDown) << "now what hangs can be asked elsewhere";
  EXPECT_EQ(c.Web().servers[1].state, ServerState::kReady);
  c.reports.erase(Id(3));
  c.members[Id(2)].state = MemberState::kDead;
  EXPECT_EQ(c.Web().servers[0].state, ServerState::kDown) << "proven, not only silent";
}

TEST(DoorTable, WhenFewerThanHalfAreHealthyAllThatRunAreUsed) {
  Cluster c;
  c.Run(1, 1, ReplicaState::kRunning, Health::kUnhealthy);
  c.Run(2, 2, ReplicaState::kRunning, Health::kUnhealthy);
  c.Run(2, 3, ReplicaState::kStarting, Health::kUnknown);
  EXPECT_EQ(c.Web().local.size(), 1U);
  ASSERT_EQ(c.Web().servers.size(), 2U);
  EXPECT_EQ(c.Web().servers[1].weight, 1U) << "one that never was healthy is not used even then";
  c.Run(3, 4);
  ASSERT_EQ(c.Web().servers.size(), 3U) << "one of three could not carry it all";
  c.Run(3, 5);
  ASSERT_EQ(c.Web().servers.size(), 1U) << "two of four";
  EXPECT_EQ(c.Web().servers[0].name, Id(3).Hex());
  c.members[Id(3)].state = MemberState::kDead;
  const DoorService web = c.Web();
  ASSERT_EQ(web.servers.size(), 3U);
  EXPECT_EQ(web.servers[0].state, ServerState::kReady) << "a dead box's healthy word counts for nothing";
  EXPECT_EQ(web.servers[1].state, ServerState::kReady);
  EXPECT_EQ(web.servers[2].state, ServerState::kDown);
}

TEST(DoorTable, ReplicasOfAnOldVersionServeWhileTheyAreReplaced) {
  Cluster c;
  c.services[0].hash = SpecHash{2};
  c.Run(1, 1).spec = SpecHash{1};
  EXPECT_EQ(c.Web().servers.size(), 1U);
}

TEST(DoorTable, ServicesAreSortedAndOnesWithoutReplicasAreListed) {
  Cluster c;
  DesiredService api;
  api.spec.name = "api";
  c.services.push_back(api);
  DoorReports none;
  const DoorTable table = BuildDoorTable({Id(1), c.members, c.services, none});
  ASSERT_EQ(table.services.size(), 2U);
  EXPECT_EQ(table.services[0].name, "api");
  EXPECT_TRUE(table.services[0].servers.empty());
}

// Images do not always say on which ports they listen.
TEST(DoorTable, AContainerWithoutAPortIsStillReachedByName) {
  Cluster c;
  DesiredService db;
  db.stack = "shop";
  db.spec.name = "shop_db";
  db.spec.short_name = "db";
  db.spec.container.emplace();
  db.spec.networks = {{"shop_default", {}, false}};
  c.services = {db};
  c.members[Id(2)].meta.Edit().inbound_names = 7703;
  for (const int n : {1, 2}) {
    ReplicaStatus& own = c.Run(n, static_cast<std::uint64_t>(n));
    own.service = "shop_db";
    own.address = {IpAddress::V4(10, 77, 0, 2), 0};
  }
  const DoorService found = c.Table().services.at(0);
  ASSERT_EQ(found.local.size(), 1u);
  ASSERT_EQ(found.servers.size(), 2u);
  EXPECT_EQ(found.servers[1].names_port, 7703);
  EXPECT_EQ(found.short_name, "db");
  EXPECT_EQ(found.stack, "shop");
  EXPECT_TRUE(found.any_port);
  EXPECT_EQ(found.networks, db.spec.networks);
}

// Each of three members of etcd is healthy when it has found another one.
TEST(DoorTable, ContainersThatStartAreListedForTheirPeersWhileNobodyServes) {
  Cluster c;
  c.services[0].spec.container.emplace();
  c.services[0].spec.networks = {{"kv_default", {}, false}};
  c.members[Id(2)].meta.Edit().inbound_names = 7703;
  c.Run(1, 1, ReplicaState::kStarting, Health::kUnknown);
  c.Run(2, 2, ReplicaState::kDraining);
  c.Run(2, 3, ReplicaState::kStarting, Health::kUnhealthy);
  const DoorService web = c.Web();
  ASSERT_EQ(web.local.size(), 1u);
  EXPECT_TRUE(IsStarting(web.local[0]));
  EXPECT_EQ(web.local[0].state, ServerState::kDown);
  ASSERT_EQ(web.servers.size(), 2u);
  EXPECT_TRUE(IsStarting(web.servers[0]) && IsStarting(web.servers[1]));
  EXPECT_EQ(web.servers[1].state, ServerState::kDrain);
  const DoorService at_door = ForDoor(c.Table(), 8080).services.at(0);
  EXPECT_TRUE(at_door.local.empty());
  ASSERT_EQ(at_door.servers.size(), 1u);
  EXPECT_FALSE(IsStarting(at_door.servers[0]));
  c.Run(1, 4);
  EXPECT_EQ(c.Web().local.size(), 1u) << "one serves: nobody needs those that start";
}

TEST(DoorTable, NamesAPlaceOfEachVersionFromTheFirstStartToTheLastDrain) {
  using testing::ElementsAre;
  constexpr SpecHash kOld{1}, kNew{2};
  Cluster c;
  c.services[0].hash = kNew;
  c.Run(1, 1).spec = kOld;
  c.Run(2, 2).spec = kOld;
  EXPECT_TRUE(c.Web().versions.empty());
  const DoorVersion old_here{kOld, "", "0000000000000001"}, new_there{kNew, Id(3).Hex()};
  c.Run(3, 3, ReplicaState::kStarting).spec = kNew;
  EXPECT_THAT(c.Web().versions, ElementsAre(old_here, new_there));
  c.reports[Id(3)].replicas[0].state = ReplicaState::kRunning;
  c.reports[Id(1)].replicas[0].state = ReplicaState::kDraining;
  EXPECT_THAT(c.Web().versions, ElementsAre(DoorVersion{kOld, Id(2).Hex(), old_here.replica}, new_there))
      << "a replica that serves goes before one that drains";
  c.members[Id(2)].state = MemberState::kUnreachable;
  EXPECT_THAT(c.Web().versions, ElementsAre(old_here, new_there));
  c.reports[Id(1)].replicas[0].state = ReplicaState::kStopping;
  EXPECT_TRUE(c.Web().versions.empty());
}

}  // namespace
}  // namespace hs
