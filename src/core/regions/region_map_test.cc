#include "core/regions/region_map.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

struct MappedCluster {
  explicit MappedCluster(std::uint64_t count) : map(IdNo(1)) {
    for (std::uint64_t n = 1; n <= count; ++n) Add(n);
  }
  static NodeId IdNo(std::uint64_t n) {
    NodeId id;
    for (std::size_t i = 0; i < 8; ++i) id.bytes[i] = static_cast<std::uint8_t>(n >> (8 * i));
    return id;
  }
  void Add(std::uint64_t n) {
    Member member;
    member.id = IdNo(n);
    members.emplace(member.id, member);
    map.Note(members, std::nullopt, member);
  }
  bool Divide(std::size_t region_max) {
    return map.IsToBeDivided() && map.Divide(Time{1h}, members, members.size(), region_max);
  }

  MemberTable members;
  RegionMap map;
};

TEST(RegionMap, OneRegionIsEverybody) {
  MappedCluster cluster(10);
  EXPECT_FALSE(cluster.Divide(64));
  EXPECT_FALSE(cluster.map.Several());
  EXPECT_EQ(cluster.map.Here(cluster.members).size(), 10u);
}

TEST(RegionMap, ALargeClusterIsDividedAndEveryMemberIsInOneRegion) {
  MappedCluster cluster(40);
  ASSERT_TRUE(cluster.Divide(16));
  ASSERT_TRUE(cluster.map.Several());
  const RegionId home = cluster.map.Home(cluster.members);
  cluster.map.Enter(Time{1h}, home);
  ASSERT_TRUE(cluster.map.Gather(cluster.members));
  std::size_t here = 0;
  for (const auto& [id, member] : cluster.members) {
    EXPECT_TRUE(cluster.map.Has(cluster.map.Of(cluster.members, id)));
    here += cluster.map.Of(cluster.members, id) == home ? 1 : 0;
  }
  EXPECT_EQ(cluster.map.Here(cluster.members).size(), here);
  EXPECT_FALSE(cluster.map.Gather(cluster.members)) << "nobody came or went";
}

TEST(RegionMap, TheControllerOfTheFirstRegionIsTheRegionLeader) {
  MappedCluster cluster(40);
  cluster.Divide(16);
  cluster.map.Enter(Time{1h}, cluster.map.leaves().back());
  EXPECT_EQ(cluster.map.FindRegionLeader(cluster.members, MappedCluster::IdNo(1)), NodeId{})
      << "nobody claims it yet";
  for (auto&& [id, member] : cluster.members) {
    if (cluster.map.Of(cluster.members, id) != cluster.map.leaves().front()) continue;
    const Member before = member;
    member.meta.Edit().roles.controller = true;
    EXPECT_TRUE(cluster.map.Note(cluster.members, before, member));
    EXPECT_EQ(cluster.map.FindRegionLeader(cluster.members, MappedCluster::IdNo(1)), id);
    return;
  }
  FAIL() << "the first region is empty";
}

}  // namespace
}  // namespace hs
