#include "runtime/door/whole_hosts.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(WholeHosts, AHostIsLeftOutWhereALaterRuleCouldApply) {
  DoorTable table{{{.name = "a", .http = HttpRoute{"Whole.test", "/"}},
                   {.name = "b", .http = HttpRoute{"tls.test", "/"}},
                   {.name = "c", .http = HttpRoute{"sleeps.test", "/"}},
                   {.name = "d", .http = HttpRoute{"split.test", "/"}},
                   {.name = "e", .http = HttpRoute{"split.test", "/api"}},
                   {.name = "f", .http = HttpRoute{"*.wild.test", "/"}},
                   {.name = "g", .http = HttpRoute{"", "/"}}}};
  table.services[1].tls.certificate = "own";
  table.services[2].may_sleep = true;
  EXPECT_EQ(WholeHostsOf(table, false), (Routes{{"whole.test", "b_a"}}));
  EXPECT_EQ(WholeHostsOf(table, true), (Routes{{"tls.test", "b_b"}, {"whole.test", "b_a"}}));

  DoorTable ruled = table;
  ruled.services[3].route_rules.emplace_back();
  EXPECT_TRUE(WholeHostsOf(ruled, true).empty());
  table.services[3].any_port = true;
  table.services[3].networks = {{"back", {}, true}};
  EXPECT_TRUE(WholeHostsOf(table, true).empty());
}

}  // namespace
}  // namespace hs
