#include "runtime/bus/nats_config.h"

#include <gmock/gmock.h>

namespace hs {
namespace {

TEST(NatsConfig, OnlyAnAccountWithAListenerImportsTheEvents) {
  const BusSettings settings{"s",
                             {{"audit", {"edge"}, {{"watcher", true}}, "3"},
                              {"blog", {}, {{"posts"}}, "2"},
                              {"shop", {"edge"}, {{"orders"}}, "1"}}};
  const std::string text = RenderNatsConfig(settings, NodeId{{1}}, {}).text;
  EXPECT_THAT(text, testing::HasSubstr(R"("blog": {imports: [],)"));
  EXPECT_THAT(text, testing::HasSubstr(R"("shop": {imports: [{stream)"));
}

}  // namespace
}  // namespace hs
