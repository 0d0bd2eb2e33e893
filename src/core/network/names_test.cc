#include "core/network/names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;
using testing::Not;

DoorService Service(const std::string& stack, const std::string& name, std::vector<NetworkUse> networks) {
  DoorService service;
  service.name = stack + "-" + name;
  service.stack = stack;
  service.short_name = name;
  service.networks = std::move(networks);
  return service;
}

DoorService Routed(DoorService service, HttpRoute route) {
  service.http = std::move(route);
  return service;
}

NameTable NameTableOf(const DoorTable& table, const std::string& name) {
  return NamesFor(table, *std::ranges::find(table.services, name, &DoorService::name));
}

TEST(Names, AServiceIsKnownByEachOfItsNamesToThoseOnItsNetwork) {
  const DoorTable table{{Service("shop", "DB", {{"shop_back", {"postgres"}, false}}),
                         Service("shop", "web", {{"shop_back", {}, false}, {"shop_front", {}, false}}),
                         Service("shop", "proxy", {{"shop_front", {}, false}})},
                        {}};
  const NameTable web = NameTableOf(table, "shop-web");
  for (const char* name : {"db", "postgres", "shop_db", "db.shop", "tasks.db", "tasks.shop_db"})
    EXPECT_THAT(web.at(name), ElementsAre("shop-DB")) << name;
  EXPECT_THAT(web.at("web"), ElementsAre("shop-web")) << "itself";
  const NameTable proxy = NameTableOf(table, "shop-proxy");
  EXPECT_THAT(proxy, Contains(Key("web")));
  EXPECT_THAT(proxy, Not(Contains(Key("db"))));
}

TEST(Names, OnASharedNetworkTheOwnStackComesFirst) {
  const std::vector<NetworkUse> shared = {{"proxy", {"app"}, false}};
  const DoorTable table{{Service("blog", "web", shared), Service("shop", "web", shared),
                         Service("shop", "worker", shared), Service("edge", "traefik", shared)},
                        {}};
  EXPECT_THAT(NameTableOf(table, "blog-web").at("web"), ElementsAre("blog-web"));
  EXPECT_THAT(NameTableOf(table, "shop-web").at("web"), ElementsAre("shop-web"));
  EXPECT_THAT(NameTableOf(table, "shop-web").at("web.blog"), ElementsAre("blog-web"));
  EXPECT_THAT(NameTableOf(table, "shop-web").at("app"), ElementsAre("shop-web", "shop-worker"));
  EXPECT_THAT(NameTableOf(table, "edge-traefik").at("web"), ElementsAre("blog-web", "shop-web"));
}

TEST(Names, AReplicaIsFoundByItselfUnderItsOwnNames) {
  ServiceSpec spec;
  spec.name = "shop-my-db";
  spec.short_name = "my_db";
  spec.networks = {{"shop_back", {"Postgres"}, false}};
  EXPECT_THAT(OwnNames(spec), ElementsAre("my_db", "postgres", "shop-my-db"));
  spec.replicas = 3;
  EXPECT_THAT(OwnNames(spec), IsEmpty()) << "they stand for all three";
  spec.health.command = {"sh", "-c", "curl http://my_db:80/ -H 'Host: postgres.example.com'"};
  EXPECT_THAT(OwnNames(spec), ElementsAre("my_db")) << "else no replica becomes the first healthy one";
}

TEST(Names, TheDoorKeepsPortsOfProcessesAndThoseForHttp) {
  DoorService db = Service("shop", "db", {});
  db.ports = {{8081, true}, {5432, false}};
  DoorService container = db;
  container.any_port = true;
  const DoorTable table = ForDoor({{container, db}, {}}, 8080);
  EXPECT_THAT(table.services[0].ports, ElementsAre(PublishedPort{8081, true}));
  EXPECT_EQ(table.services[0].http, std::nullopt);
  EXPECT_EQ(table.services[1].ports, db.ports);
}

TEST(Names, TheFirstThatPublishesTheDoorsPortGetsWhatNoRouteClaims) {
  DoorService app = Service("blog", "app", {});
  app.any_port = true;
  app.ports = {{.port = 8080, .target = 3000}};
  app.local = {{"aaaa", {IpAddress::V4(10, 77, 0, 2), 9000}}};
  DoorService later = app;
  later.name = "later";
  DoorTable table = ForDoor({{app, later}, {}}, 8080);
  EXPECT_EQ(table.services[0].http, HttpRoute{});
  EXPECT_EQ(table.services[0].local[0].address.port, 3000);
  EXPECT_EQ(table.services[1].http, std::nullopt);
  table = ForDoor({{Routed(app, {"blog.example", "/"}), later}, {}}, 8080);
  EXPECT_EQ(table.services[0].http, HttpRoute{}) << "also beside a route for its host";
  table = ForDoor({{Routed(app, {"", "/api"}), later}, {}}, 8080);
  EXPECT_EQ(table.services[1].http, HttpRoute{}) << "a route for some paths stays one";
  later.http = HttpRoute{};
  table = ForDoor({{app, later}, {}}, 8080);
  EXPECT_EQ(table.services[0].http, std::nullopt) << "somebody asked for it by a route";
  for (const PublishedPort& other : {PublishedPort{.port = 8080, .address = "10.0.0.1"},
                                     PublishedPort{.port = 8080, .udp = true}, PublishedPort{.port = 8081}}) {
    app.ports = {other};
    EXPECT_EQ(ForDoor({{app}, {}}, 8080).services[0].http, std::nullopt) << "not the door's port";
  }
}

TEST(Names, AServiceWithoutNetworksIsKnownToItselfAlone) {
  const DoorTable table{{Service("old", "a", {}), Service("old", "b", {})}, {}};
  EXPECT_FALSE(HasNames(table));
  EXPECT_THAT(NameTableOf(table, "old-a"), Not(Contains(Key("b"))));
}

}  // namespace
}  // namespace hs
