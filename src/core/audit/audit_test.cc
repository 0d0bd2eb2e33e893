#include <gtest/gtest.h>

#include "core/audit/actions.h"
#include "core/audit/copier.h"
#include "core/audit/search.h"

namespace hs {
namespace {

constexpr SegmentId kSome{AuditKind::kChange, 1};

std::vector<AuditSegment> FullOfReads() {
  std::vector<AuditSegment> segments;
  for (std::uint64_t i = 0; i < 8; ++i)
    segments.push_back({{AuditKind::kRead, i}, (1 << 20) - 1, static_cast<WallMs>(100 + i)});
  return segments;
}

TEST(AuditSegments, OnlyTheOldestOfTheFullKindAreSurplus) {
  auto segments = FullOfReads();
  segments.push_back({kSome, 10, 1});
  EXPECT_TRUE(SurplusSegments(segments).empty());
  segments.push_back({{AuditKind::kRead, 9}, 10, 200});
  EXPECT_EQ(SurplusSegments(segments), (std::vector<SegmentId>{{AuditKind::kRead, 0}}));
}

TEST(AuditSegments, APieceAddsOnlyWhatFollowsTheCopy) {
  const struct {
    std::uint64_t offset;
    std::string bytes, appended, why;
  } rows[] = {{3, "def", "def", "it fits"},
              {1, "bcde", "de", "an overlap"},
              {0, "ab", "", "sent again"},
              {4, "ef", "", "a gap"}};
  for (const auto& row : rows) {
    const auto intake = PlanIntake({{kSome, 3}}, {{{kSome, 6}, row.offset, row.bytes.size(), row.bytes}});
    EXPECT_EQ(intake.appends.empty() ? "" : intake.appends[0].bytes, row.appended) << row.why;
    EXPECT_EQ(intake.receipt.at(kSome), 3 + row.appended.size()) << row.why;
  }
}

TEST(AuditSegments, OneThatWasDeletedIsNotTakenBack) {
  const SegmentId old{AuditKind::kRead, 9};
  const auto intake = PlanIntake(FullOfReads(), {{{old, 5, 1}, 0, 2, "ab"}});
  EXPECT_TRUE(intake.appends.empty());
  EXPECT_EQ(intake.receipt.at(old), 5U);
}

class AuditCopies : public testing::Test {
 protected:
  AuditCopies() {
    for (std::uint8_t i = 1; i <= 9; ++i) {
      Member member;
      member.id.bytes.fill(i);
      member.meta = MemberMeta{.version = i <= 5 ? "0.4.0" : "0.3.0"};
      members_.emplace(member.id, member);
    }
    ranked_ = RankForAudit(members_, 9);
    copier_ = AuditCopier(ranked_.back());
    copier_.Hold({segment_});
  }

  // Answers each send, and returns where they went.
  std::vector<NodeId> Deliver(Time now, bool arrives = true) {
    std::vector<NodeId> boxes;
    for (const auto& send : copier_.Step(now, members_)) {
      boxes.push_back(send.to);
      copier_.Answered(now, send.number, arrives ? std::optional(AuditReceipt{{kSome, 10}}) : std::nullopt);
    }
    return boxes;
  }

  const AuditSegment segment_{kSome, 10};
  MemberTable members_;
  std::vector<NodeId> ranked_;
  AuditCopier copier_{NodeId{}};
};

TEST_F(AuditCopies, ALostOrRestartedHolderIsFilledAgain) {
  EXPECT_EQ(ranked_.size(), 5U) << "released versions hold nothing";
  EXPECT_EQ(Deliver({}), std::vector(ranked_.begin(), ranked_.begin() + 3));
  EXPECT_TRUE(Deliver({}).empty());
  members_.at(ranked_[0]).state = MemberState::kUnreachable;
  ++members_.at(ranked_[1]).boot_id.value;
  EXPECT_EQ(Deliver({}), (std::vector{ranked_[1], ranked_[3]}));
}

TEST_F(AuditCopies, AnEntryWaitsForTheFirstCopy) {
  const auto sends = copier_.Step({}, members_);
  copier_.Answered({}, sends.at(0).number, std::nullopt);
  EXPECT_TRUE(copier_.AwaitsCopy(segment_));
  copier_.Answered({}, sends.at(1).number, AuditReceipt{{kSome, 10}});
  EXPECT_FALSE(copier_.AwaitsCopy(segment_));
}

TEST_F(AuditCopies, FailingHoldersAreRetriedLaterAndDelayNoEntry) {
  Deliver({}, false);
  EXPECT_TRUE(Deliver(Time(900ms)).empty());
  EXPECT_EQ(copier_.Step(Time(1s), members_).size(), 3U);
  EXPECT_FALSE(copier_.AwaitsCopy(segment_));
}

TEST(AuditSearch, KeepsTheNewestOnceAndPrefersAnAmendment) {
  AuditSearch search({.rows = 2, .before = {9, 0}, .grep = "ci"});
  const AuditEntry amended{.id = {3, 0}, .amends = true, .outcome = AuditOutcome::kFailed, .who = "ci"};
  search.Add(amended);
  for (const WallMs at_ms : {1, 3, 9, 2, 2}) search.Add({.id = {at_ms, 0}, .who = "ci"});
  search.Add({.id = {4, 0}, .who = "other"});
  EXPECT_EQ(search.Entries(), (std::vector<AuditEntry>{{.id = {2, 0}, .who = "ci"}, amended}));
  EXPECT_FALSE(search.Wants(1));
}

TEST(AuditActions, AChangeThatNoRuleKnowsIsRecorded) {
  EXPECT_EQ(AuditOfRoute("POST", "/v1/new", false).value().action, "POST /v1/new");
  EXPECT_TRUE(AuditOfDataPage("POST", "/v1/data/new"));
  EXPECT_TRUE(AuditOfDataPage("GET", "/jobs/stop")) << "jobs ignore the method";
  EXPECT_FALSE(AuditOfRoute("GET", "/v1/stacks/{stack}", false));
  EXPECT_TRUE(AuditOfRoute("GET", "/v1/stacks/{stack}", true));
}

TEST(AuditActions, NoPasswordIsKept) {
  EXPECT_EQ(ProgramForAudit({"mysql", "-psecret"}), "mysql");
  EXPECT_EQ(ProgramForAudit({"mysql -psecret"}), "mysql");
  EXPECT_EQ(ProgramForAudit({"PGPASSWORD=secret", "psql"}), "PGPASSWORD");
  EXPECT_EQ(NameForAudit("https://hooks.example/secret"), "(hidden)");
}

}  // namespace
}  // namespace hs
