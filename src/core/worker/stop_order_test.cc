#include "core/worker/stop_order.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

namespace hs {
namespace {

TEST(StopOrder, CallersStopBeforeWhatTheyDependOn) {
  StopOrder order;
  order.Add({.name = "web", .depends_on = {{.service = "api"}}});
  order.Add({.name = "api", .depends_on = {{.service = "db", .optional = true}}});
  order.Add({.name = "torrent", .network_mode = "service:vpn"});
  order.Add({.name = "hen", .depends_on = {{.service = "egg"}}});
  order.Add({.name = "egg", .depends_on = {{.service = "hen"}, {.service = "db"}}});
  order.Add({.name = "web", .depends_on = {{.service = "cache"}}});
  struct Row {
    const char* why;
    std::set<std::string> running;
    std::set<std::string> needed;
  };
  const std::vector<Row> rows{
      {"through a service on another box, and by both versions", {"web", "db"}, {"api", "cache", "db"}},
      {"the caller has ended", {"api", "db"}, {"db"}},
      {"nothing calls it", {"db"}, {}},
      {"a network outlives its users", {"torrent", "vpn"}, {"vpn"}},
      {"a cycle stops together, before what it needs", {"hen", "egg", "db"}, {"db"}},
  };
  for (const Row& row : rows) EXPECT_EQ(order.NeededBy(row.running), row.needed) << row.why;
}

}  // namespace
}  // namespace hs
