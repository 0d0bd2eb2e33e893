#include "core/door/serving.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

Record ReportOf(ReplicaStatus status) {
  NodeReport report;
  report.replicas.push_back(std::move(status));
  return {{RecordKind::kNodeReport, {}, 0}, {1, 1}, std::make_shared<const RecordBody>(std::move(report))};
}

TEST(ServingTracker, OnlyWhatServesConcernsDoors) {
  ServingTracker table;
  ReplicaStatus status{.id = ReplicaId{1}, .service = "web", .state = ReplicaState::kPreparing};
  table.Note(ReportOf(status));
  status.state = ReplicaState::kStarting;
  EXPECT_FALSE(table.Note(ReportOf(status))) << "nobody can reach it yet";
  status.address = {IpAddress::V4(10, 77, 0, 2), 0};
  EXPECT_TRUE(table.Note(ReportOf(status))) << "its peers may";
  status.health = Health::kUnhealthy;
  EXPECT_FALSE(table.Note(ReportOf(status)));
  status.health = Health::kHealthy;
  status.state = ReplicaState::kRunning;
  EXPECT_TRUE(table.Note(ReportOf(status)));
  status.restarts = 3;
  EXPECT_FALSE(table.Note(ReportOf(status)));
  status.address.port = 80;
  EXPECT_TRUE(table.Note(ReportOf(status))) << "it listens elsewhere";
  status.id = ReplicaId{2};
  EXPECT_TRUE(table.Note(ReportOf(status))) << "another one took its place";
  status.health = Health::kUnhealthy;
  EXPECT_TRUE(table.Note(ReportOf(status)));
}

TEST(ServingTracker, ASuspectedBoxStaysInTheDoors) {
  Member before;
  Member after = before;
  after.state = MemberState::kSuspect;
  EXPECT_FALSE(ConcernsDoor(before, after, false));
  after.state = MemberState::kUnreachable;
  EXPECT_TRUE(ConcernsDoor(before, after, false));
  Member dead = after;
  dead.state = MemberState::kDead;
  EXPECT_TRUE(ConcernsDoor(after, dead, false)) << "a silent one may yet be asked";
  after = before;
  after.meta.Edit().roles.monitor = true;
  EXPECT_FALSE(ConcernsDoor(before, after, false));
  EXPECT_TRUE(ConcernsDoor(before, after, true)) << "another may speak for it now";
}

TEST(ServingTracker, ABoxThatListensElsewhereConcernsDoors) {
  for (const auto& move :
       {+[](MemberMeta& meta) { meta.address.port = 1; }, +[](MemberMeta& meta) { meta.inbound_http = 1; },
        +[](MemberMeta& meta) { meta.inbound_tcp = 1; }, +[](MemberMeta& meta) { meta.inbound_names = 1; }}) {
    Member after;
    move(after.meta.Edit());
    EXPECT_TRUE(ConcernsDoor(Member{}, after, false));
  }
}

}  // namespace
}  // namespace hs
