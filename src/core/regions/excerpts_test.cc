#include "core/regions/excerpts.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

class Excerpts : public testing::Test {
 protected:
  static NodeId Box(std::uint8_t number) {
    NodeId id;
    id.bytes[0] = number;
    return id;
  }
  void Add(std::uint8_t number, NodeReport report, MemberState state = MemberState::kAlive,
           const char* version = "0.4.0") {
    Member member{.id = Box(number), .state = state};
    member.meta.Edit().version = version;
    members_.emplace(member.id, member);
    reports_[member.id] = {&(bodies_[number] = std::move(report)), 1};
  }

  const NodeReport idle_{.engines = {{.state = EngineState::kIdle, .knows = 7}}};
  const NodeReport serving_{.mirrors = {{.id = "0123456789abcdef", .state = MirrorState::kWriting}},
                            .engines = {{.generation = 5, .state = EngineState::kServing, .member = 1}}};
  MemberTable members_;
  NodeReports reports_;
  std::map<int, NodeReport> bodies_;
};

TEST_F(Excerpts, BoxesWithEqualStatusShareOneWhateverElseTheyReport) {
  NodeReport busy = idle_;
  busy.replicas.push_back({.service = "web"});
  Add(1, idle_);
  Add(2, serving_);
  Add(3, busy);
  const RegionReport summary{.excerpts = ExcerptsOf(members_, reports_)};
  EXPECT_EQ(summary.excerpts, (std::vector<ReportExcerpt>{{{Box(1), Box(3)}, idle_}, {{Box(2)}, serving_}}));

  const auto by_box = ExcerptsByBox(std::vector{&summary});
  ASSERT_EQ(by_box.size(), 3u);
  EXPECT_EQ(*by_box.at(Box(2)), serving_);
  EXPECT_EQ(*by_box.at(Box(3)), idle_);
}

TEST_F(Excerpts, NoneIsMadeOfABoxThatIsAwayOrElsewhereOrHasNoStatus) {
  Add(1, serving_, MemberState::kUnreachable);
  Add(2, {.replicas = {{.service = "web"}}});
  reports_[Box(3)] = {&serving_, 1};
  EXPECT_TRUE(ExcerptsOf(members_, reports_).empty());
}

TEST_F(Excerpts, TheyArriveOnlyWhileNoBoxOfAnOlderVersionIsPresent) {
  Add(1, idle_);
  Add(2, idle_, MemberState::kDead, "0.3.0");
  EXPECT_TRUE(ExcerptsArrive(members_));
  Add(3, idle_, MemberState::kAlive, "0.3.0");
  EXPECT_FALSE(ExcerptsArrive(members_));
}

}  // namespace
}  // namespace hs
