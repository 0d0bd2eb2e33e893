#include "api/incidents/incident_handler.h"

#include <gtest/gtest.h>

#include "api/call_test.h"
#include "api/record/ask_record.h"

namespace hs {
namespace {

// All boxes lose power at second 604, and start at 614. Then 95 requests fail until the replicas run.
class IncidentBeforePowerCut : public testing::Test {
 protected:
  IncidentBeforePowerCut() {
    view_.wall_ms = 900'000;
    view_.has_record = true;
    view_.events.clear();
    SetReport(view_, 2, {});
    for (Member& member : view_.members) {
      member.meta.Edit().version = "0.5.0";
      view_.events.push_back(std::make_shared<const RecordBody>(Event{614'000,
                                                                      member.id,
                                                                      "node.restarted",
                                                                      member.meta->name,
                                                                      "",
                                                                      {ReasonCode::kRecordEnded, "604000"}}));
    }
  }

  void At(WallMs second, const char* kind, const char* subject) {
    view_.events.push_back(TestEvent(kind, subject, "", second * 1000));
  }

  // Returns the oldest incident's count, from a record in which 2 more requests failed at second 600.
  std::string FailedRequests() const {
    const auto question = std::get<ReadRecordCommand>(Ask(view_, "GET", "/v1/incidents")).question;
    record::Found all;
    std::optional<record::Query> query = question->query;
    for (int done = 1; query; query = question->follow_up(all, done++)) {
      record::Found found;
      found.requests_begin_ms = 0;
      for (const record::Span& span : query->requests ? query->spans : std::vector<record::Span>()) {
        found.requests.emplace_back().failed["api"] =
            (span.Overlaps({600'000, 600'999}) ? 2u : 0u) + (span.Overlaps({615'000, 615'999}) ? 95u : 0u);
      }
      AddFindings(*question, *query, std::move(found), all);
    }
    return json::serialize(Body(question->answer(all)).at("incidents").at(0).at("failed_requests"));
  }

  NodeView view_ = TestView();
};

TEST_F(IncidentBeforePowerCut, ItsEndIsTheLastEntryOfTheRecord) {
  At(584, "disk.failed", "n1");
  At(604, "disk.ok", "n1");
  EXPECT_EQ(FailedRequests(), "2");
}

TEST_F(IncidentBeforePowerCut, FailuresThatNoDoorCanSeeAreUnknown) {
  At(100, "disk.failed", "n1");
  At(110, "disk.ok", "n1");
  for (DesiredService& service : view_.services) {
    service.spec.http.reset();
    service.spec.ports.resize(1);
  }
  EXPECT_EQ(FailedRequests(), "null");
  view_.services.front().spec.ports.front().http = true;
  EXPECT_EQ(FailedRequests(), "0");
  At(10, "door.sheds", "n1");
  At(20, "door.admits", "n1");
  EXPECT_EQ(FailedRequests(), "null");
}

TEST_F(IncidentBeforePowerCut, TheRestartEndsIt) {
  At(584, "disk.failed", "n1");
  EXPECT_EQ(FailedRequests(), "2");
}

TEST_F(IncidentBeforePowerCut, ItsReplicaRecoversOnlyAfterwards) {
  At(598, "replica.backoff", "api-00000001");
  At(616, "replica.running", "api-00000001");
  EXPECT_EQ(FailedRequests(), "2");
}

TEST_F(IncidentBeforePowerCut, OneThatOutlastsItCountsAllFailures) {
  At(584, "door.failed", "n1");
  At(800, "door.ok", "n1");
  EXPECT_EQ(FailedRequests(), "97");
}

TEST(IncidentOfARestore, NamesTheBackupTheMissingSpanAndTheBoxThatKeepsItsCopy) {
  constexpr WallMs kBackupMs = 1'700'000'000'000;
  NodeView view = TestView();
  view.wall_ms = kBackupMs + ToMs(1h);
  view.events.clear();
  const auto add = [&](Duration after, const char* kind, const char* subject, Reason reason) {
    view.events.push_back(std::make_shared<const RecordBody>(
        Event{kBackupMs + ToMs(after), view.members.front().id, kind, subject, "", std::move(reason)}));
  };
  add(4min, "member.dead", "n2", {});
  add(9min, "volume.writes-lost", "n2", {ReasonCode::kWritesLost, "data", "999000"});
  add(10min, "volume.back", "db",
      {ReasonCode::kVolumeBackup, "data", "backups/data/2023-11-14T22-13-20Z.tar.zst"});
  add(20min, "member.alive", "n2", {});
  const json::value row =
      Body(std::get<ApiResponse>(Ask(view, "GET", "/v1/incidents"))).at("incidents").at(0);
  const std::string summary(row.at("summary").as_string());
  EXPECT_TRUE(
      summary.contains("The volume data came back from its backup of 2023-11-14 22:13:20 UTC, and lacks "
                       "all later writes: 4 min until n2 was lost. n2 keeps its copy on disk."))
      << summary;
  EXPECT_FALSE(summary.contains("Nothing to do")) << summary;
  EXPECT_EQ(row.at("lost_writes").at(0).at("backup_ms"), kBackupMs);
}

}  // namespace
}  // namespace hs
