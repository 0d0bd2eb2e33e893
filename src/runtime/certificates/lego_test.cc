#include "runtime/certificates/lego.h"

#include <gmock/gmock.h>

namespace hs {
namespace {

TEST(Lego, SettingsAreReadAsEditorsSaveThem) {
  EXPECT_EQ(ReadDnsSettings("\xef\xbb\xbf# mine\r\nexport A_1 = 'x=y z'\r\n\r\nB=\"$2\"\nC="),
            (DnsSettings{{"A_1", "x=y z"}, {"B", "$2"}, {"C", ""}}));
  const Result<DnsSettings> bare = ReadDnsSettings("A=1\nthe-token-alone\n");
  ASSERT_FALSE(bare);
  EXPECT_EQ(bare.error().message, "line 2 is not NAME=VALUE in UTF-8");
  EXPECT_FALSE(ReadDnsSettings("HOMEOSTAT_DNS_CHECK=off"));
}

TEST(Lego, EachReleaseGetsItsOwnWords) {
  const AcmeOrder order{.dns_provider = "ovh"};
  const DnsSettings unchecked{{"HOMEOSTAT_DNS_CHECK", "no"}};
  const auto four =
      ArgumentsOfLego(order, unchecked, "/x", ReleaseOfLego("run renew dnshelp --domains value"));
  EXPECT_EQ(four.back(), "run");
  EXPECT_THAT(four, ::testing::Contains("--dns.disable-cp"));
  const auto five =
      ArgumentsOfLego(order, unchecked, "/x", ReleaseOfLego("run dnshelp migrate --log.format"));
  EXPECT_EQ(five.front(), "run");
  EXPECT_THAT(five, ::testing::Contains("--dns.propagation.disable-ans"));
  EXPECT_THAT(five, ::testing::Not(::testing::Contains("--dns.disable-cp")));
}

TEST(Lego, OnlyARefusalOfTheAuthorityCountsAndNoKeyIsShown) {
  using Kind = OrderFailure::Kind;
  const AcmeOrder order{.dns_provider = "ovh", .dns_settings = "OVH_KEY=0123456789\n"};
  const std::string begin =
      "2026/01/31 12:00:00 [INFO] [a.test] acme: Obtaining bundled SAN certificate\n"
      "2026/01/31 12:00:01 Could not obtain certificates:\n\terror: one or more domains had a problem:\n";
  const struct {
    const char* last;
    const char* words;
    Kind kind;
  } rows[] = {
      {"[a.test] ovh: 0123456789 is wrong\n", "[a.test] ovh: (OVH_KEY) is wrong", Kind::kUnavailable},
      {"acme: error: 403 :: urn:ietf:params:acme:error:unauthorized :: No TXT\n", "No TXT", Kind::kRefused},
      {"acme: error: 503 :: urn:ietf:params:acme:error:serverInternal :: later\n", "later",
       Kind::kUnavailable},
      {R"(time=1 level=ERROR msg=Error error="one or more domains had a problem:\novh: \"0123456789\"\n")",
       R"x(problem: ovh: "(OVH_KEY)")x", Kind::kUnavailable},
      {R"(time=1 level=ERROR msg=Error error="resolve account by key: urn:ietf:params:acme:error:unauthorized")",
       "resolve account", Kind::kAccountClosed},
      {"2026/01/31 12:00:02 unrecognized DNS provider: ovh\n", "does not know the provider ovh",
       Kind::kUnavailable},
  };
  for (const auto& row : rows) {
    const OrderFailure failure = FailureOfLego(begin + row.last, order);
    EXPECT_THAT(failure.words, ::testing::HasSubstr(row.words));
    EXPECT_THAT(failure.words, ::testing::Not(::testing::HasSubstr("INFO")));
    EXPECT_EQ(failure.kind, row.kind) << row.last;
  }
}

}  // namespace
}  // namespace hs
