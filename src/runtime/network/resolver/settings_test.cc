#include "runtime/network/resolver/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs::dns {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Settings OnBox(std::string_view text, std::string_view hostname = "box", std::string_view own = "") {
  return Combine(CompleteForBox(ParseResolvConf(text), hostname), ParseResolvConf(own));
}

TEST(DnsSettings, TheFirstThreeValidServersCount) {
  EXPECT_THAT(
      OnBox("#nameserver 10.0.0.9\nnameserver nonsense\n nameserver 10.0.0.8\nnameserver\t10.0.0.1 # ours\n"
            "nameserver fe80::1%eth0\nnameserver ::1\nnameserver 10.0.0.4")
          .servers,
      ElementsAre("10.0.0.1", "fe80::1%eth0", "::1"));
  EXPECT_THAT(OnBox("search a\n").servers, ElementsAre("127.0.0.1"));
}

TEST(DnsSettings, TheLastSearchOrDomainLineCountsAndElseTheHostname) {
  EXPECT_THAT(OnBox("domain a\nsearch B.example. c\n").search, ElementsAre("b.example", "c"));
  EXPECT_THAT(OnBox("search b c\ndomain a d\nsearch\n").search, ElementsAre("a"));
  EXPECT_THAT(OnBox("", "box.corp.example").search, ElementsAre("corp.example"));
  EXPECT_THAT(OnBox("search .\n", "box.corp.example").search, IsEmpty());
}

TEST(DnsSettings, OptionsHaveTheLimitsOfGlibc) {
  const Settings settings = OnBox("options ndots:99 timeout:99 rotate\noptions attempts:99 use-vc unknown\n");
  EXPECT_EQ(settings.ndots, 15);
  EXPECT_EQ(settings.timeout.count(), 30);
  EXPECT_EQ(settings.attempts, 5);
  EXPECT_TRUE(settings.rotate && settings.use_tcp);
  EXPECT_EQ(OnBox("options timeout:0").timeout.count(), 1);
}

TEST(DnsSettings, EachKeyOfAServiceReplacesOnlyItsOwnPart) {
  const std::string_view box = "nameserver 10.0.0.1\nsearch a\noptions ndots:2 timeout:3\n";
  const Settings settings = OnBox(box, "box", "nameserver 10.0.0.2\noptions timeout:1\n");
  EXPECT_THAT(settings.servers, ElementsAre("10.0.0.2"));
  EXPECT_THAT(settings.search, ElementsAre("a"));
  EXPECT_EQ(settings.ndots, 2);
  EXPECT_EQ(settings.timeout.count(), 1);
  EXPECT_THAT(OnBox(box, "box", "search .\n").search, IsEmpty());
}

}  // namespace
}  // namespace hs::dns
