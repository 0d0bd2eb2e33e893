#include "core/firewall/openings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/firewall/verdict.h"

namespace hs::firewall {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const ContainerNet kNet{"hs-1", "hs-1t", "eth0", 10U << 24 | 77U << 16 | 1, 7704, {}};

// One base chain, whose rules have the handles 1, 2, ...
Ruleset Listed(const std::string& hook, const std::string& policy, const std::vector<std::string>& rules) {
  std::string text = "table inet f { # handle 9\n\tchain c { # handle 99\n\t\ttype filter hook " + hook +
                     " priority filter; policy " + policy + ";\n";
  for (std::size_t i = 0; i < rules.size(); ++i)
    text += "\t\t" + rules[i] + " # handle " + std::to_string(i + 1) + "\n";
  return ReadNft(text + "\t}\n}\n");
}

TEST(Firewall, AVerdictIsCertainOnlyWhereEveryConditionIsKnown) {
  const std::vector<std::pair<std::string, Verdict>> rows = {
      {"tcp dport 7700 counter accept", Verdict::kPasses},
      {"meta l4proto tcp tcp dport { 22, 7700-7703 }  counter accept", Verdict::kPasses},
      {"tcp dport vmap { 22 : drop, 7700 : accept }", Verdict::kPasses},
      {"udp dport 7700 accept", Verdict::kBlocked},
      {"tcp dport != 7700 accept", Verdict::kBlocked},
      {"iif \"lo\" accept", Verdict::kBlocked},
      {"ct state established,related accept", Verdict::kBlocked},
      {"ip6 saddr fe80::/10 accept", Verdict::kBlocked},
      {"log prefix \"accept it\"", Verdict::kBlocked},
      {"ip saddr 10.0.0.0/8 tcp dport 7700 accept", Verdict::kUncertain},
      {"tcp dport @open accept", Verdict::kUncertain},
      {"xt match \"recent\" accept", Verdict::kUncertain}};
  for (const auto& [rule, verdict] : rows)
    EXPECT_EQ(Judge(Listed("input", "drop", {rule}), {.port = 7700}), verdict) << rule;
}

TEST(Firewall, RulesGoBehindSpecificDropsAndBeforeTheGeneralOne) {
  EXPECT_THAT(OpenCommands(Listed("forward", "accept", {"ip daddr 192.0.2.1 drop"})[0], kNet), IsEmpty());
  EXPECT_THAT(
      OpenCommands(Listed("forward", "accept", {"ip daddr 192.0.2.1 drop", "log", "reject"})[0], kNet),
      HasSubstr("insert rule inet f c position 2 iifname \"hs-1\" counter accept"));
  EXPECT_THAT(OpenCommands(Listed("forward", "drop", {})[0], kNet),
              HasSubstr("add rule inet f c oifname \"hs-1\""));
}

TEST(Firewall, RulesAreKeptOnceAndOnlyOursAreRemoved) {
  const Table table = Listed("forward", "drop",
                             {"iifname \"hs-1\" accept", "oifname \"hs-1\"  counter accept",
                              "iifname \"hs-1\" accept", "iifname \"hs-1\" tcp dport 5432 accept"})[0];
  EXPECT_EQ(OpenCommands(table, kNet), "delete rule inet f c handle 3\n");
  EXPECT_EQ(CloseCommands(table, kNet),
            "delete rule inet f c handle 1\ndelete rule inet f c handle 2\ndelete rule inet f c handle 3\n");
}

TEST(Firewall, ADropThatNamesOurAddressesIsReportedAndStays) {
  const Ruleset rules = Listed("input", "accept", {"ip saddr 10.0.0.0/8 drop"});
  EXPECT_THAT(OpenCommands(rules[0], kNet), IsEmpty());
  EXPECT_THAT(Obstacles(rules, kNet), ElementsAre(HasSubstr("do not reach services by name")));
}

TEST(Firewall, LegacyRulesAreReportedUntilTheRemedyIsApplied) {
  const std::string policy = "-P FORWARD DROP\n";
  EXPECT_THAT(Obstacles({ReadLegacy(policy)}, kNet),
              ElementsAre(HasSubstr("iptables-legacy -I FORWARD -i hs-1 -j ACCEPT")));
  EXPECT_THAT(
      Obstacles({ReadLegacy(policy + "-A FORWARD -i hs-+ -j ACCEPT\n-A FORWARD -o hs-1 -j ACCEPT\n")}, kNet),
      IsEmpty());
}

TEST(Firewall, APublishedUdpPortIsClosedToTheSendersThatTheFirewallDrops) {
  const Ruleset rules =
      Listed("input", "drop",
             {"ip saddr 128.0.0.0/1 udp dport 53 accept", "iifname \"wg0\" accept", "udp dport 54 accept"});
  EXPECT_THAT(ClosedUdp(rules, 53), ElementsAre(ClosedPort{53, "*", {"wg0"}, {{0, 0x7fffffff}}}));
  EXPECT_THAT(ClosedUdp(rules, 54), IsEmpty());
}

TEST(Firewall, ATcpPortIsGuardedAlsoWhereARuleOnlyMayDrop) {
  const Ruleset rules = Listed("input", "accept", {"ip saddr @banned tcp dport 80 drop"});
  EXPECT_THAT(GuardedTcp(rules, 80), ElementsAre(ClosedPort{80, "*", {}, {{0, 0xffffffff}}}));
  EXPECT_THAT(GuardedTcp(rules, 81), IsEmpty());
}

}  // namespace
}  // namespace hs::firewall
