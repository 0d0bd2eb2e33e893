#include "core/incidents/incident.h"

#include <gtest/gtest.h>

#include <deque>

namespace hs::incidents {
namespace {

using SubjectNames = std::set<std::string>;

class IncidentGrouping : public testing::Test {
 protected:
  IncidentGrouping() {
    for (int box = 1; box <= 3; ++box) present_.boxes[Id(box)] = "n" + std::to_string(box);
  }
  static NodeId Id(int box) { return *NodeId::FromHex(std::string(NodeId{}.Hex().size(), "0123"[box])); }
  void At(WallMs second, int box, const char* kind, const char* subject, Reason reason = {}) {
    events_.push_back(
        &kept_.emplace_back(Event{second * 1000, Id(box), kind, subject, "", std::move(reason)}));
  }
  void Restart(WallMs second, int box, WallMs record_ended) {
    At(second, box, "node.restarted", present_.boxes[Id(box)].c_str(),
       {ReasonCode::kRecordEnded, std::to_string(record_ended * 1000)});
  }
  std::vector<Cause> Causes() {
    found_ = Group(events_, present_, bursts_);
    AddRecoveries(events_, found_);
    std::vector<Cause> causes;
    for (const Incident& incident : found_) causes.push_back(incident.cause);
    return causes;
  }

  void Shop() {
    present_.now_ms = 10'000'000;
    present_.stacks = {{"db", "shop"}, {"worker", "shop"}, {"web", "shop"}, {"blog", "blog"}};
    present_.dependencies["worker"] = {"db"};
    present_.users_of_volume["data"] = {"db"};
    present_.replicas = {"db-00000002"};
  }
  void Fail(const char* service, WallMs from, WallMs to, double refused, double errors) {
    bursts_.push_back({service, from * 1000, from * 1000 + 5000, to * 1000, refused, errors});
  }

