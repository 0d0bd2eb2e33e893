#include "core/alerting/alert_outbox.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "core/alerting/alert_events.h"

namespace hs {
namespace {

// An outbox that steps every 5 s, and three destinations that are named after what they want.
class AlertOutboxTest : public ::testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  static Alert Web(Severity severity, bool is_silenced = false) {
    return {.key = "service/web", .title = "web", .severity = severity, .is_silenced = is_silenced};
  }

  void Pass(Duration span, const std::vector<Alert>& alerts) {
    for (const Time end = now_ + span; now_ < end; now_ += 5s) {
      for (AlertCall& call : outbox_.Step(now_, 0, destinations_, alerts)) open_.push_back(std::move(call));
      std::erase_if(open_, [&](const AlertCall& call) { return Answer(call); });
    }
  }

  bool Answer(const AlertCall& call) {
    const std::string& name = call.address.name;
    if (hanging_.contains(name)) return false;
    const bool begun = call.message.kind == AlertMessage::Kind::kBegun;
    if (!failing_.contains(name))
      got_[name].emplace_back(begun ? ToString(call.message.alert.severity) : "ended");
    outbox_.RecordResult(now_, call.id, name, !failing_.contains(name));
    return true;
  }

  void ChangeLeader() {
    const std::vector<ToldAlert> sent = outbox_.ToStore(members_);
    outbox_ = AlertOutbox(Time{});
    outbox_.RestoreSent(sent);
  }

