#include "runtime/door/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/door/rendered.h"

namespace hs {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

DoorConfig ServedConfig() {
  DoorConfig config;
  config.dir = "/var/lib/homeostat/door";
  config.door = *Endpoint::Parse("127.0.0.11:8080");
  config.inbound_ip = IpAddress::V4(127, 0, 0, 11);
  config.certificate_pem = "/var/lib/homeostat/node.pem";
  config.ca_pem = "/var/lib/homeostat/ca.crt";
  return config;
}

DoorTable Shop() {
  DoorService web{.name = "web", .http = HttpRoute{"Shop.example", "/"}};
  web.local = {{.name = "r1", .address = *Endpoint::Parse("127.0.0.11:20001")}};
  web.servers = {{.name = "r1", .address = *Endpoint::Parse("127.0.0.11:20001")},
                 {.name = "n2",
                  .address = *Endpoint::Parse("127.0.0.12:7701"),
                  .tls = true,
                  .tcp_port = 7702,
                  .weight = 3}};
  DoorService redis{.name = "redis", .ports = {{6379, false}}};
  redis.servers = {
      {.name = "n2", .address = *Endpoint::Parse("127.0.0.12:7701"), .tls = true, .tcp_port = 7702}};
  return {{redis, web}};
}

const DoorPorts kPorts{7701, 7702};

TEST(HaproxyConfig, LocalReplicasAreReachedByTheOwnSocketAndOtherNodesOverMutualTls) {
  const std::string config = RenderConfig(Shop(), ServedConfig(), kPorts);
  EXPECT_THAT(
      config,
      HasSubstr("\n  server own unix@/var/lib/homeostat/door/own.sock weight 1 proto h1 pool-max-conn 256 "
                "pool-purge-delay 30s\n"));
  EXPECT_THAT(
      config,
      HasSubstr("\n  server n2 127.0.0.12:7701 weight 3 ssl crt /var/lib/homeostat/node.pem ca-file "
                "/var/lib/homeostat/ca.crt verify required sni str(n2) alpn web proto h1 pool-max-conn 256 "
                "pool-purge-delay 30s maxconn 192 maxqueue 100000\n"));
  EXPECT_THAT(config,
              HasSubstr("\n  server n2 127.0.0.12:7702 weight 1 ssl"));  // bytes enter by the other listener
}

TEST(HaproxyConfig, AmongManyServicesOnlyUnpublishedContainersShareRules) {
  DoorTable table = Shop();
  for (DoorService& service : table.services) service.any_port = true;
  while (table.services.size() < kManyDoorServices)
    table.services.push_back({.name = "x" + std::to_string(100 + table.services.size()), .any_port = true});
  EXPECT_THAT(RenderConfig(table, ServedConfig(), kPorts), Not(HasSubstr(" from lower")));
  table.services.push_back({.name = "zprocess"});
  const std::string config = RenderConfig(table, ServedConfig(), kPorts);
  for (const std::string backend : {"in_x110 from lower", "in_web", "in_redis", "in_zprocess"})
    EXPECT_THAT(config, HasSubstr("\nbackend " + backend + "\n"));
}

TEST(HaproxyConfig, HandshakesUseTheCurvesThatAreQuick) {
  EXPECT_THAT(RenderConfig(Shop(), ServedConfig(), kPorts),
              HasSubstr("\n  ssl-default-bind-curves X25519:P-256\n"));
}

TEST(HaproxyConfig, InboundHoldsLocalReplicasOnly) {
  const std::string config = RenderConfig(Shop(), ServedConfig(), kPorts);
  const std::string inbound = config.substr(config.find("backend in_web"));
  EXPECT_THAT(inbound, HasSubstr("server r1 127.0.0.11:20001 weight 1 maxconn 128 "));
  EXPECT_THAT(inbound, Not(HasSubstr("server n2")));
}

TEST(HaproxyConfig, ServersThatDrainOrAreDownAreNotGivenToAFreshWorker) {
  DoorTable table = Shop();
  table.services[1].servers[0].state = ServerState::kDrain;
  table.services[1].local[0].state = ServerState::kDown;
  EXPECT_THAT(RenderConfig(table, ServedConfig(), kPorts), Not(HasSubstr("server r1")));
}

TEST(HaproxyConfig, TheShapeStaysWhenOnlyServersChangeAndNotWhenAServiceComes) {
  DoorTable fewer = Shop();
  fewer.services[1].servers.clear();
  DoorTable other = Shop();
  other.services.push_back({.name = "zoo"});
  const std::string shape = ShapeOf(RenderConfig(Shop(), ServedConfig(), kPorts));
  EXPECT_EQ(ShapeOf(RenderConfig(fewer, ServedConfig(), kPorts)), shape);
  EXPECT_NE(ShapeOf(RenderConfig(other, ServedConfig(), kPorts)), shape);
}

TEST(HaproxyConfig, ARouteChangeKeepsTheShape) {
  DoorTable moved = Shop();
  moved.services[1].http->path = "/shop";
  EXPECT_EQ(ShapeOf(RenderConfig(moved, ServedConfig(), kPorts)),
            ShapeOf(RenderConfig(Shop(), ServedConfig(), kPorts)));
}

TEST(HaproxyConfig, ANameCannotBringInLines) {
  DoorTable table = Shop();
  table.services[0].name = "evil\n  bind :80";
  table.services[1].servers[0].name = "r1 backup\nglobal";
  const std::string config = RenderConfig(table, ServedConfig(), kPorts);
  EXPECT_THAT(config, Not(HasSubstr("evil")));
  EXPECT_THAT(config, Not(HasSubstr("backup")));
  EXPECT_THAT(Problems(table, ServedConfig()), SizeIs(1));
}

TEST(HaproxyConfig, APortHeldByAnotherProgramIsLeftOutAndTheRestServed) {
  const std::set<Endpoint> taken = {*Endpoint::Parse("127.0.0.11:6379")};
  const std::string config = RenderConfig(Shop(), ServedConfig(), kPorts, taken);
  EXPECT_THAT(config, Not(HasSubstr("frontend p_6379")));
  EXPECT_THAT(config, HasSubstr("frontend door"));
}

TEST(HaproxyConfig, BindsAreReadBackFromTheText) {
  EXPECT_THAT(BindsOf(RenderConfig(Shop(), ServedConfig(), kPorts)),
              ::testing::UnorderedElementsAre(
                  *Endpoint::Parse("127.0.0.11:8080"), *Endpoint::Parse("127.0.0.11:6379"),
                  *Endpoint::Parse("127.0.0.11:7701"), *Endpoint::Parse("127.0.0.11:7702")));
}

TEST(HaproxyConfig, EveryAddressOfABoxHasTwoFamilies) {
  DoorConfig all = ServedConfig();
  all.door = *Endpoint::Parse("0.0.0.0:8080");
  const std::string config = RenderConfig(Shop(), all, kPorts);
  EXPECT_THAT(config, HasSubstr("frontend door\n  bind ipv4@0.0.0.0:8080\n  bind ipv6@[::]:8080 v6only\n"));
  EXPECT_TRUE(BindsOf(config).contains(*Endpoint::Parse("[::]:6379")));
  const std::set<Endpoint> taken = {*Endpoint::Parse("[::]:8080")};
  EXPECT_THAT(RenderConfig(Shop(), all, kPorts, taken), Not(HasSubstr("[::]:8080")));
  all.door = *Endpoint::Parse("[::]:8080");
  EXPECT_TRUE(BindsOf(RenderConfig(Shop(), all, kPorts)).contains(*Endpoint::Parse("0.0.0.0:8080")));
}

TEST(HaproxyConfig, APortMayBeginWithAHeaderThatNamesTheClient) {
  DoorTable table = Shop();
  table.services[0].ports[0].header = true;
  const std::string config = RenderConfig(table, ServedConfig(), kPorts);
  EXPECT_THAT(config, HasSubstr("  server it unix@/var/lib/homeostat/door/6379.sock send-proxy-v2\n"));
  EXPECT_THAT(config, testing::ContainsRegex("  bind unix@/var/lib/homeostat/door/6379.sock mode 600\n"
                                             "(  [^\n]+\n)*  default_backend t_redis\n"));
}

TEST(HaproxyConfig, OnlyNamedProxiesAreBelieved) {
  EXPECT_THAT(RenderConfig(Shop(), ServedConfig(), kPorts),
              HasSubstr("http-request del-header X-Forwarded- -m beg\n"));
  DoorConfig behind = ServedConfig();
  behind.trusted_proxies = {"10.0.0.0/8", "::1"};
  EXPECT_THAT(RenderConfig(Shop(), behind, kPorts),
              testing::AllOf(HasSubstr("  acl proxy src 10.0.0.0/8\n"), HasSubstr("  acl proxy src ::1\n"),
                             HasSubstr("  http-request del-header X-Forwarded- -m beg unless proxy\n")));
}

TEST(HaproxyConfig, TwoServicesOnOnePortOrRouteAreNamed) {
  DoorTable table = Shop();
  table.services.push_back({.name = "zoo", .http = HttpRoute{"shop.example", ""}, .ports = {{6379, true}}});
  EXPECT_THAT(Problems(Shop(), ServedConfig()), IsEmpty());
  EXPECT_THAT(
      MessagesOf(Problems(table, ServedConfig())),
      ::testing::ElementsAre(HasSubstr("service zoo asks for port 6379, which service redis already uses"),
                             HasSubstr("service zoo asks for host 'shop.example'")));
}

TEST(HaproxyConfig, BoxesWithReplicasMayClaimUrgency) {
  EXPECT_EQ(BoxesOf(Shop()), (Routes{{"127.0.0.11", "box"}, {"127.0.0.12", "box"}}));
  const std::string config = RenderConfig(Shop(), ServedConfig(), kPorts);
  EXPECT_THAT(config, HasSubstr("  acl this_box src,strcmp(txn.to) eq 0\n"
                                "  acl inside src,map_ip(/var/lib/homeostat/door/boxes.map) -m found\n"));
  EXPECT_THAT(
      config,
      HasSubstr("regsub(\"u=[0-2]\",\"u=3\",g)]' if urgent { req.fhdr(priority) -m reg u=[0-2] } !inside"));
}

TEST(HaproxyRoutes, KeysEndWithASlashSoThatAPrefixEndsAtASegment) {
  DoorTable table = Shop();
  table.services.push_back({.name = "api", .http = HttpRoute{"", "/api/"}});
  const Routes routes = RoutesOf(table);
  EXPECT_EQ(routes.at("shop.example/"), "b_web");
  EXPECT_EQ(routes.at("*/api/"), "b_api");
  EXPECT_EQ(routes.at("web.internal/"), "b_web");
}

TEST(HaproxyRoutes, WhereAllReplicasAreHereRequestsGoStraightToThem) {
  DoorTable table = Shop();
  table.services[1].servers.pop_back();
  EXPECT_EQ(RoutesOf(table).at("shop.example/"), "in_web");
  table.services[1].local[0].state = ServerState::kDrain;
  EXPECT_EQ(RoutesOf(table).at("shop.example/"), "b_web") << "none is ready: others may have one soon";
}

TEST(HaproxyRoutes, ARouteWithBlanksIsRefused) {
  DoorTable table = Shop();
  table.services[1].http->path = "/a b\nevil/ web";
  EXPECT_THAT(RenderRoutes(RoutesOf(table)), Not(HasSubstr("evil")));
}

TEST(HaproxyConfig, WordsCannotEndALine) {
  EXPECT_EQ(EscapeWord("/a b\n;#\"c"), "/a\\ b\\;\\#\\\"c");
  EXPECT_EQ(EscapeWord("\\'"), "\\\\\\'");
}

TEST(HaproxyConfig, ANameHasNoSigns) {
  EXPECT_TRUE(IsSafeName("shop.Web_09-az-AZ"));
  for (const char* name : {"", "a b", "a\n", "a/b", "a:b", "a@b", "a[b", "a`b", "a{b", "a'b", "\xc3\xbc"})
    EXPECT_FALSE(IsSafeName(name)) << name;
}

}  // namespace
}  // namespace hs
