#include "core/placement/variants.h"

#include <gtest/gtest.h>

#include "core/model/architecture.h"
#include "core/placement/fleet.h"
#include "core/placement/test_world.h"

namespace hs {
namespace {

using Architectures = std::set<std::string>;

void SayArchitectures(World& w, const std::vector<std::string>& architectures) {
  int n = 0;
  for (const std::string& one : architectures)
    w.members[Box(++n)].meta.Edit().labels[kArchitectureLabel] = one;
}

ServiceSpec WithVariants(const Architectures& architectures, std::vector<Constraint> constraints = {}) {
  ServiceSpec spec{.name = "web"};
  spec.constraints = std::move(constraints);
  spec.container.emplace().image = "web:1";
  for (const std::string& architecture : architectures) spec.container->layers.push_back({architecture, {}});
  return spec;
}

Result<WantedVariants> WantedIn(const World& w, const ServiceSpec& spec,
                                const ServiceSpec* deployed = nullptr) {
  std::vector<Member> members;
  for (const auto& [id, member] : w.members) members.push_back(member);
  return WantVariants(spec, deployed, members, "laptop");
}

TEST(Variants, TheBoxesThatMayRunAServiceDecide) {
  World w(3);
  EXPECT_EQ(WantedIn(w, WithVariants({}))->needed, Architectures{"laptop"}) << "no box says its own";
  SayArchitectures(w, {"amd64", "arm64"});
  w.SetState(2, MemberState::kDead);
  const auto needed = [&](std::vector<Constraint> constraints) {
    return WantedIn(w, WithVariants({}, std::move(constraints))).value().needed;
  };
  EXPECT_EQ(needed({}), (Architectures{"amd64", "arm64"})) << "a box that is away comes back";
  EXPECT_EQ(needed({{"node.hostname", "n2", true}}), Architectures{"arm64"});
  EXPECT_EQ(needed({{"node.hostname", "n9", true}}), Architectures{"amd64"}) << "a box that is yet to come";
  EXPECT_EQ(needed({{kArchitectureOfBox, "amd64", false}}), Architectures{"arm64"});
  EXPECT_EQ(needed({{kArchitectureOfBox, "s390x", true}}), Architectures{"s390x"});
  w.members[Box(2)].meta.Edit().labels["homeostat.worker"] = "never";
  EXPECT_EQ(needed({}), Architectures{"amd64"});
  EXPECT_FALSE(
      WantedIn(w, WithVariants({}, {{kArchitectureOfBox, "arm", true}, {kArchitectureOfBox, "arm", false}})));
}

TEST(Variants, OneStaysAfterItsLastBoxUntilTheImageIsAnother) {
  World w(2);
  SayArchitectures(w, {"amd64", "arm64"});
  w.SetState(2, MemberState::kLeft);
  ServiceSpec deployed = WithVariants({"amd64", "arm64"});
  EXPECT_EQ(WantedIn(w, WithVariants({}), &deployed)->needed, Architectures{"amd64"});
  EXPECT_EQ(WantedIn(w, WithVariants({}), &deployed)->kept, Architectures{"arm64"});
  EXPECT_EQ(WantedIn(w, WithVariants({}, {{kArchitectureOfBox, "amd64", true}}), &deployed)->kept,
            Architectures{});
  deployed.container->image = "web:0";
  EXPECT_EQ(WantedIn(w, WithVariants({}), &deployed)->kept, Architectures{});
}

TEST(Variants, ReplicasRunOnlyWhereTheirImageHasAVariant) {
  World w(3);
  SayArchitectures(w, {"amd64", "arm64", "amd64"});
  w.Want(WithVariants({"arm64"}), 3);
  w.Settle();
  EXPECT_EQ(w.On(2), 3);
  World none(1);
  SayArchitectures(none, {"amd64"});
  none.Want(WithVariants({"arm64"}), 1);
  none.Plan();
  ASSERT_EQ(none.draft.shortages.size(), 1U);
  EXPECT_EQ(none.draft.shortages[0].reason, "of 1 boxes 1 cannot run its image, which is for arm64");
  EXPECT_EQ(none.draft.shortages[0].of, ShortOf::kFitting);
}

TEST(Variants, ABoxThatSaysNoArchitectureFitsEverything) {
  World w(1);
  const Member& box = w.members[Box(1)];
  EXPECT_TRUE(Fleet::Matches(box, WithVariants({"arm64"}, {{kArchitectureOfBox, "arm64", true}})));
  EXPECT_FALSE(Fleet::Matches(box, WithVariants({}, {{kSystemOfBox, "linux", false}})));
}

}  // namespace
}  // namespace hs
