#include "runtime/network/network_host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "runtime/network/network_fixture_test.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class NetworkHostTest : public NetworkFixture {};

TEST_F(NetworkHostTest, AReplicaAndItsBoxReachEachOther) {
  NetworkHost host(options_);
  const auto web = host.Attach(ReplicaId{0xabcdef0123456789}, Service("web"), "web-1");
  ASSERT_TRUE(web.has_value()) << web.error().message;
  const Fd inside = ListenIn(web->netns, 5432);
  EXPECT_TRUE(Reaches("", {web->address, 5432}));
  const Fd box = ListenIn("", 5433);
  const IpAddress gateway = AddressOf((NumberOf(web->address) & 0xffff0000U) + 1);
  EXPECT_TRUE(Reaches(web->netns, {gateway, 5433}));
  EXPECT_THAT(*ReadFile(web->hosts), HasSubstr(web->address.ToString() + "\tweb-1\n"));
  host.Detach(ReplicaId{0xabcdef0123456789});
  EXPECT_FALSE(fs::exists(web->netns));
}

// A neighbour of the box answers only what comes from the box's own address.
TEST_F(NetworkHostTest, AReplicaReachesTheOutsideUnlessItsNetworksAreInternal) {
  Do("ip netns add outside && ip link add out0 type veth peer name eth0 netns outside &&"
     "ip addr add 198.51.100.1/24 dev out0 && ip link set out0 up &&"
     "ip -n outside addr add 198.51.100.2/24 dev eth0 && ip -n outside link set eth0 up");
  const Fd neighbour = ListenIn("/run/netns/outside", 80);
  NetworkHost host(options_);
  const auto web = host.Attach(ReplicaId{0x7777000000000000}, Service("web"), "web");
  ServiceSpec closed = Service("db");
  closed.networks.front().internal = true;
  const auto db = host.Attach(ReplicaId{0x8888000000000000}, closed, "db");
  ASSERT_TRUE(web && db);
  const Endpoint outside{IpAddress::V4(198, 51, 100, 2), 80};
  EXPECT_TRUE(Reaches(web->netns, outside));
  EXPECT_FALSE(Reaches(db->netns, outside));
  Do("ip link del out0 && ip netns del outside");
}

// As Docker and ufw leave it.
TEST_F(NetworkHostTest, AFirewallThatDropsWhatItDoesNotKnowLetsContainersThrough) {
  Do("nft add table ip filter && nft 'add chain ip filter FORWARD { type filter hook forward priority 0; "
     "policy drop; }'");
  Do("ip netns add outside && ip link add out0 type veth peer name eth0 netns outside &&"
     "ip addr add 198.51.100.1/24 dev out0 && ip link set out0 up &&"
     "ip -n outside addr add 198.51.100.2/24 dev eth0 && ip -n outside link set eth0 up");
  const Fd neighbour = ListenIn("/run/netns/outside", 80);
  NetworkHost host(options_);
  host.Clear();  // what other tests left
  const auto web = host.Attach(ReplicaId{0x9999000000000000}, Service("web"), "web");
  ASSERT_TRUE(web.has_value());
  EXPECT_TRUE(Reaches(web->netns, {IpAddress::V4(198, 51, 100, 2), 80}));
  host.Clear();
  Do("! nft list chain ip filter FORWARD | grep hs-");
  Do("nft delete table ip filter && ip link del out0 && ip netns del outside");
}

TEST_F(NetworkHostTest, ReplicasDoNotReachEachOtherPastTheBox) {
  NetworkHost host(options_);
  const auto one = host.Attach(ReplicaId{0x1111000000000000}, Service("one"), "one");
  const auto two = host.Attach(ReplicaId{0x2222000000000000}, Service("two"), "two");
  ASSERT_TRUE(one && two);
  const Fd inside = ListenIn(two->netns, 80);
  EXPECT_FALSE(Reaches(one->netns, {two->address, 80}));
}

TEST_F(NetworkHostTest, AnAddressOutlivesTheAgentAndGoesWithItsReplica) {
  const ReplicaId stays{0x3333000000000000};
  const ReplicaId goes{0x4444000000000000};
  IpAddress address;
  fs::path left;
  {
    NetworkHost before(options_);
    address = before.Attach(stays, Service("db"), "db")->address;
    left = before.Attach(goes, Service("db"), "db")->netns;
  }
  NetworkHost after(options_);
  after.Scan({stays});
  EXPECT_FALSE(fs::exists(left));
  EXPECT_EQ(after.Attach(stays, Service("db"), "db")->address, address);
}

TEST_F(NetworkHostTest, AnAgentThatLeavesRemovesWhatTheOneBeforeItMade) {
  { ASSERT_TRUE(NetworkHost(options_).Attach(ReplicaId{0xaaaa000000000000}, Service("web"), "web")); }
  Do("ip link show hs-01234567 && nft list table ip hs_01234567");
  NetworkHost after(options_);
  after.Scan({});
  after.Clear();
  Do("! ip link show hs-01234567 && ! nft list table ip hs_01234567");
}

TEST_F(NetworkHostTest, ANetworkThatIsAnothersIsShared) {
  NetworkHost host(options_);
  ServiceSpec side = Service("side");
  side.network_mode = "service:vpn";
  const auto early = host.Attach(ReplicaId{0x5555000000000000}, side, "side");
  ASSERT_FALSE(early.has_value());
  EXPECT_THAT(early.error().message, HasSubstr("vpn"));
  const auto vpn = host.Attach(ReplicaId{0x6666000000000000}, Service("vpn"), "vpn");
  const auto late = host.Attach(ReplicaId{0x5555000000000000}, side, "side");
  ASSERT_TRUE(vpn && late);
  EXPECT_EQ(late->netns, vpn->netns);
}

}  // namespace
}  // namespace hs
