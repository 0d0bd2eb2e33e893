#include "api/stacks/calls.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <vector>

#include "api/call_test.h"

namespace hs {
namespace {

TEST(Calls, AWordOfAVariableCountsOnlyWhereAHostStands) {
  const struct {
    const char* name;
    const char* value;
    const char* hosts;
  } rows[] = {
      {"DATABASE_URL", "postgres://app:123@db:5432/shop", "db"},
      {"CACHE", "redis://cache/0", "cache"},
      {"PEERS", "a:9092,b:9092", "a b"},
      {"DB_HOST", "db", "db"},
      {"es_hosts", "a, b", "a b"},
      {"DSN", "user=app host=db dbname=shop", "db"},
      {"POSTGRES_USER", "db", ""},
      {"POSTGRES_DB", "app", ""},
      {"DIR", "/srv/db:1", ""},
      {"ADMIN", "", ""},
  };
  for (const auto& row : rows)
    EXPECT_EQ(fmt::format("{}", fmt::join(HostsInVariable(row.name, row.value), " ")), row.hosts)
        << row.value;
}

TEST(Calls, ComeFromRoutesPortsDependenciesAndVariables) {
  DesiredService web{.spec = TestService("web", 1), .stack = "shop"};
  web.spec.http = HttpRoute{"shop.example", "/"};
  web.spec.ports.push_back({.port = 81});
  web.spec.depends_on.push_back({.service = "shop-db"});
  web.spec.environment = {
      {"DB_HOST", "db"}, {"MAIL", "http://mail.internal"}, {"OWN", "http://web"}, {"WIKI", "http://wiki"}};
  DesiredService db{.spec = TestService("shop-db", 1), .stack = "shop"};
  db.spec.short_name = "db";
  const auto foreign = [](const char* name) {
    return DesiredService{.spec = TestService(name, 1), .stack = "blog"};
  };
  const std::vector<ServiceCall> expected = {{"", "web", CallKind::kRoute, "shop.example/"},
                                             {"", "web", CallKind::kPort, "81"},
                                             {"web", "shop-db", CallKind::kDependsOn, ""},
                                             {"web", "shop-db", CallKind::kVariable, "DB_HOST"},
                                             {"web", "mail", CallKind::kVariable, "MAIL"}};
  EXPECT_EQ(CallsOf({foreign("db"), foreign("mail"), db, web, foreign("wiki")}, "shop"), expected)
      << "the db of blog is not meant, and wiki shares no network";
  EXPECT_EQ(StatusOf(Ask(TestView(), "GET", "/v1/stacks/none/calls")), 404);
}

}  // namespace
}  // namespace hs
