#include "runtime/bus/nats_config.h"

#include <gmock/gmock.h>

namespace hs {
namespace {

TEST(NatsConfig, OnlyListenersOfOpenAccountsAreInTheAccountOfTheEvents) {
  const BusSettings settings{"s",
                             {{"audit", {"edge"}, {{"watcher", true}}, "3"},
                              {"blog", {}, {{"posts", true}}, "2"},
                              {"shop", {"edge"}, {{"orders"}}, "1"}}};
  const std::string text = RenderNatsConfig(settings, NodeId{{1}}, {}, {"blog"}).text;
  const std::string events = text.substr(text.find("EVENTS:"));
  EXPECT_THAT(events, testing::HasSubstr(R"("events.watcher")"));
  EXPECT_THAT(events, testing::Not(testing::ContainsRegex("orders|posts")));
  EXPECT_THAT(text, testing::Not(testing::HasSubstr("import")));
}

}  // namespace
}  // namespace hs
