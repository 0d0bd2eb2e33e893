#include "runtime/door/names_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "runtime/door/connection_log.h"
#include "runtime/door/rendered.h"

namespace hs {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Key;
using testing::Not;
using testing::Pair;

const NodeId kElsewhere = *NodeId::FromHex("0123456789abcdef0123456789abcdef");

NamesConfig ConfigOfNames() {
  NamesConfig config{.inbound_port = 7703, .outbound_port = 7704};
  config.haproxy.dir = "/data/names";
  config.haproxy.inbound_ip = IpAddress::V4(192, 0, 2, 1);
  config.haproxy.certificate_pem = "/data/names.pem";
  config.haproxy.ca_pem = "/data/ca.crt";
  return config;
}

NamesTable TwoBoxes() {
  NamedService db{
      .name = "shop_my-db.v2", .line = 3, .address = IpAddress::V4(10, 77, 128, 3), .any_port = true};
  db.local = {{"aaaa", {IpAddress::V4(10, 77, 0, 2), 5432}}};
  DoorServer remote{kElsewhere.Hex(), {IpAddress::V4(192, 0, 2, 2), 7701}, true, 7702, 2};
  remote.names_port = 7703;
  db.servers = {db.local.front(), remote};
  return {IpAddress::V4(10, 77, 0, 1), {db}, {}};
}

TEST(NamesConfig, AContainerIsAskedOnThePortThatItsCallerNames) {
  const std::string text = RenderNames(TwoBoxes(), ConfigOfNames(), 0);
  EXPECT_THAT(text, HasSubstr("backend s_3\n  balance leastconn\n" + std::string(kConnectionRules) +
                              "  server aaaa 10.77.0.2 weight 1\n"));
  EXPECT_THAT(text, HasSubstr("server shop_my-db:v2." + kElsewhere.Hex() + " 192.0.2.2:7703 weight 2 ssl"));
  EXPECT_THAT(text, HasSubstr("sni dst_port,concat(-shop_my-db:v2." + kElsewhere.Hex() + ")"));
  EXPECT_THAT(text, HasSubstr("bind ipv4@10.77.0.1:7704\n"));
  EXPECT_THAT(LinesOf(TwoBoxes()), ElementsAre(Pair("10.77.128.3", "3")));
  EXPECT_THAT(ServicesOf(TwoBoxes()), ElementsAre(Pair("shop_my-db:v2", "3")));
}

TEST(NamesConfig, AServiceMayHaveAnotherPortForANumber) {
  NamesTable table = TwoBoxes();
  table.services.front().inner_ports = {{80, 8080}};
  EXPECT_THAT(RenderNames(table, ConfigOfNames(), 0),
              HasSubstr("frontend callers\n  bind ipv4@10.77.0.1:7704\n  tcp-request content set-dst-port "
                        "int(8080) if { dst 10.77.128.3 } { dst_port 80 }\n"));
}

TEST(NamesConfig, AProcessIsAskedWhereItListens) {
  NamesTable table = TwoBoxes();
  table.services.front().any_port = false;
  EXPECT_THAT(RenderNames(table, ConfigOfNames(), 0), HasSubstr("server aaaa 10.77.0.2:5432 weight 1\n"));
}

TEST(NamesConfig, ANewServiceNeedsNoReload) {
  const std::string before = RenderNames({IpAddress::V4(10, 77, 0, 1), {}, {}}, ConfigOfNames(), 0);
  EXPECT_EQ(ShapeOf(before), ShapeOf(RenderNames(TwoBoxes(), ConfigOfNames(), LinesIn(before))));
}

TEST(NamesConfig, LinesGrowAndNeverGetFewer) {
  NamesTable table = TwoBoxes();
  table.services.front().line = 40;
  const std::string grown = RenderNames(table, ConfigOfNames(), 0);
  EXPECT_EQ(LinesIn(grown), 64u);
  EXPECT_EQ(LinesIn(RenderNames(TwoBoxes(), ConfigOfNames(), LinesIn(grown))), 64u);
}

// Its servers have names of their own, so none of the old one's is taken for one of the new one's.
TEST(NamesConfig, ALineThatChangesHandsGetsOtherServers) {
  NamesTable other = TwoBoxes();
  other.services.front().name = "blog_db";
  EXPECT_THAT(NamedBackendsOf(other).at("c_3"),
              Not(testing::Contains(Key("shop_my-db:v2." + kElsewhere.Hex()))));
}

TEST(NamesConfig, ABoxWithoutCallersIsOnlyCalled) {
  NamesTable table = TwoBoxes();
  table.gateway = {};
  EXPECT_THAT(RenderNames(table, ConfigOfNames(), 0), Not(HasSubstr("frontend callers")));
}

TEST(NamesConfig, APublishedPortLeadsToThePortInTheContainer) {
  NamesTable table = TwoBoxes();
  table.services.front().ports = {{.port = 8000, .target = 80, .address = "127.0.0.1"},
                                  {.port = 9000, .target = 90, .on_host = true}};
  NamesConfig config = ConfigOfNames();
  config.haproxy.door.ip = IpAddress::V4(192, 0, 2, 1);
  const std::string text = RenderNames(table, config, 0);
  EXPECT_THAT(text, HasSubstr("bind ipv4@127.0.0.1:8000\n  tcp-request content set-dst-port int(80)\n"
                              "  default_backend c_3\n"));
  EXPECT_THAT(text, HasSubstr("bind ipv4@192.0.2.1:9000\n  tcp-request content set-dst-port int(90)\n"
                              "  default_backend s_3\n"));
  config.haproxy.door.port = 9000;
  EXPECT_THAT(RenderNames(table, config, 0), Not(HasSubstr(":9000"))) << "the door has it";
  config.haproxy.door.port = 8080;
  const std::set<Endpoint> taken = {{IpAddress::V4(127, 0, 0, 1), 8000}};
  EXPECT_THAT(RenderNames(table, config, 0, taken), Not(HasSubstr("127.0.0.1:8000")));
  table.services.front().local.clear();
  EXPECT_THAT(RenderNames(table, config, 0), Not(HasSubstr(":9000"))) << "it is for boxes with a replica";
}

}  // namespace
}  // namespace hs
