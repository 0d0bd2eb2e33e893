// A box with a database and an old copy of its disk start at random moments, in the simulated world.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/prng.h"
#include "core/intent/keys.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

constexpr HostIndex kClone = 3;

// The database never starts on the clone, and the original never gives up its id.
class CloneChecker : public Watcher {
 public:
  void OnOutput(Time now, const Host& host, const Output& output) override {
    const std::string when = std::to_string(ToSeconds(now.time_since_epoch()) - 3600) + " s: ";
    if (std::holds_alternative<StartReplica>(output) && host.index == kClone)
      violations.push_back(when + "the database starts on the clone");
    if (std::holds_alternative<TakeNewIdentity>(output) && host.index != kClone)
      violations.push_back(when + host.meta.name + " takes a new id");
  }
  std::vector<std::string> violations;
};

class Cloning : public ::testing::Test {
 protected:
  // `restarts`: of the original's agent after its disk was copied.
  void Begin(std::uint64_t seed, std::uint64_t restarts) {
    world_ = std::make_unique<World>(WorldOptions{.seed = seed, .hosts = kClone + 1});
    checker_.violations.clear();
    world_->Watch(&checker_);
    for (HostIndex i = 0; i < kClone; ++i) {
      world_->StartAgent(i);
      world_->RunFor(20ms);
    }
    ServiceSpec db{.name = "db", .command = {"db"}, .replicas = 1};
    db.mounts.push_back({.source = "rows", .target = "/data"});
    world_->Write(0, {{StackKey("shop", 1), StackSpec{"shop", {db}}}}, [](const Result<Stamp>&) {});
    world_->RunFor(8s);
    for (original_ = 0; original_ < kClone && !Serves(original_);) ++original_;
    ASSERT_LT(original_, kClone);
    world_->CloneDisk(kClone, original_);
    // A simulated agent stores its peers only when it ends.
    for (HostIndex i = 0; i < kClone; ++i) {
      if (i != original_)
        world_->host(kClone).disk.peers.emplace_back(world_->host(i).disk.node, world_->host(i).address);
    }
    for (; restarts > 0; --restarts) {
      world_->KillAgent(original_);
      world_->StartAgent(original_);
      world_->RunFor(4s);
    }
  }
  void BootAfter(Duration wait, HostIndex index) {
    world_->At(world_->now() + wait, [this, index] {
      world_->PowerOn(index);
      world_->StartAgent(index);
    });
  }
  bool Serves(HostIndex index) const {
    return std::ranges::any_of(world_->host(index).processes,
                               [this](const auto& entry) { return entry.second.Answers(world_->now()); });
  }
  bool OriginalWins() {
    return world_->RunUntilTrue(90s, [this] {
      return Serves(original_) && world_->host(kClone).disk.node != world_->host(original_).disk.node;
    });
  }

  CloneChecker checker_;
  std::unique_ptr<World> world_;
  HostIndex original_ = 0;
};

TEST_F(Cloning, TheOriginalWinsInAnyOrderOfStarts) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Prng prng(seed);
    Begin(seed, prng.Below(3));
    const bool power_cut = prng.Chance(0.6);
    const Duration spread = prng.Chance(0.4) ? 50ms : prng.Chance(0.5) ? 2000ms : 40000ms;
    for (HostIndex i = 0; i <= kClone; ++i) {
      if (!power_cut && i != original_ && i != kClone) continue;
      world_->PowerOff(i);
      BootAfter(prng.Between(0ms, spread), i);
    }
    EXPECT_TRUE(OriginalWins()) << "seed " << seed;
    world_->RunFor(3s);
    EXPECT_EQ(checker_.violations, std::vector<std::string>{}) << "seed " << seed;
  }
}

TEST_F(Cloning, AnOldCloneWaitsForTheOriginalThroughItsOwnRestarts) {
  Begin(1, 1);
  world_->PowerOff(original_);
  for (int start = 0; start < 3; ++start) {
    world_->KillAgent(kClone);
    world_->StartAgent(kClone);
    world_->RunFor(70s);
  }
  BootAfter(0s, original_);
  EXPECT_TRUE(OriginalWins());
  EXPECT_EQ(checker_.violations, std::vector<std::string>{});
}

TEST_F(Cloning, ACloneWaitsForAnOriginalThatHasShutDown) {
  Begin(1, 0);
  world_->Feed(original_, LeaveRequested{.at_once = true, .returns = true});
  world_->RunFor(15s);
  world_->PowerOff(original_);
  BootAfter(0s, kClone);
  world_->RunFor(90s);
  BootAfter(0s, original_);
  EXPECT_TRUE(OriginalWins());
  EXPECT_EQ(checker_.violations, std::vector<std::string>{});
}

TEST_F(Cloning, ADiskThatIsRestoredInPlaceServesAgain) {
  Begin(1, 1);
  world_->PowerOff(original_);
  world_->CloneDisk(original_, kClone);
  BootAfter(0s, original_);
  world_->RunFor(20s);
  EXPECT_FALSE(Serves(original_));
  EXPECT_TRUE(world_->RunUntilTrue(20s, [this] { return Serves(original_); }));
}

}  // namespace
}  // namespace hs::sim
