// Walks the table of conditions: each type shows on every surface, alerts after its patience, and ends.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "api/alerting/alerts.h"
#include "api/alerting/notify_state.h"
#include "api/conditions/site_scene_test.h"
#include "api/load/metrics.h"
#include "api/mirror/mirror_scene_test.h"
#include "core/address/address_claim.h"
#include "core/address/floating_address.h"
#include "core/backup/automatic_tests.h"
#include "core/backup/repository_upkeep.h"
#include "core/data/holdings.h"
#include "core/model/pool.h"
#include "core/model/recovery.h"
#include "core/model/shutdown_label.h"
#include "core/model/stall_label.h"

namespace hs::every_type_test {
namespace {

using enum ConditionType;
using testing::HasSubstr;
using Site = SiteScene;

NodeView OnSite(const std::function<void(Site&)>& change) {
  Site site;
  change(site);
  return site.View();
}

NodeView OnMirror(const std::function<void(MirrorScene&)>& change, std::vector<Event> events = {}) {
  MirrorScene scene;
  change(scene);
  NodeView view = scene.View();
  for (Event& event : events) {
    event.at_ms = view.wall_ms;
    view.events.push_back(std::make_shared<const RecordBody>(event));
  }
  return view;
}

// n3 is gone, and its replica of web runs on n2.
void LoseThirdBox(Site& site, Duration age) {
  site.Lose(3, age);
  site.reports[2].replicas.push_back(std::exchange(site.reports[3], {}).replicas.front());
}

void BackUp(Site& site, BackupPlan plan, Duration age) {
  plan.volume = "data";
  site.Service("db").spec.copies = {plan};
  site.Store({VolumeKey(GoodBackupNoteOf("data")),
              VolumeDoc{GoodBackupNoteOf("data"), TestNode(2), "backup", Site::Ago(age)}});
}

void Schedule(Site& site, Duration age) {
  site.Service("worker").spec.cron = CronSpec{.schedule = "@every 1m"};
  site.Service("worker").spec.run = static_cast<std::uint64_t>(Site::Ago(age));
}

void JudgeVersion(Site& site, bool went_back) {
  DesiredService& web = site.Service("web");
  if (went_back) web.fallback = "it was worse";
  site.Store(WatchNote("shop", "web")
                 .Write({.version = web.hash,
                         .before = web.hash,
                         .since_ms = Site::Ago(5min),
                         .went_back = went_back,
                         .worse = "it fails more"}));
}

// Returns a cluster that has that condition as a root cause. The switch has no default, so a new type needs a case.
NodeView ViewWith(ConditionType type) {
  const auto unchanged = [](MirrorScene&) {};
  // clang-format off
  switch (type) {
    case kBoxRebooting: return OnSite([](Site& s) { LoseThirdBox(s, 90s); s.Box(3).meta.Edit().labels = WithShutdown({}); });
    case kBoxOff: return OnSite([](Site& s) { LoseThirdBox(s, 2h); s.Store({DrainKey(TestNode(3)), DrainOrder{TestNode(3)}}); });
    case kBoxFrozen: return OnSite([](Site& s) { LoseThirdBox(s, 5s); s.Box(3).meta.Edit().labels[kStallLabel] = "yes"; });
    case kDiskHangs: return OnSite([](Site& s) { s.Box(3).meta.Edit().roles.disk = DiskFault::kHung; });
    case kBoxLost: return OnSite([](Site& s) { LoseThirdBox(s, 2min); });
    case kUnsupervised: return OnSite([](Site& s) { s.Box(3).state = MemberState::kAgentDown; });
    case kObjectsOffline: return OnSite([](Site& s) {
      s.Store({NodeKey(TestNode(4)), NodeDoc{TestNode(4), "n4", {}}});
      s.Store(HoldingsNoteOf(TestNode(4)).Write({TestNode(4), *Endpoint::Parse("127.0.0.14:7700"), ToText(Holdings{.asked = 1})})); });
    case kDiskFails: return OnSite([](Site& s) { s.Box(3).meta.Edit().roles.disk = DiskFault::kFull; });
    case kDiskLow: return OnSite([](Site& s) { s.Report(ReasonCode::kDiskLow); });
    case kBoxMemory: return OnSite([](Site& s) { s.Report(ReasonCode::kMemoryShort); });
    case kDoorSheds: return OnSite([](Site& s) { s.Report(ReasonCode::kDoorSheds); });
    case kNextKernel: return OnSite([](Site& s) { s.Report(ReasonCode::kNextKernel); });
    case kSyslogOverdue: return OnSite([](Site& s) { s.Report(ReasonCode::kSyslogAway); });
    case kDrainOverdue: return OnSite([](Site& s) { s.Store({DrainKey(TestNode(2)), DrainOrder{TestNode(2)}}); });
    case kObjectsShort: return OnSite([](Site& s) { s.Emit("object.short", "n1", 1min); });
    case kBackingFails: return OnSite([](Site& s) {
      s.Store({SecretKey(kBackingSecret), SecretDoc{std::string(kBackingSecret), "s3", {}}});
      s.Emit("object.store-failed", "n1", 1min); });
    case kBoxTrouble: return OnSite([](Site& s) { s.Report(ReasonCode::kNone); });
    case kMirrorHeld: return OnMirror([](MirrorScene& m) { m.writer.state = MirrorState::kHeld; });
    case kMirrorStuck: return OnMirror(unchanged, {{.kind = "mirror.stuck", .subject = "data", .reason = {ReasonCode::kNoProgress}}});
    case kMirrorUnattended: return OnMirror([](MirrorScene& m) { m.states[0] = MemberState::kAgentDown; });
    case kMirrorDiffers: return OnMirror([](MirrorScene& m) { m.writer.differed_bytes = 4096; m.writer.compared_ms = 1'700'000'000'000; });
    case kMirrorFileSystem: return OnMirror(unchanged, {{.kind = "mirror.fs-error", .subject = "data"}});
    case kUnprotected: return OnSite([](Site& s) { s.Report(ReasonCode::kVolumeUnprotected, "data"); });
    case kMirrorPostponed: return OnMirror([](MirrorScene& m) { m.writer.why_code = ReasonCode::kStaysMirrored; });
    case kWritesLost: return OnSite([](Site& s) {
      s.Store({VolumeKey("data"), VolumeDoc{"data", TestNode(2), "backup", Site::Ago(1h), VolumeState::kHere, TestNode(3)}}); });
    case kVersionWorse: return OnSite([](Site& s) { JudgeVersion(s, false); });
    case kMemoryKill: return OnSite([](Site& s) { s.Replica("db").memory_kills = {1, Site::Ago(1min)}; });
    case kCrashLoop: return OnSite([](Site& s) { s.Crash("worker", 1min); });
    case kServiceDown: return OnSite([](Site& s) { s.Exit("worker", 5s); });
    case kServiceStarting: return OnSite([](Site& s) { s.Start("worker", 5s); });
    case kServiceHangs: return OnSite([](Site& s) { s.FailRequests(FailureKind::kHang, 1min); });
    case kRequestsFail: return OnSite([](Site& s) { s.FailRequests(FailureKind::kErrors, 1min); });
    case kReplicasFail: return OnSite([](Site& s) { s.Replica("worker").outlier = {OutlierState::kFailing, Symptom::kErrors, 0, 9, 9}; });
    case kReplicaCrashes: return OnSite([](Site& s) { s.Crash("web", 1min); });
    case kServiceDegraded: return OnSite([](Site& s) { s.Exit("web", 5s); });
    case kReplicasStarting: return OnSite([](Site& s) { s.Start("web", 5s); });
    case kReplicaEjected: return OnSite([](Site& s) { s.Replica("web").outlier = {OutlierState::kEjected, Symptom::kErrors, 1, 12, 12, 0, 27}; });
    case kPathFails: return OnSite([](Site& s) { s.Report(ReasonCode::kPathFails, "web", "/checkout"); });
    case kDoorFails: return OnSite([](Site& s) { s.reports[1].door_error = "the port is taken"; });
    case kRouteMistake: return OnSite([](Site& s) { s.Replica("web").SetError("it listens on 81", ReasonCode::kListensElsewhere); });
    case kRolledBack: return OnSite([](Site& s) { JudgeVersion(s, true); });
    case kRolloutFailed: return OnSite([](Site& s) { s.Service("web").fallback = "it exited"; });
    case kScalingFutile: return OnSite([](Site& s) {
      s.view.steady.pending.push_back({"more replicas do not help web", {ReasonCode::kScalingFutile, "web", "db"}}); });
    case kScalingPaused: return OnSite([](Site& s) {
      s.Service("web").fixed = false;
      s.Service("web").spec.scale = ScaleSpec{.min = 2, .max = 4, .target = ScaleTarget::kMetric, .metric = "queue"};
      s.Emit("metric.missing", "web", 1min); });
    case kRunFailed: return OnSite([](Site& s) { Schedule(s, 10s); s.Exit("worker", 5s); s.Replica("worker").state = ReplicaState::kDone; });
    case kRunOverdue: return OnSite([](Site& s) { Schedule(s, 9min); });
    case kBackupFailed: return OnSite([](Site& s) { BackUp(s, {.every = 1h}, 1h); s.Emit("copy.failed", "db", 5s); });
    case kBackupOverdue: return OnSite([](Site& s) { BackUp(s, {.every = 1h}, 13h); });
    case kBackupTestFailed: return OnSite([](Site& s) {
      BackUp(s, {.every = 1h, .test_every = 24h}, 1h);
      const VolumeDoc note = NoteOfBackupTest("data", TestNode(2), {BackupTestOutcome::kFailed, "backup", "it is cut", Site::Ago(1h)});
      s.Store({VolumeKey(note.name), note}); });
    case kBackupTestOverdue: return OnSite([](Site& s) {
      BackUp(s, {.every = 1h, .by = {"dump"}, .back = {"load"}}, 1h);
      const VolumeDoc note = NoteOfAutomaticTests("data", TestNode(2), {.skipped = "no memory is free"});
      s.Store({VolumeKey(note.name), note}); });
    case kRepositoryFails: return OnSite([](Site& s) {
      const BackupPlan plan{.every = 1h, .outside = "restic:s3:backups"};
      BackUp(s, plan, 1h);
      s.Store({VolumeKey("data"), VolumeDoc{"data", TestNode(2)}});
      const VolumeDoc note = RepositoryUpkeep().RecordCheck({UpkeepNoteOf(UpkeepKind::kCheck, plan, TestNode(2))}, {},
                                                            BadInput("a pack is missing"), TestNode(2), Site::Ago(1h));
      s.Store({VolumeKey(note.name), note}); });
    case kCertificateInvalid: return OnSite([](Site& s) { s.Report(ReasonCode::kCertificate, "a.example", "17"); });
    case kCertificateExpiring: return OnSite([](Site& s) {
      s.Store({SecretKey("acme.a.example"), SecretDoc{"acme.a.example", "pem", {}}});
      s.Report(ReasonCode::kCertificate, "a.example", "17"); });
    case kAddressFails: return OnSite([](Site& s) {
      const FloatingAddress address = *ParseFloatingAddress("192.0.2.10/24");
      s.Store({AddressNote(address.ip).Key(), AddressNote(address)}); });
    case kPoolFails: return OnSite([](Site& s) {
      s.Store(PoolNote("burst").Write({.name = "burst", .max = 5}));
      s.Store(LedgerNote("burst").Write({.pool = "burst", .trouble = "its script fails"})); });
    case kEngineDown: return OnMirror([](MirrorScene& m) { m.states[1] = m.states[2] = MemberState::kUnreachable; });
    case kTokenExpiring: return OnSite([](Site& s) {
      s.Store({AccessKey("3fa9c1de07"), AccessDoc{"3fa9c1de07", {}, Site::Ago(-72h)}}, 90 * 24h);
      s.Store(TokenNameNote("3fa9c1de07").Write({"3fa9c1de07", "ci"})); });
    case kClusterBackupFails: return OnSite([](Site& s) {
      s.Store(ClusterBackupOrderNote().Write({"restic:s3:backups", "store", TestNode(1)}));
      s.Store(ClusterBackupStateNote().Write({.failing_since_ms = Site::Ago(1min), .error = "wrong password"})); });
    case kNotifyFails: return OnSite([](Site& s) {
      const SecretDoc failing = PackFailing({{"hooks.example", "it answers with status 500", Site::Ago(1min)}});
      s.Store({SecretKey(failing.name), failing}); });
  }
  // clang-format on
  return {};
}

json::value RowOfType(const json::value& body, const ConditionRow& row) {
  for (const json::value& condition : body.at("conditions").as_array()) {
    if (condition.at("type") == JsonText(row.name)) return condition;
  }
  return nullptr;
}

void ExpectOnSurfaces(const NodeView& view, const ConditionRow& row, const json::value& condition) {
  const std::string subject = Text(condition.at("subject").as_string());
  const json::value why = Body(Ask(view, "GET", "/v1/why/" + subject));
  ASSERT_TRUE(why.is_object() && why.as_object().contains("conditions")) << why;
  EXPECT_EQ(RowOfType(why, row), condition);
  EXPECT_EQ(RowOfType(Body(Ask(view, "GET", "/v1/why")), row), condition);
  if (row.severity > Severity::kInfo) {
    EXPECT_THAT(CauseOf(view, subject),
                testing::Not(testing::StartsWith(subject + " is in the desired state")));
    EXPECT_THAT(CauseOf(view, "cluster"), testing::Not(HasSubstr("in the desired state")));
  }
  EXPECT_THAT(MetricsText(view),
              HasSubstr("homeostat_condition{type=\"" + Text(row.name) + "\",subject=\"" + subject +
                        "\",severity=\"" + Text(condition.at("severity").as_string()) + "\"} 1"));
  if (row.subject != SubjectKind::kService) return;
  const json::value services = Body(Ask(view, "GET", "/v1/services"));
  for (const json::value& service : services.as_array()) {
    const json::value* types = service.as_object().if_contains("conditions");
    EXPECT_EQ(types != nullptr && std::ranges::count(types->as_array(), json::value(JsonText(row.name))) == 1,
              service.at("service") == condition.at("subject"));
  }
}

void ExpectAlertAndEnd(const NodeView& view, const ConditionRow& row, const std::string& key) {
  std::vector<ToldAlert> told;
  AlertTracker tracker(TestTime(0));
  const auto messages = [&](Duration after, const NodeView& seen) {
    std::vector<AlertMessage> due =
        tracker.Step(TestTime(0) + after, seen.wall_ms, FindAlerts(seen, told), told);
    std::erase_if(due, [&](const AlertMessage& message) { return message.alert.key != key; });
    return due;
  };
  if (row.patience > 0s) {
    EXPECT_TRUE(messages(0s, view).empty());
    EXPECT_TRUE(messages(row.patience - 1s, view).empty());
  }
  const std::vector<AlertMessage> begun = messages(row.patience, view);
  ASSERT_EQ(begun.size(), 1U);
  told.push_back(begun[0].alert);
  EXPECT_TRUE(messages(row.patience + 1s, view).empty());
  const NodeView well = Site().View();
  EXPECT_TRUE(messages(row.patience + 2s, well).empty());
  const std::vector<AlertMessage> ended = messages(row.patience + 2s + kAllClear, well);
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].kind, AlertMessage::Kind::kEnded);
}

TEST(EveryCondition, AHealthySiteHasNone) { EXPECT_TRUE(HealthOfCluster(Site().View()).conditions.empty()); }

TEST(EveryCondition, ShowsOnEverySurfaceAlertsAfterItsPatienceAndEnds) {
  for (const ConditionRow& row : ConditionTable()) {
    SCOPED_TRACE(Text(row.name));
    NodeView view = ViewWith(row.type);
    const json::value status = Body(Ask(view, "GET", "/v1/status"));
    const json::value condition = RowOfType(status, row);
    if (condition.is_null()) {
      ADD_FAILURE() << status.at("conditions");
      continue;
    }
    EXPECT_EQ(condition.at("severity"), ToString(row.severity));
    EXPECT_FALSE(condition.at("message").as_string().empty());
    ExpectOnSurfaces(view, row, condition);
    // Only a lost box has these types, and their alert is that box's.
    const bool is_root = row.type != kUnsupervised && row.type != kObjectsOffline;
    EXPECT_EQ(condition.at("caused_by").is_null(), is_root) << status.at("conditions");
    ExpectAlertAndEnd(view, row, Text(condition.at(is_root ? "key" : "caused_by").as_string()));
  }
}

}  // namespace
}  // namespace hs::every_type_test
