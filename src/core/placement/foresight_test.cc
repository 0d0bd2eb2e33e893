#include "core/placement/foresight.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/placement/test_world.h"

namespace hs {
namespace {

// What runs in a world that has come to rest, and the question what would run if something else were wanted.
struct Question {
  explicit Question(World& world)
      : foresight(world.now, world.tunables, world.members, world.drained, world.reports,
                  world.table.slices()) {}
  Foresight::Outcome Ask(const World& world) { return foresight.Ask(world.services, world.specs); }
  Foresight foresight;
};

int Count(const Foresight::Outcome& outcome, const std::string& service, SpecHash spec) {
  return static_cast<int>(std::ranges::count_if(outcome.places, [&](const auto& entry) {
    return entry.second.service == service && entry.second.spec == spec;
  }));
}

TEST(Foresight, ASettledClusterWouldStayAsItIs) {
  World w(3);
  w.Want(w.Spec("web", "1"), 4);
  w.Settle();
  Question question(w);
  const Foresight::Outcome outcome = question.Ask(w);
  EXPECT_TRUE(outcome.settled);
  EXPECT_TRUE(outcome.stopped.empty());
  ASSERT_EQ(outcome.places.size(), 4u);
  for (const auto& [id, place] : outcome.places) EXPECT_EQ(place.node, w.Where().at(id));
}

TEST(Foresight, ItComesToTheSameNumbersAndBoxesAsTheCluster) {
  World w(4);
  w.Want(w.Spec("web", "1"), 4);
  w.Want(w.Spec("old", "1"), 2);
  w.Settle();
  Question question(w);
  const Foresight::Outcome before = question.Ask(w);
  std::erase_if(w.services, [](const DesiredService& service) { return service.spec.name == "old"; });
  w.Want(w.Spec("web", "2"), 4);
  w.Want(w.Spec("api", "1"), 3);
  const Foresight::Outcome after = question.Ask(w);
  EXPECT_TRUE(after.settled);
  EXPECT_EQ(after.stopped.size(), before.places.size()) << "all four of web and both of old";
  w.Settle(300);
  for (const char* service : {"web", "api", "old"}) {
    for (const auto& spec : w.specs)
      EXPECT_EQ(Count(after, service, spec.first), w.Healthy(service, spec.first)) << service;
  }
  std::map<NodeId, int> foreseen, real;
  for (const auto& [id, place] : after.places) ++foreseen[place.node];
  for (const auto& [id, node] : w.Where()) ++real[node];
  EXPECT_EQ(foreseen, real);
}

TEST(Foresight, WhatFindsNoRoomIsShort) {
  World w(2);
  w.Settle();
  Question question(w);
  ServiceSpec big = w.Spec("big", "1");
  big.reserve.memory_bytes = std::uint64_t{5} << 30;
  w.Want(big, 3);
  const Foresight::Outcome outcome = question.Ask(w);
  EXPECT_EQ(outcome.places.size(), 2u);
  ASSERT_EQ(outcome.shortages.size(), 1u);
  EXPECT_EQ(outcome.shortages[0].missing, 1u);
}

TEST(Foresight, WaitingForOthersOrForTimeChangesNothingAboutThePlace) {
  World w(2);
  w.Want(w.Spec("web", "1"), 2);
  w.Settle();
  Question question(w);
  question.Ask(w);
  ServiceSpec web = w.Spec("web", "2");
  web.depends_on = {{"db", DependencyCondition::kCompleted}};
  web.update.monitor = 1h;
  w.Want(web, 2);
  const Foresight::Outcome outcome = question.Ask(w);
  EXPECT_TRUE(outcome.settled);
  EXPECT_EQ(Count(outcome, "web", HashOf(web)), 2);
}

}  // namespace
}  // namespace hs
