#include "runtime/tunnel/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs::tunnel {
namespace {

const NodeId kOne{{1}}, kTwo{{2}}, kThree{{3}};

TEST(TunnelSettings, AStreamWaitsLessWhereTheClusterDoubtsItsPath) {
  const Digest key{{7}};
  const Peer direct{key, {IpAddress::V4(127, 0, 0, 2), 7700}},
      detour{key, {IpAddress::V4(127, 0, 0, 1), 40000}, true};
  const struct {
    Peer then, now;
    bool called;
    std::optional<Duration> patience;
    const char* why;
  } rows[] = {
      {direct, direct, true, kSilenceMax, "nothing has changed"},
      {detour, detour, true, kSilenceMax, "a box behind NAT always has a detour"},
      {direct, {key, direct.address, false, true}, true, kSilenceDoubted, "the cluster misses the box"},
      {direct, detour, true, kSilenceDoubted, "the direct path is cut"},
      {detour, direct, true, std::nullopt, "the direct path is back"},
      {detour, direct, false, kSilenceDoubted, "the caller chose the path"},
      {direct, {Digest{{8}}, direct.address}, false, std::nullopt, "the node has another key"},
  };
  for (const auto& row : rows) {
    const auto patience = PatienceWith({.peers = {{kOne, row.now}}}, {{}, kOne, key}, row.then, row.called);
    EXPECT_EQ(patience ? std::optional(*patience) : std::nullopt, row.patience) << row.why;
  }
  EXPECT_FALSE(PatienceWith({}, {{}, kOne, key}, direct, false)) << "the node was removed";
}

TEST(TunnelSettings, AStreamLastsWhileItsFilesAllowIt) {
  const TunnelReach reach{"r", "/a", kOne, "o", {kTwo}};
  const TunnelFiles files{{{"o", "/b", {kOne}}}, {{"r", "/a", kThree, "o", {kTwo}}}};
  EXPECT_TRUE(StillReaches(files, reach, kTwo));
  EXPECT_FALSE(StillReaches(files, reach, kOne));
  EXPECT_FALSE(StillReaches({}, reach, kTwo));
  EXPECT_TRUE(OfferFor(files, "o", kOne));
  EXPECT_FALSE(OfferFor(files, "o", kTwo));
  EXPECT_FALSE(OfferFor(files, "p", kOne));
  EXPECT_THAT(NodesToTry({.peers = {{kOne, {.missed = true}}}}, reach), testing::ElementsAre(kTwo, kOne));
}

}  // namespace
}  // namespace hs::tunnel