  Present present_;
  std::vector<Burst> bursts_;
  std::deque<Event> kept_;
  std::vector<const Event*> events_;
  std::vector<Incident> found_;
};

TEST_F(IncidentGrouping, ASilentBoxExplainsItsConsequencesButNotALaterCrash) {
  present_.users_of_volume["data"] = {"db"};
  present_.dependencies["api"] = {"db"};
  At(99, 1, "route.detour", "n2");
  At(100, 1, "member.unreachable", "n2");
  At(100, 3, "member.unreachable", "n2");
  At(100, 1, "plan.lost", "web-00000001");
  At(101, 3, "replica.running", "web-00000002");
  At(102, 3, "mirror.writer", "data");
  At(103, 3, "replica.running", "db-00000002");
  At(110, 1, "replica.backoff", "api-00000001");
  At(500, 3, "replica.backoff", "web-00000002");
  At(940, 1, "member.alive", "n2");
  ASSERT_EQ(Causes(), (std::vector{Cause::kBoxSilent, Cause::kCrash}));
  EXPECT_EQ(found_[0].end_ms, 940'000);
  EXPECT_EQ(found_[0].services.at("web").recovered_ms, 101'000);
  EXPECT_EQ(found_[0].services.at("db").remedy, Remedy::kFailedOver);
  EXPECT_FALSE(found_[1].end_ms) << "no event shows a recovery";
}

TEST_F(IncidentGrouping, BothSidesOfAPartitionAreOneIncidentThatEndsWithoutEveryReturn) {
  At(100, 3, "member.unreachable", "n1");
  At(101, 1, "member.unreachable", "n3");
  At(112, 3, "member.unreachable", "n2");
  At(200, 1, "member.alive", "n3");
  At(300, 1, "member.agent-down", "n2");
  present_.absent_boxes = {"n2"};
  ASSERT_EQ(Causes(), (std::vector{Cause::kPartition, Cause::kAgentDown}));
  EXPECT_EQ(found_[0].subjects, SubjectNames{"n3"});
  EXPECT_EQ(found_[0].end_ms, 200'000);
  EXPECT_TRUE(found_[1].ongoing);
}

TEST_F(IncidentGrouping, ACrashALostBoxAndAPowerCutAreThree) {
  At(98, 3, "replica.backoff", "worker-00000001");
  At(100, 1, "member.unreachable", "n3");
  Restart(500, 1, 200);
  At(501, 1, "replica.backoff", "web-00000001");
  At(503, 1, "member.unreachable", "n2");
  At(503, 1, "member.unreachable", "n3");
  Restart(530, 2, 190);
  present_.absent_boxes = {"n3"};
  ASSERT_EQ(Causes(), (std::vector{Cause::kCrash, Cause::kBoxSilent, Cause::kClusterDown}));
  EXPECT_TRUE(found_[1].ongoing);
  EXPECT_EQ(found_[2].begin_ms, 200'000);
  EXPECT_EQ(found_[2].end_ms, 530'000);
}

TEST_F(IncidentGrouping, BoxesThatLosePowerOneAfterAnotherAreOneIncident) {
  At(100, 1, "member.unreachable", "n3");
  At(104, 1, "member.unreachable", "n2");
  Restart(200, 1, 108);
  Restart(201, 2, 103);
  Restart(202, 3, 99);
  ASSERT_EQ(Causes(), std::vector{Cause::kClusterDown});
  EXPECT_EQ(found_[0].begin_ms, 100'000);
}

TEST_F(IncidentGrouping, ABoxThatWasReplacedJustBeforeAPowerCutStaysItsOwnIncident) {
  At(100, 1, "member.dead", "n3");
  At(100, 1, "plan.lost", "web-00000001");
  At(100, 1, "plan.start", "web-00000002");
  At(101, 2, "replica.running", "web-00000002");
  Restart(102, 1, 99);
  Restart(102, 2, 99);
  At(103, 1, "member.unreachable", "n3");
  EXPECT_EQ(Causes(), (std::vector{Cause::kBoxDown, Cause::kClusterDown}));
  Restart(104, 3, 99);
  ASSERT_EQ(Causes(), (std::vector{Cause::kBoxDown, Cause::kClusterDown}));
  EXPECT_EQ(found_[0].services.at("web").recovered_ms, 101'000);
  EXPECT_EQ(found_[0].end_ms, 104'000);
  EXPECT_EQ(found_[1].end_ms, 102'000);
  events_.erase(events_.begin() + 3);
  EXPECT_EQ(Causes(), std::vector{Cause::kClusterDown}) << "the power failed before a replacement ran";
}

TEST_F(IncidentGrouping, TheReturnOfAnEarlierLossDoesNotProlongAPowerCut) {
  At(100, 1, "member.dead", "n3");
  Restart(210, 1, 200);
  Restart(211, 2, 200);
  Restart(500, 3, 99);
  ASSERT_EQ(Causes(), (std::vector{Cause::kBoxDown, Cause::kClusterDown}));
  EXPECT_EQ(found_[1].end_ms, 211'000);
}

TEST_F(IncidentGrouping, AnAlertIsOneIncidentAcrossControllersAndANewOneAfterItsEnd) {
  const Reason lasted{ReasonCode::kFailingFor, "60000", "no certificate"};
  At(160, 1, "alert.raised", "certificate/a.test", lasted);
  At(9000, 2, "role.controller", "n2");
  At(9020, 2, "alert.raised", "certificate/a.test", lasted);
  At(9160, 2, "alert.cleared", "certificate/a.test", lasted);
  At(9500, 2, "alert.raised", "certificate/a.test", lasted);
  At(9600, 2, "job.failed", "resize");
  present_.alerts["certificate/a.test"] = "";
  ASSERT_EQ(Causes(), (std::vector{Cause::kAlert, Cause::kAlert, Cause::kJob}));
  EXPECT_EQ(found_[0].subjects, SubjectNames{"a.test"});
  EXPECT_EQ(found_[0].begin_ms, 100'000);
  EXPECT_EQ(found_[0].end_ms, 9'100'000);
  EXPECT_TRUE(found_[1].ongoing);
}

TEST_F(IncidentGrouping, AnAlertThatAnIncidentExplainsIsNoSecondLine) {
  const Reason lasted{ReasonCode::kFailingFor, "60000"};
  At(100, 1, "replica.backoff", "web-00000001");
  At(101, 1, "plan.short", "big");
  At(160, 1, "alert.raised", "service/web", lasted);
  At(161, 1, "alert.raised", "service/big", lasted);
  At(460, 1, "alert.cleared", "service/big", lasted);
  At(1000, 1, "member.dead", "n3");
  At(1060, 1, "alert.raised", "survival/data", lasted);
  At(1061, 1, "alert.raised", "pool/cloud", lasted);
  At(1062, 1, "service.failing", "api", lasted);
  At(1100, 1, "member.alive", "n3");
  At(1500, 1, "service.recovered", "api");
  ASSERT_EQ(Causes(), (std::vector{Cause::kCrash, Cause::kShortage, Cause::kBoxDown, Cause::kAlert}));
  EXPECT_EQ(found_[1].end_ms, 400'000);
  EXPECT_EQ(found_[2].failing_until_ms, 1'500'000);
}

TEST_F(IncidentGrouping, APowerCutExplainsEjectionsOnlyWhileTheReplicasStart) {
  for (int box = 1; box <= 3; ++box) Restart(200, box, 190);
  At(205, 1, "replica.ejected", "api-00000001");
  At(240, 1, "replica.backoff", "worker-00000001");
  At(251, 1, "replica.ejected", "web-00000001");
  ASSERT_EQ(Causes(), (std::vector{Cause::kClusterDown, Cause::kSickReplica}));
  EXPECT_EQ(found_[1].subjects, SubjectNames{"web"});
}

TEST_F(IncidentGrouping, ASurvivorDisprovesAPowerCut) {
  At(100, 1, "member.unreachable", "n2");
  At(101, 1, "member.unreachable", "n3");
  Restart(200, 2, 90);
  At(200, 1, "member.alive", "n2");
  Restart(201, 3, 90);
  ASSERT_EQ(Causes(), std::vector{Cause::kBoxSilent});
  EXPECT_EQ(found_[0].subjects, (SubjectNames{"n2", "n3"}));
}

TEST_F(IncidentGrouping, KillsHoursApartAreOneLeak) {
  for (const WallMs second : {100, 7000, 14'000}) {
    At(second, 1, "replica.backoff", "worker-00000001");
    At(second, 1, "memory.killed", "worker-00000001", {ReasonCode::kMemoryKill, "worker"});
    At(second + 1, 1, "replica.running", "worker-00000001");
  }
  ASSERT_EQ(Causes(), std::vector{Cause::kMemory});
  EXPECT_EQ(found_[0].count, 3u);
  EXPECT_EQ(found_[0].end_ms, 14'001'000);
  present_.replicas = {"worker-00000001"};
  present_.now_ms = 20'000'000;
  EXPECT_TRUE(Group(events_, present_)[0].ongoing);
  present_.now_ms = 30'000'000;
  EXPECT_FALSE(Group(events_, present_)[0].ongoing) << "the next kill is overdue";
}

TEST_F(IncidentGrouping, ABadVersionExplainsItsCrashes) {
  At(100, 1, "replica.backoff", "web-00000001");
  At(110, 1, "replica.backoff", "web-00000001");
  At(120, 2, "rollout.stopped", "web");
  At(120, 2, "rollout.back", "web");
  ASSERT_EQ(Causes(), std::vector{Cause::kBadVersion});
  EXPECT_EQ(found_[0].services.at("web").remedy, Remedy::kRolledBack);
}

TEST_F(IncidentGrouping, ADeployOrRollbackSeparatesFailures) {
  present_.stacks["web"] = "shop";
  At(100, 1, "rollout.stopped", "web");
  At(110, 1, "intent.deploy", "shop");
  At(120, 1, "version.worse", "web");
  At(121, 1, "rollout.back", "web");
  At(200, 1, "service.failing", "web", {ReasonCode::kFailingFor, "50000"});
  EXPECT_EQ(Causes(), (std::vector{Cause::kBadVersion, Cause::kBadVersion, Cause::kRequestsFail}));
}

TEST_F(IncidentGrouping, FailuresOfSuccessiveReplicasAreOneIncident) {
  present_.cron_jobs = {"tick"};
  At(100, 1, "replica.backoff", "tick-00000001");
  At(200, 1, "replica.backoff", "web-00000001");
  At(300, 2, "replica.backoff", "web-00000002");
  At(310, 2, "replica.running", "web-00000003");
  At(3700, 1, "replica.backoff", "tick-00000002");
  ASSERT_EQ(Causes(), (std::vector{Cause::kRunFailed, Cause::kCrash}));
  EXPECT_EQ(found_[1].end_ms, 310'000);
}

TEST_F(IncidentGrouping, TodaysTroubleDoesNotReopenAnOldCrash) {
  At(100, 1, "replica.backoff", "web-00000001");
  At(5060, 1, "service.failing", "web", {ReasonCode::kFailingFor, "60000"});
  present_.troubled_since_ms["web"] = 5'000'000;
  ASSERT_EQ(Causes(), (std::vector{Cause::kCrash, Cause::kRequestsFail}));
  EXPECT_FALSE(found_[0].ongoing);
  EXPECT_TRUE(found_[1].ongoing);
  EXPECT_EQ(found_[1].begin_ms, 5'000'000);
}

TEST_F(IncidentGrouping, AVolumeThatComesBackFromABackupLosesWritesInTheIncidentOfItsBox) {
  At(1000, 1, "member.unreachable", "n2");
  At(5000, 1, "volume.writes-lost", "n2", {ReasonCode::kWritesLost, "data", "240000"});
  ASSERT_EQ(Causes(), std::vector{Cause::kBoxSilent});
  EXPECT_TRUE(found_[0].lost_writes.empty()) << "the restore may still choose another backup";
  At(5020, 3, "volume.back", "db", {ReasonCode::kVolumeBackup, "data", "backups/data/first"});
  At(6000, 3, "volume.back", "db", {ReasonCode::kVolumeBackup, "data", "backups/data/second"});
  ASSERT_EQ(Causes(), std::vector{Cause::kBoxSilent});
  ASSERT_EQ(found_[0].lost_writes.size(), 1u);
  EXPECT_EQ(found_[0].lost_writes[0].backup, "backups/data/first");
  EXPECT_EQ(found_[0].lost_writes[0].box, "n2");
  events_.erase(events_.begin());
  EXPECT_EQ(Causes(), std::vector{Cause::kWritesLost}) << "the box was removed while it ran";
}

TEST_F(IncidentGrouping, AStopForABackupExplainsCrashesOnlyWhileItLasts) {
  Shop();
  At(100, 1, "volume.held", "data");
  At(101, 2, "replica.backoff", "worker-00000001");
  At(200, 2, "replica.backoff", "worker-00000001");
  At(300, 1, "volume.free", "data");
  At(301, 1, "copy.made", "db", {ReasonCode::kVolumeBackup, "data"});
  At(305, 1, "replica.running", "db-00000002");
  At(306, 2, "replica.running", "worker-00000001");
  At(400, 2, "replica.backoff", "worker-00000001");
  present_.troubled_since_ms["worker"] = 101'000;
  ASSERT_EQ(Causes(), (std::vector{Cause::kStopped, Cause::kCrash}));
  EXPECT_EQ(found_[0].subjects, SubjectNames{"db"});
  EXPECT_EQ(found_[0].purpose, StopPurpose::kBackup);
  EXPECT_EQ(found_[0].failures.at("worker").at(Cause::kCrash), 2u);
  EXPECT_EQ(found_[0].begin_ms, 100'000);
  EXPECT_EQ(found_[0].end_ms, 306'000);
}

TEST_F(IncidentGrouping, EachKindOfStopIsNamedAndAHarmlessOneIsNoIncident) {
  Shop();
  const Reason stopped{ReasonCode::kStoppedFor};
  At(100, 1, "volume.held", "data", stopped);
  At(101, 2, "replica.backoff", "worker-00000001");
  At(102, 1, "volume.free", "data");
  At(110, 1, "plan.stop", "db-00000001", stopped);
  At(111, 2, "replica.backoff", "worker-00000001");
  At(3000, 1, "plan.stop", "db-00000001", stopped);
  At(5000, 1, "intent.scale", "db", stopped);
  At(5100, 1, "volume.held", "data");
  At(5101, 1, "volume.free", "data");
  At(9990, 2, "replica.backoff", "worker-00000001");
  present_.replicas.clear();
  ASSERT_EQ(Causes(), std::vector(3, Cause::kStopped));
  EXPECT_EQ(found_[0].purpose, StopPurpose::kRestore);
  EXPECT_EQ(found_[1].purpose, StopPurpose::kDeploy);
  EXPECT_EQ(found_[2].purpose, StopPurpose::kCommand);
  EXPECT_TRUE(found_[2].ongoing);
  present_.now_ms += ToMs(1h);
  EXPECT_FALSE(Group(events_, present_)[2].ongoing) << "the service stays stopped, and nothing fails";
}

TEST_F(IncidentGrouping, AStopExplainsNoUnrelatedCrash) {
  Shop();
  present_.replicas.clear();
  const struct {
    const char *stopped, *crashed;
    WallMs first_second;
    Cause cause;
    const char* why;
  } rows[] = {{"db", "web-00000001", 1010, Cause::kStopped, "its code may have the database's address"},
              {"db", "web-00000001", 1100, Cause::kCrash, "it ran well for a minute without the database"},
              {"db", "blog-00000001", 1010, Cause::kCrash, "it is of another stack"},
              {"worker", "db-00000001", 1010, Cause::kCrash, "the stopped service depends on it"},
              {"db", "worker-00000001", 980, Cause::kCrash, "it was crashing before the stop"}};
  for (const auto& row : rows) {
    events_.clear();
    if (row.first_second < 1000) At(row.first_second, 2, "replica.backoff", row.crashed);
    At(1000, 1, "intent.scale", row.stopped, {ReasonCode::kStoppedFor});
    At(std::max<WallMs>(row.first_second, 1010), 2, "replica.backoff", row.crashed);
    if (row.cause == Cause::kStopped) {
      EXPECT_EQ(Causes(), std::vector{Cause::kCrash}) << "one crash may be a coincidence";
    }
    At(std::max<WallMs>(row.first_second, 1010) + 1, 2, "replica.backoff", row.crashed);
    EXPECT_EQ(Causes(), std::vector{row.cause}) << row.why;
  }
}

TEST_F(IncidentGrouping, AStormIsOneIncidentEvenIfEventsReportItToo) {
  Shop();
  Fail("web", 100, 140, 3000, 0);
  Fail("web", 1000, 1300, 9000, 10);
  At(1080, 1, "service.failing", "web", {ReasonCode::kFailingFor, "78000"});
  At(1330, 1, "service.recovered", "web");
  Fail("web", 2000, 2005, 30, 0);
  Fail("web", 3000, 3020, 0, 500);
  Fail("web", 9990, 10'000, 500, 0);
  ASSERT_EQ(Causes(),
            (std::vector{Cause::kOverload, Cause::kOverload, Cause::kRequestsFail, Cause::kOverload}));
  EXPECT_EQ(found_[0].end_ms, 140'000);
  EXPECT_TRUE(found_[3].ongoing);
}

TEST_F(IncidentGrouping, ABurstBelongsToTheFaultOrStopThatCausedIt) {
  Shop();
  Fail("web", 95, 110, 0, 500);
  At(102, 1, "member.unreachable", "n2");
  Fail("web", 1000, 1010, 0, 500);
  At(1001, 1, "replica.backoff", "db-00000001");
  Fail("web", 2000, 2005, 0, 20);
  At(2003, 1, "volume.held", "data");
  At(2004, 1, "volume.free", "data");
  Fail("web", 3000, 3005, 0, 20);
  At(3001, 1, "plan.stop", "web-00000001", {ReasonCode::kStoppedFor});
  Fail("web", 5000, 5040, 3000, 0);
  At(6000, 1, "intent.scale", "db", {ReasonCode::kStoppedFor});
  At(6000, 1, "intent.scale", "web", {ReasonCode::kStoppedFor});
  Fail("web", 6000, 6005, 0, 20);
  present_.absent_boxes = {"n2"};
  ASSERT_EQ(Causes(), (std::vector{Cause::kBoxSilent, Cause::kCrash, Cause::kStopped, Cause::kOverload}));
  EXPECT_EQ(found_[2].subjects, SubjectNames{"db"});
}

TEST_F(IncidentGrouping, AnAgentsRestartDoesNotExplainAnOverload) {
  Shop();
  Fail("web", 100, 140, 3000, 0);
  At(110, 1, "member.agent-down", "n2");
  At(111, 1, "member.alive", "n2");
  EXPECT_EQ(std::ranges::count(Causes(), Cause::kOverload), 1);
}

TEST_F(IncidentGrouping, OrdinaryWorkIsNoIncident) {
  At(1, 1, "member.alive", "n2");
  At(2, 1, "plan.short", "web");
  At(3, 1, "replica.done", "nightly-00000001");
  At(4, 1, "member.left", "n2");
  At(5, 1, "route.detour", "n3");
  At(6, 1, "route.direct", "n3");
  At(7, 1, "replica.unhealthy", "web-00000001", {ReasonCode::kSlowStart});
  At(8, 1, "replica.backoff", "web-00000001", {ReasonCode::kStopCancelled});
  EXPECT_TRUE(Causes().empty());
}

}  // namespace
}  // namespace hs::incidents
