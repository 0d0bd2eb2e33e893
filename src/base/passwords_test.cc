#include "base/passwords.h"

#include <gtest/gtest.h>

#include "base/quote.h"

namespace hs {
namespace {

TEST(Passwords, OnlyThePasswordOfAScriptIsHidden) {
  const std::pair<const char*, const char*> rows[] = {
      {"redis-server --requirepass frog --port 1", "redis-server --requirepass (hidden) --port 1"},
      {"app --password 'two words'; ls", "app --password '(hidden)'; ls"},
      {"mysql -p'frog' shop", "mysql -p'(hidden)' shop"},
      {"jdbc:x://db/?password=frog&ssl=1", "jdbc:x://db/?password=(hidden)&ssl=1"},
      {"curl -H 'X-Api-Key: frog' web", "curl -H 'X-Api-Key: (hidden)' web"}};
  for (const auto& [script, shown] : rows) EXPECT_EQ(Passwords().HideInText(script), shown);
  for (const char* plain :
       {"mkdir -p /a; ls -a /a", "redis-cli -a \"$REDIS_PASSWORD\" ping", "http://auth:80/", "app --token",
        "cat: /run/secrets/key: No such file", "password=", "key='", "=", "://", "mysql -p shop"})
    EXPECT_EQ(Passwords().HideInText(plain), plain);
}

TEST(Passwords, KnownOnesAreHiddenInOutputAlsoWhenShortOrCut) {
  Passwords known;
  known.AddVariable("DATABASE_URL", "postgres://shop:open-sesame@db/shop");
  known.AddCommand({"app", "--password", "cat"});
  EXPECT_EQ(known.HideInText("n-sesame, open-sesame, cat, category"),
            "(hidden), (hidden), (hidden), category");
  EXPECT_EQ(RevealQuotes(known.HideInQuotes("cat: " + MarkQuote("cat"))), "cat: (hidden)");
}

}  // namespace
}  // namespace hs
