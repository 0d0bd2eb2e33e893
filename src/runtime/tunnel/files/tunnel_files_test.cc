#include "runtime/tunnel/files/tunnel_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "runtime/os/files.h"
#include "runtime/tunnel/files/folder.h"
#include "runtime/tunnel/files/world.h"

namespace hs {
namespace {

using ::testing::ElementsAre;

class TunnelFolder : public testing::Test {
 protected:
  TunnelFolder() { EXPECT_NE(::mkdtemp(data_.data()), nullptr); }
  ~TunnelFolder() override { std::filesystem::remove_all(data_); }
  std::string data_ = "/tmp/hs-tunnel-XXXXXX";
};

TEST_F(TunnelFolder, AnOwnerReplacesOnlyItsOwnFiles) {
  const TunnelOffer other{"etcd.peer", "/run/peer", {}},
      offer{"bus.a", "127.0.0.1:9", {NodeId{{1}}, NodeId{{2}}}};
  const TunnelReach reach{"bus.a",       "[::1]:9",      NodeId{{1}}, "a",
                          {NodeId{{3}}}, "/run/netns/a", "INFO {",    "INFO { "};
  ASSERT_TRUE(WriteOffer(data_, other));
  ASSERT_TRUE(SetTunnels(data_, "bus.", {offer}, {reach}));
  EXPECT_THAT(ReadTunnelFiles(data_)->offers, ElementsAre(offer, other));
  EXPECT_THAT(ReadTunnelFiles(data_)->reaches, ElementsAre(reach));
  EXPECT_FALSE(CheckReach(data_, reach.name)) << "no program runs";
  ASSERT_TRUE(SetTunnels(data_, "bus.", {}, {}));
  EXPECT_THAT(ReadTunnelFiles(data_)->offers, ElementsAre(other));
  EXPECT_THAT(ReadTunnelFiles(data_)->reaches, ElementsAre());
}

TEST_F(TunnelFolder, OnlyNamesAndLocalAddressesAreWritten) {
  for (const char* name : {"", ".a", "../a", "a b"})
    EXPECT_FALSE(WriteOffer(data_, {name, "/run/a", {}})) << name;
  for (const char* target : {"", "a", "/run/", "0.0.0.0:80", "192.0.2.1:80", "127.0.0.1", "/a\nnode b"})
    EXPECT_FALSE(WriteOffer(data_, {"a", target, {}})) << target;
  EXPECT_FALSE(WriteReach(data_, {"a", "/run/a", NodeId{}, "a"}));
}

TEST_F(TunnelFolder, AFileThatWasCutShortOffersNothing) {
  ASSERT_TRUE(WriteOffer(data_, {"a", "/run/server", {NodeId{{1}}}}));
  const std::string path = data_ + "/tunnel/a.offer", whole = ReadFile(path).value();
  for (std::size_t size = 0; size < whole.size(); ++size) {
    std::ofstream(path) << whole.substr(0, size);
    EXPECT_THAT(ReadTunnelFiles(data_)->offers, ElementsAre()) << size;
    EXPECT_EQ(ReadTunnelFiles(data_)->damaged.size(), 1u) << size;
  }
}

TEST(TunnelWorld, IsReadWholeOrNotAtAll) {
  const Endpoint address{IpAddress::V4(127, 0, 0, 2), 7700};
  const tunnel::World world{
      NodeId{{1}},
      ClusterId{{2}},
      address,
      "/usr/lib/home ostat",
      {{NodeId{{1}}, {Digest{{3}}, address, true, false}}, {NodeId{{4}}, {Digest{{5}}, {}, false, true}}}};
  const std::string text = TextOf(world);
  EXPECT_EQ(tunnel::ParseWorld("of a later release\n" + text), world);
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_FALSE(tunnel::ParseWorld(text.substr(0, size))) << size;
}

}  // namespace
}  // namespace hs
