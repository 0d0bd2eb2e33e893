#include "core/network/replica_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/prng.h"
#include "core/network/kept_addresses.h"

namespace hs {
namespace replica_addresses_test {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::uint32_t kRange = 10U << 24 | 77U << 16;
constexpr std::uint32_t kNew = kRange + kFirstClusterPlace + 1;

NodeId Box(int number) {
  NodeId id;
  id.bytes[0] = static_cast<std::uint8_t>(number);
  return id;
}

DoorService On(const std::string& name, const std::string& network, std::vector<DoorReplica> replicas) {
  DoorService service;
  service.name = name;
  service.networks = {{network, {}}};
  service.replicas = std::move(replicas);
  return service;
}

TEST(ReplicaAddresses, BoxesWithOneRangeThatChooseAtOnceChooseDifferently) {
  constexpr std::uint32_t kBoxes = 300;
  std::set<std::uint32_t> all;
  for (std::uint32_t box = 0; box < kBoxes; ++box) {
    std::set<std::uint32_t> own;
    for (std::uint64_t replica = 0; replica < 30; ++replica) {
      const std::uint32_t address = ChooseAddress(kRange, {box, kBoxes}, replica, own).value();
      own.insert(address);
      ASSERT_TRUE(all.insert(address).second);
      ASSERT_TRUE(address % 256 != 0 && address % 256 != 255);
      ASSERT_TRUE(address >= kRange + kFirstClusterPlace && address < kRange + kPlacesInQuarter);
    }
  }
}

TEST(ReplicaAddresses, ABoxWhoseShareIsFullTakesAnyFreeAddress) {
  std::set<std::uint32_t> taken;
  for (std::uint32_t place = 0; place < kPlacesInQuarter; ++place) taken.insert(kRange + place);
  EXPECT_EQ(ChooseAddress(kRange, {1, 3}, 7, taken), std::nullopt);
  taken.erase(kNew);
  EXPECT_EQ(ChooseAddress(kRange, {1, 3}, 7, taken), kNew);
}

TEST(ReplicaAddresses, ABoxKnowsTheAddressesOnItsOwnNetworksOnly) {
  const DoorTable table{{On("db", "shop", {{Box(2), {kNew + 1}}}),
                         On("other", "blog", {{Box(2), {kNew + 2}}}), On("web", "shop", {})}};
  const AddressMap map = MapAddresses(Box(1), table, {{ReplicaId{1}, "web", kNew}}, {});
  EXPECT_THAT(map.far, ElementsAre(testing::Pair(kNew + 1, FarAddress{Box(2), "db"})));
  EXPECT_THAT(map.networks, ElementsAre(testing::Pair("shop", ElementsAre(kNew, kNew + 1))));
  EXPECT_THAT(MapAddresses(Box(1), table, {}, {}).far, IsEmpty());
}

TEST(ReplicaAddresses, AnAddressThatTwoBoxesGaveOutJoinsNoNetworksAndOneOfThemYields) {
  const DoorTable table{{On("a", "one", {{Box(1), {kNew}}}), On("b", "two", {{Box(2), {kNew}}}),
                         On("c", "two", {{Box(3), {kNew + 1}}})}};
  EXPECT_THAT(MapAddresses(Box(1), table, {{ReplicaId{1}, "a", kNew}}, {}).lost, IsEmpty());
  const AddressMap second = MapAddresses(Box(2), table, {{ReplicaId{2}, "b", kNew}}, {});
  ASSERT_EQ(second.lost.size(), 1U);
  EXPECT_EQ(second.lost[0].owner, Box(1));
  EXPECT_TRUE(second.lost[0].mends);
  EXPECT_THAT(second.here, IsEmpty());
  const AddressMap third = MapAddresses(Box(3), table, {{ReplicaId{3}, "c", kNew + 1}}, {});
  EXPECT_THAT(third.far, IsEmpty()) << "its owner is on another network";
  EXPECT_TRUE(ListReplicas(third, table.services[1], false, {}).partial);
}

TEST(ReplicaAddresses, AReplicaIsRestartedEachTimeThatItRunsWithALostAddress) {
  std::set<ReplicaId> told;
  const auto due = [&](AddressUse own, bool owner_answers) {
    const DoorTable table{{On("a", "one", {{Box(1), {kNew}, owner_answers}, {Box(2), {kNew, own}}})}};
    return TakeDueClashes(MapAddresses(Box(2), table, {{ReplicaId{2}, "a", kNew}}, {}), told).size();
  };
  EXPECT_EQ(due(AddressUse::kRests, true), 0U) << "it has no process yet, or drains";
  EXPECT_EQ(due(AddressUse::kStarts, true), 1U);
  EXPECT_EQ(due(AddressUse::kServes, true), 0U) << "it is being killed";
  EXPECT_EQ(due(AddressUse::kStarts, false), 0U) << "it started again while the owner was silent";
  EXPECT_EQ(due(AddressUse::kServes, true), 1U);
}

TEST(ReplicaAddresses, NothingIsRestartedForASilentBoxOrForAnAddressOfTheLastVersion) {
  const DoorTable silent{{On("a", "one", {{Box(1), {kNew}, false}})}};
  EXPECT_THAT(MapAddresses(Box(2), silent, {{ReplicaId{2}, "a", kNew}}, {}).lost, IsEmpty());
  const DoorTable old{{On("a", "one", {{Box(1), {kRange + 2}}})}};
  EXPECT_FALSE(MapAddresses(Box(2), old, {{ReplicaId{2}, "a", kRange + 2}}, {}).lost.at(0).mends);
}

TEST(ReplicaAddresses, AKeptAddressIsWhereItsReplicaServesAlsoOnAnOldBox) {
  const DoorTable table{
      {On("db", "shop", {{Box(2), {kKeptFirst + 9, AddressUse::kRests}}, {Box(3), {kKeptFirst + 9}}}),
       On("web", "shop", {{Box(3), {kRange + 2}}})}};
  const AddressMap map = MapAddresses(Box(1), table, {{ReplicaId{1}, "web", kNew}}, {Box(3)});
  EXPECT_THAT(map.far, ElementsAre(testing::Pair(kKeptFirst + 9, FarAddress{Box(3), "db"})));
  EXPECT_TRUE(ListReplicas(map, table.services[1], false, {}).partial);
  EXPECT_THAT(MapAddresses(Box(4), table, {{ReplicaId{4}, "db", kKeptFirst + 9}}, {}).lost, IsEmpty());
}

TEST(ReplicaAddresses, TheListHasReplicasThatServeAndForPeersThoseThatStart) {
  const DoorTable table{{On("web", "shop",
                            {{Box(1), {kNew}},
                             {Box(2), {kNew + 1}},
                             {Box(2), {kNew + 2, AddressUse::kStarts}},
                             {Box(2), {kNew + 3, AddressUse::kRests}},
                             {Box(3), {kNew + 4}, false}})}};
  const AddressMap map = MapAddresses(Box(1), table, {{ReplicaId{1}, "web", kNew}}, {});
  const DoorService& web = table.services[0];
  EXPECT_THAT(ListReplicas(map, web, false, {}).addresses, ElementsAre(kNew, kNew + 1));
  EXPECT_FALSE(ListReplicas(map, web, false, {}).partial);
  EXPECT_THAT(ListReplicas(map, web, true, {}).addresses, ElementsAre(kNew, kNew + 1, kNew + 2));
  EXPECT_THAT(ListReplicas(map, web, false, {Box(2)}).addresses, ElementsAre(kNew));
  EXPECT_TRUE(ListReplicas(map, web, false, {Box(2)}).partial);
}

// Boxes that know nothing of each other fill one range. After the cut heals, each mends what it lost.
TEST(ReplicaAddresses, AfterACutAllAddressesBecomeUniqueAgain) {
  constexpr int kBoxes = 4;
  Prng prng(36);
  std::vector<std::vector<OwnReplica>> own(kBoxes);
  for (auto& replicas : own) {
    std::set<std::uint32_t> taken;
    for (int i = 0; i < 200; ++i) {
      replicas.push_back(
          {ReplicaId{prng.Next()}, "web", ChooseAddress(kRange, {}, prng.Next(), taken).value()});
      taken.insert(replicas.back().address);
    }
  }
  for (const bool healed : {false, true}) {
    DoorTable table{{On("web", "shop", {})}};
    std::set<std::uint32_t> all;
    for (int box = 0; box < kBoxes; ++box) {
      for (const OwnReplica& replica : own[box]) {
        table.services[0].replicas.push_back({Box(box + 1), {replica.address}});
        all.insert(replica.address);
      }
    }
    std::size_t mended = 0;
    for (std::uint32_t box = 0; box < kBoxes; ++box) {
      std::set<std::uint32_t> taken = all;
      for (const AddressClash& clash :
           MapAddresses(Box(static_cast<int>(box) + 1), table, own[box], {}).lost) {
        const std::uint32_t address = ChooseAddress(kRange, {box, kBoxes}, prng.Next(), taken).value();
        std::ranges::find(own[box], clash.replica.id, &OwnReplica::id)->address = address;
        taken.insert(address);
        ++mended;
      }
    }
    EXPECT_EQ(mended, table.services[0].replicas.size() - all.size());
    EXPECT_EQ(mended == 0, healed);
  }
}

}  // namespace replica_addresses_test
}  // namespace hs
