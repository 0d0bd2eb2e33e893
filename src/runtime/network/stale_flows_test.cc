#include "runtime/network/stale_flows.h"

#include <gtest/gtest.h>

#include "runtime/network/range.h"

namespace hs {
namespace {

TEST(StaleFlows, AreThoseThatTheRulesWouldLeadElsewhere) {
  const auto at = [](const char* text) { return *Endpoint::Parse(text); };
  Rules before;
  before.plan.first = NumberOf(at("10.80.0.0:1").ip);
  Rules rules = before;
  before.udp = {{at("0.0.0.0:53"), at("10.80.0.4:53")}};
  rules.udp = {{at("0.0.0.0:5514"), at("10.80.0.3:514")}};
  rules.datagrams = {{at("10.80.128.1:1").ip, at("10.80.0.3:1").ip}};
  const struct {
    const char* asked;
    const char* answers;
    bool stale;
  } rows[] = {
      {"192.0.2.1:5514", "10.80.0.3:514", false},  {"192.0.2.1:5514", "192.0.2.1:5514", true},
      {"192.0.2.1:5514", "10.80.0.2:514", true},   {"192.0.2.9:5514", "192.0.2.9:5514", false},
      {"192.0.2.1:53", "10.80.0.4:53", true},      {"192.0.2.1:7700", "192.0.2.1:7700", false},
      {"10.80.128.1:514", "10.80.0.3:514", false}, {"10.80.128.1:514", "10.80.0.2:514", true},
      {"10.80.128.2:514", "10.80.0.2:514", true},
  };
  for (const auto& row : rows) {
    EXPECT_EQ(IsStale({{}, at(row.asked), at(row.answers)}, {at("192.0.2.1:1").ip}, before, rules), row.stale)
        << row.asked << " answered by " << row.answers;
  }
}

TEST(ContainerRange, IsAFreePartOfTheOneThatIsAskedFor) {
  const Result<Subnet> asked = ParseContainerRange("172.30.0.0/15");
  ASSERT_TRUE(asked);
  const Subnet lower{asked->first, 16};
  EXPECT_EQ(ChooseRange({{lower}}, 0, *asked), asked->first + (1U << 16));
  EXPECT_EQ(ChooseRange({{lower}}, 0, lower), std::nullopt);
  for (const char* bad : {"172.30.0.0", "172.30.0.0/24", "172.30.1.0/16", "172.30.0.0/16x", "fd00::/16",
                          "127.0.0.0/16", "10.63.0.0/16", "/", ""})
    EXPECT_FALSE(ParseContainerRange(bad)) << bad;
}

}  // namespace
}  // namespace hs
