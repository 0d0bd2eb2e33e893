#include "core/observation/syslog_hosts.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(SyslogHosts, LinesAreRepeatedOnceTheReceiverServesAgainOrHasMoved) {
  using enum SyslogHosts::Action;
  DoorTable table;
  DoorService& logs = table.services.emplace_back();
  logs.servers = {{.name = NodeId{}.Hex(), .tls = true}};
  logs.replicas.resize(1);
  SyslogHosts hosts;
  const auto at = [&](Duration time, bool stops = false) {
    hosts.Follow(table, 514);
    return hosts.Step(Time(time), stops);
  };
  EXPECT_EQ(at(0s), kSettleAll) << "the receiver is outside";
  logs.ports.emplace_back().port = 514;
  EXPECT_EQ(at(1s), kSettleOlder);
  EXPECT_EQ(at(40s), kWait);
  logs.replicas[0].reachable = false;
  EXPECT_EQ(at(1h, true), kWait);
  logs.replicas[0].reachable = true;
  EXPECT_EQ(at(2h), kRepeat);
  EXPECT_EQ(at(2h), kSettleOlder);
  logs.servers[0].tls = false;
  EXPECT_EQ(at(3h), kRepeat);
  EXPECT_EQ(at(3h, true), kSettleAll);
  logs.servers.clear();
  EXPECT_EQ(at(4h), kRepeat);
  EXPECT_EQ(at(4h), kSettleOlder) << "a stopped service may only share the port of a receiver outside";
}

}  // namespace
}  // namespace hs
