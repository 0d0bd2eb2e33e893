#include <gtest/gtest.h>

#include <algorithm>

#include "core/worker/supervisor.h"

namespace hs {
namespace {

// A database that runs, and is ordered to stop for a version with another image.
class SupervisorBeforeNewImage : public ::testing::Test {
 protected:
  static constexpr ReplicaId kOld{1};

  static ServiceSpec Version(std::uint8_t layer) {
    ServiceSpec spec{.name = "db", .health = {.kind = HealthKind::kNone}};
    spec.container.emplace().layers = {{.architecture = "amd64", .layers = {Digest{{layer}}}}};
    return spec;
  }
  void OrderStop() {
    wanted_.hash = HashOf(wanted_.spec);
    here_.SetRules(RulesOfServices({wanted_}));
    SliceReceived order;
    order.slice.assignments = {{kOld, "db", HashOf(Version(1)), kOld, "replaced"}};
    Hand(order);
  }
  void Hand(const SupervisorInput& input) {
    for (auto& output : here_.Step({now_, 0}, input)) said_.push_back(output);
  }
  void Run(Duration length) {
    for (const Time end = now_ + length; here_.NextDeadline() <= end; Hand(Tick{}))
      now_ = std::max(now_, here_.NextDeadline());
  }
  template <typename T>
  auto Count() const {
    return std::ranges::count_if(said_, [](const auto& output) { return std::holds_alternative<T>(output); });
  }
  bool Serves() const { return IsServing(here_.statuses().at(0)); }

  Time now_{1h};
  DesiredService wanted_{.spec = Version(2), .replicas = 1};
  Supervisor here_{
      Tunables{}, NodeId{}, {{.id = kOld, .spec = Version(1), .pid = 10, .alive = true}}, Prng(1), {now_, 0}};
  std::vector<SupervisorOutput> said_;
};

TEST_F(SupervisorBeforeNewImage, TheOldReplicaServesUntilTheImageIsFetchedAndUnpacked) {
  OrderStop();
  Hand(BundleFailed{Digest{{2}}, "no holder answers"});
  Run(1min);
  EXPECT_TRUE(Serves());
  EXPECT_GT(Count<NeedBundle>(), 1);
  EXPECT_EQ(Count<UnpackImage>(), 0);
  Hand(BundleReady{Digest{{2}}});
  Hand(ImageUnpacked{HashOf(Version(3))});
  Run(1min);
  EXPECT_TRUE(Serves());
  EXPECT_EQ(Count<UnpackImage>(), 1);
  Hand(ImageUnpacked{wanted_.hash});
  EXPECT_FALSE(Serves());
}

TEST_F(SupervisorBeforeNewImage, AnOrderThatOvertakesItsDocumentWaitsForIt) {
  SliceReceived order;
  order.slice.assignments = {{kOld, "db", HashOf(Version(1)), kOld, "replaced", {}, HashOf(wanted_.spec)}};
  Hand(order);
  Run(5s);
  EXPECT_TRUE(Serves());
  wanted_.hash = HashOf(wanted_.spec);
  here_.SetRules(RulesOfServices({wanted_}));
  Run(1min);
  EXPECT_TRUE(Serves());
  EXPECT_GT(Count<NeedBundle>(), 0);
  here_.SetRules({});
  Run(1min);
  EXPECT_FALSE(Serves());
}

TEST_F(SupervisorBeforeNewImage, AnImageThatDoesNotFitGetsTheSpaceOfTheOldOne) {
  OrderStop();
  Hand(BundleFailed{Digest{{2}}, "the disk is full", true});
  EXPECT_FALSE(Serves());
}

TEST_F(SupervisorBeforeNewImage, TheWaitEnds) {
  OrderStop();
  Run(11min);
  EXPECT_EQ(Count<SignalReplica>(), 1);
}

TEST_F(SupervisorBeforeNewImage, APersonsStopDoesNotWait) {
  OrderStop();
  wanted_.replicas = 0;
  OrderStop();
  EXPECT_FALSE(Serves());
}

TEST_F(SupervisorBeforeNewImage, AReplicaWhoseVolumeIsElsewhereDoesNotWait) {
  wanted_.group.box.bytes[0] = 7;
  OrderStop();
  EXPECT_FALSE(Serves());
}

}  // namespace
}  // namespace hs