  Time now_ = Time{} + 1000s;
  AlertOutbox outbox_{Time{}};
  std::vector<AlertDestination> destinations_{{{.name = "phone"}, Severity::kCritical},
                                              {{.name = "mail"}, Severity::kWarning},
                                              {{.name = "log"}, Severity::kInfo}};
  MemberTable members_;
  std::set<std::string> failing_, hanging_;
  std::vector<AlertCall> open_;
  std::map<std::string, Lines> got_;
};

TEST_F(AlertOutboxTest, AnAlertAndItsEndReachTheDestinationsThatWantIt) {
  for (const Severity severity : {Severity::kInfo, Severity::kWarning, Severity::kCritical}) {
    Pass(5min, {Web(severity)});
    ChangeLeader();
    Pass(5min, {});
  }
  EXPECT_EQ(got_["phone"], (Lines{"critical", "ended"}));
  EXPECT_EQ(got_["mail"], (Lines{"warning", "ended", "critical", "ended"}));
  EXPECT_EQ(got_["log"], (Lines{"info", "ended", "warning", "ended", "critical", "ended"}));
  EXPECT_TRUE(outbox_.sent().empty());
}

TEST_F(AlertOutboxTest, ARiseIsSentOnceAndAFallIsNot) {
  for (int i = 0; i < 2; ++i) {
    Pass(5min, {Web(Severity::kWarning)});
    Pass(5min, {Web(Severity::kCritical)});
    ChangeLeader();
  }
  Pass(5min, {Web(Severity::kInfo)});
  Pass(5min, {});
  EXPECT_EQ(got_["phone"], (Lines{"critical", "ended"}));
  EXPECT_EQ(got_["mail"], (Lines{"warning", "critical", "ended"}));
}

TEST_F(AlertOutboxTest, AnOutageAfterALongDegradationIsSentAgain) {
  for (int i = 0; i < 2; ++i) {
    Pass(5min, {Web(Severity::kCritical)});
    Pass(11min, {Web(Severity::kWarning)});
  }
  Pass(5min, {});
  EXPECT_EQ(got_["phone"], (Lines{"critical", "critical", "ended"}));
}

TEST_F(AlertOutboxTest, AnAlertWhoseResolutionNoDestinationAcceptsIsNotUnresolved) {
  Pass(5min, {Web(Severity::kWarning)});
  failing_ = {"mail", "log"};
  Pass(30s, {});
  EXPECT_EQ(outbox_.Unresolved().size(), 1U);
  Pass(1min, {});
  EXPECT_EQ(outbox_.sent().size(), 1U);
  EXPECT_TRUE(outbox_.Unresolved().empty());
}

TEST_F(AlertOutboxTest, ABriefRiseWakesNobody) {
  for (int i = 0; i < 10; ++i) {
    Pass(5min, {Web(Severity::kWarning)});
    Pass(30s, {Web(Severity::kCritical)});
  }
  EXPECT_EQ(got_["phone"], Lines{});
  EXPECT_EQ(got_["mail"], Lines{"warning"});
}

TEST_F(AlertOutboxTest, ThePatienceOfARisenAlertCountsFromTheStartOfTheProblem) {
  Alert lost = Web(Severity::kWarning);
  lost.patience = 1h;
  Pass(10min, {Web(Severity::kInfo)});
  Pass(49min, {lost});
  EXPECT_EQ(got_["mail"], Lines{});
  Pass(2min, {lost});
  EXPECT_EQ(got_["mail"], Lines{"warning"});
}

TEST_F(AlertOutboxTest, AnAlertThatNobodyWantsIsNotRecorded) {
  destinations_.resize(1);
  Pass(5min, {Web(Severity::kWarning)});
  EXPECT_TRUE(outbox_.sent().empty());
  destinations_.push_back({{.name = "mail"}});
  Pass(10s, {Web(Severity::kWarning)});
  EXPECT_EQ(got_["mail"], Lines{"warning"});
}

TEST_F(AlertOutboxTest, AnAlertOfAnOlderReleaseIsNotRepeatedAndEndsEverywhere) {
  outbox_.RestoreSent({{"service/web", "web", 1}});
  Pass(5min, {Web(Severity::kCritical)});
  Pass(5min, {});
  for (const char* name : {"phone", "mail", "log"}) EXPECT_EQ(got_[name], Lines{"ended"}) << name;
}

TEST_F(AlertOutboxTest, ADestinationThatMissedTheAlertGetsNoEnd) {
  failing_ = {"log"};
  Pass(5min, {Web(Severity::kWarning)});
  destinations_.push_back({{.name = "late"}});
  Pass(2min, {});
  failing_.clear();
  Pass(20min, {});
  EXPECT_EQ(got_["mail"], (Lines{"warning", "ended"}));
  EXPECT_EQ(got_["log"], Lines{});
  EXPECT_EQ(got_["late"], Lines{});
}

TEST_F(AlertOutboxTest, ADestinationThatAcceptsLateGetsTheEndToo) {
  hanging_ = {"log"};
  Pass(65s, {Web(Severity::kWarning)});
  Pass(70s, {});
  hanging_.clear();
  Pass(1min, {});
  EXPECT_EQ(got_["mail"], (Lines{"warning", "ended"}));
  EXPECT_EQ(got_["log"], (Lines{"warning", "ended"}));
}

TEST_F(AlertOutboxTest, TheNextLeaderSendsWhatOneDestinationStillLacks) {
  for (const std::vector<Alert>& alerts :
       {std::vector{Web(Severity::kWarning)}, {Web(Severity::kCritical)}, {}}) {
    failing_ = {"mail"};
    Pass(5min, alerts);
    ChangeLeader();
    failing_.clear();
    Pass(5min, alerts);
  }
  EXPECT_EQ(got_["mail"], (Lines{"warning", "critical", "ended"}));
  EXPECT_EQ(got_["log"], got_["mail"]);
  EXPECT_TRUE(outbox_.ToStore(members_).empty());
}

TEST_F(AlertOutboxTest, AnOwedResolutionNeitherHidesNorEndsTheNextOutage) {
  Pass(5min, {Web(Severity::kWarning)});
  failing_ = {"mail"};
  Pass(5min, {});
  ChangeLeader();
  failing_.clear();
  Pass(20min, {Web(Severity::kWarning)});
  EXPECT_EQ(got_["log"], (Lines{"warning", "ended", "warning"}));
  EXPECT_EQ(got_["mail"], (Lines{"warning", "warning"}));
}

TEST_F(AlertOutboxTest, AnOwedRiseIsDroppedOnceTheSeverityHasFallen) {
  Pass(5min, {Web(Severity::kWarning)});
  failing_ = {"mail"};
  Pass(5min, {Web(Severity::kCritical)});
  Pass(11min, {Web(Severity::kWarning)});
  failing_.clear();
  Pass(20min, {Web(Severity::kWarning)});
  EXPECT_EQ(got_["mail"], Lines{"warning"});
}

TEST_F(AlertOutboxTest, AnOwedResolutionIsNotStoredWhereAnOlderReleaseMayLead) {
  Pass(5min, {Web(Severity::kWarning)});
  failing_ = {"mail"};
  Pass(5min, {});
  members_[NodeId{}].meta.Edit().version = "0.6.0";
  EXPECT_EQ(outbox_.ToStore(members_).size(), 1U);
  members_[NodeId{}].meta.Edit().version = "0.5.0";
  EXPECT_TRUE(outbox_.ToStore(members_).empty());
}

TEST_F(AlertOutboxTest, NothingStaysOwedToADestinationThatIsRemovedOrKeepsFailing) {
  Pass(5min, {Web(Severity::kCritical)});
  failing_ = {"mail", "log"};
  Pass(5min, {});
  destinations_.pop_back();
  Pass(5s, {});
  EXPECT_EQ(outbox_.ToStore(members_).at(0).owed, Lines{"mail"});
  Pass(2h, {});
  EXPECT_TRUE(outbox_.ToStore(members_).empty());
}

TEST_F(AlertOutboxTest, ARetryNeverFollowsAHigherSeverity) {
  failing_ = {"log"};
  Pass(5min, {Web(Severity::kWarning)});
  Pass(2min, {Web(Severity::kCritical)});
  failing_.clear();
  Pass(20min, {Web(Severity::kCritical)});
  EXPECT_EQ(got_["log"], Lines{"critical"});
}

TEST_F(AlertOutboxTest, AnAlertWhoseRecipientsAreRemovedStillEnds) {
  Pass(5min, {Web(Severity::kInfo)});
  destinations_.pop_back();
  Pass(5min, {});
  EXPECT_TRUE(outbox_.sent().empty());
  EXPECT_EQ(got_["mail"], Lines{});
}

TEST_F(AlertOutboxTest, OnlyAProblemThatOutlastsItsSilenceIsSent) {
  Pass(5min, {Web(Severity::kCritical, true)});
  Pass(5min, {});
  Pass(5min, {Web(Severity::kCritical, true)});
  EXPECT_TRUE(got_.empty());
  Pass(5s, {Web(Severity::kCritical)});
  EXPECT_EQ(got_["phone"], Lines{"critical"});
}

TEST_F(AlertOutboxTest, ASilenceMutesRisesAndRetriesButNeitherFakesNorMutesAnEnd) {
  failing_ = {"log"};
  Pass(2min, {Web(Severity::kWarning)});
  failing_.clear();
  Pass(20min, {Web(Severity::kCritical, true)});
  EXPECT_EQ(got_["mail"], Lines{"warning"});
  Pass(5min, {});
  EXPECT_EQ(got_["mail"], (Lines{"warning", "ended"}));
  EXPECT_EQ(got_["log"], Lines{});
  EXPECT_EQ(got_["phone"], Lines{});
}

TEST_F(AlertOutboxTest, ASilencedProblemStillBecomesAnEvent) {
  AlertEvents events(Time{});
  std::size_t count = 0;
  for (Time now = now_; now < now_ + 5min; now += 5s)
    count += events.Step(now, 1, {Web(Severity::kCritical, true)}).size();
  EXPECT_EQ(count, 1U);
}

}  // namespace
}  // namespace hs
