// Changes of the cluster's keys while boxes fail: in the end no remaining box trusts what a thief knows, and no box is lost
// without a word.
#include "sim/access/keys.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/prng.h"

namespace hs::sim {
namespace {

using End = KeyRotation::End;

constexpr HostIndex kStolen = 4;

class KeysTest : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  KeysTest() : world_(OptionsOf(GetParam())), changes_(world_) {
    for (HostIndex i = 0; i < world_.size(); ++i) {
      world_.StartAgent(i);
      world_.RunFor(20ms);
    }
    world_.RunFor(10s);
  }
  static WorldOptions OptionsOf(std::uint64_t seed) {
    WorldOptions options;
    options.seed = seed;
    options.hosts = 5;
    return options;
  }

  // The thief reads the disk, and never gives the box back.
  void Steal() {
    const BoxKeys& keys = world_.host(kStolen).keys;
    known_ = {keys.uses, keys.next, keys.former};
    known_.erase("");
    world_.PowerOff(kStolen);
  }

  // As a person does who is told to start the command again.
  std::shared_ptr<KeyRotation> Finish(HostIndex via, const std::vector<HostIndex>& without) {
    std::shared_ptr<KeyRotation> run;
    for (int tries = 0; tries < 5 && (!run || run->end != End::kDone); ++tries) {
      run = changes_.Rotate(via, without);
      world_.RunUntilTrue(15min, [&] { return run->end != End::kNone; });
    }
    EXPECT_EQ(run->end, End::kDone);
    return run;
  }

  // Every box but the stolen one is here, for itself and for the others, with the same keys and no others.
  std::string Trouble() const {
    const std::string& good = world_.host(0).keys.uses;
    for (HostIndex i = 0; i < world_.size(); ++i) {
      const Host& host = world_.host(i);
      if (i == kStolen && !known_.empty()) continue;
      if (!host.Running()) return host.meta.name + " does not run";
      for (const std::string& key : {host.keys.uses, host.keys.next, host.keys.former}) {
        if (known_.contains(key)) return host.meta.name + " trusts keys that the thief knows: " + key;
      }
      if (host.keys.uses != good) return host.meta.name + " uses other keys";
      if (!host.keys.next.empty() || !host.keys.former.empty()) return host.meta.name + " trusts two keys";
      const auto present = std::ranges::count_if(
          host.node->Members(), [](const auto& entry) { return IsPresent(entry.second.state); });
      if (static_cast<std::size_t>(present) + !known_.empty() != world_.size())
        return host.meta.name + " sees " + std::to_string(present) + " boxes";
    }
    return "";
  }
  void ExpectWell() {
    world_.RunUntilTrue(3min, [&] { return Trouble().empty(); });
    EXPECT_EQ(Trouble(), "");
    EXPECT_EQ(changes_.violations(), std::vector<std::string>());
  }
  // A box without a word about it would be lost for good.
  void BringBack(const KeyRotation& run) {
    for (HostIndex i = 1; i < world_.size(); ++i) {
      if (std::ranges::find(run.missed, world_.host(i).meta.name) != run.missed.end())
        changes_.ComeBack(i, 0);
    }
  }

  World world_;
  KeyChanges changes_;
  std::set<std::string> known_;  // to the thief
};

TEST_P(KeysTest, AllKnowEachOtherByNewKeysAndTheStolenBoxIsOut) {
  Steal();
  const auto run = Finish(0, {kStolen});
  EXPECT_EQ(run->missed, std::vector<std::string>());
  ExpectWell();
}

TEST_P(KeysTest, KeysOfAnInterruptedChangeThatTheThiefHasAreReplacedToo) {
  const auto first = changes_.Rotate(0);
  ASSERT_TRUE(world_.RunUntilTrue(5min, [&] { return !world_.host(kStolen).keys.next.empty(); }));
  first->end = End::kKilled;
  Steal();
  Finish(1, {kStolen});
  ExpectWell();
}

TEST_P(KeysTest, ABoxThatFellBehindReturnsAndEndsTheChangeByItself) {
  const auto first = changes_.Rotate(0);
  ASSERT_TRUE(world_.RunUntilTrue(5min, [&] { return !world_.host(3).keys.former.empty(); }));
  first->end = End::kKilled;
  world_.PowerOff(3);
  world_.RunFor(1min);
  EXPECT_EQ(Finish(0, {})->missed, std::vector<std::string>{"n3"});
  world_.PowerOn(3);
  world_.StartAgent(3);
  ExpectWell();
}

TEST_P(KeysTest, ABoxThatHadNotBegunToUseTheNewKeysReturnsWithAToken) {
  const auto first = changes_.Rotate(0);
  ASSERT_TRUE(world_.RunUntilTrue(5min, [&] { return !world_.host(1).keys.next.empty(); }));
  first->end = End::kKilled;
  world_.PowerOff(1);
  world_.RunFor(1min);
  const auto run = Finish(0, {});
  EXPECT_EQ(run->missed, std::vector<std::string>{"n1"});
  world_.PowerOn(1);
  world_.StartAgent(1);
  world_.RunFor(1min);
  EXPECT_NE(Trouble(), "") << "others do not take its old keys";
  BringBack(*run);
  ExpectWell();
}

// Commands that are killed midway, through any box, while boxes fall, agents die and wires are cut.
TEST_P(KeysTest, WhateverFailsMeanwhileNoBoxIsLostWithoutAWord) {
  Prng prng(GetParam());
  const auto any = [&] { return HostIndex{prng.Below(kStolen)}; };
  for (int round = 0; round < 4; ++round) {
    if (round == 1) Steal();
    std::vector<HostIndex> without;
    if (round > 0) without.push_back(kStolen);
    const auto run = changes_.Rotate(any(), without);
    world_.RunFor(prng.Below(30) * 1s);
    const HostIndex victim = any(), other = any();
    const std::uint64_t fault = prng.Below(4);
    if (fault == 0) world_.PowerOff(victim);
    if (fault == 1) world_.KillAgent(victim);
    if (fault == 2 && victim != other) world_.CutWires({{victim, other}, {other, victim}});
    if (fault == 3) {
      for (HostIndex i = 0; i < kStolen; ++i) {
        if (i != victim) world_.CutWires({{victim, i}, {i, victim}});
      }
    }
    world_.RunFor(prng.Below(90) * 1s);
    run->end = End::kKilled;
    world_.MendWires();
    if (prng.Chance(0.5)) world_.RunFor(prng.Below(60) * 1s);
    for (HostIndex i = 0; i < kStolen; ++i) {
      world_.PowerOn(i);
      world_.StartAgent(i);
    }
  }
  world_.RunFor(30s);
  BringBack(*Finish(0, {kStolen}));
  ExpectWell();
}

INSTANTIATE_TEST_SUITE_P(Seeds, KeysTest, ::testing::Range<std::uint64_t>(1, 11));

}  // namespace
}  // namespace hs::sim
