#include "core/backup/repository_upkeep.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

WallMs UpkeepDay(int day) { return 1'800'000'000'000 + day * ToMs(24h); }

TEST(RepositoryUpkeep, EachWeekAnyBoxChecksTheNextShare) {
  VolumeDoc note{.name = "note"};
  for (std::uint32_t week = 0; week <= kRepositoryShares; ++week) {
    RepositoryUpkeep box;
    const int day = static_cast<int>(week) * 7;
    const CheckRepository check = box.DueCheck(note, UpkeepDay(day)).value();
    EXPECT_EQ(check.share, week % kRepositoryShares + 1);
    note = box.RecordCheck(note, check, {}, NodeId{}, UpkeepDay(day));
    EXPECT_FALSE(RepositoryUpkeep().DueCheck(note, UpkeepDay(day + 6)));
  }
}

TEST(RepositoryUpkeep, ADamagedShareIsCheckedAgainAfterADayOrOnRequest) {
  RepositoryUpkeep box;
  const VolumeDoc unwritten{.name = "note"};
  const VolumeDoc note =
      box.RecordCheck(unwritten, {5}, BadInput("a pack is missing"), NodeId{}, UpkeepDay(0));
  EXPECT_EQ(UpkeepInNote(note).outcome, UpkeepOutcome::kDamaged);
  EXPECT_EQ(UpkeepInNote(note).cause, "a pack is missing");
  EXPECT_FALSE(box.DueCheck(unwritten, UpkeepDay(0) + ToMs(2h)));
  EXPECT_EQ(box.DueCheck(note, UpkeepDay(1)).value().share, 5U);
  box.RepeatFailedCheck(note);
  EXPECT_EQ(box.DueCheck(note, UpkeepDay(0)).value().share, 5U);
}

TEST(RepositoryUpkeep, APruneIsRepeatedUntilItSucceedsAndALockIsNoFailure) {
  RepositoryUpkeep box;
  VolumeDoc note{.name = "note"};
  const auto record = [&](const BackupResult& result) {
    note = box.RecordPrune(note, result, NodeId{}, UpkeepDay(0));
    return UpkeepInNote(note).HasFailed();
  };
  EXPECT_FALSE(box.IsPruneDue(note, false, UpkeepDay(0)));
  EXPECT_FALSE(record(Fail(Reaction::kRefuse, "locked")));
  EXPECT_TRUE(box.IsPruneDue(note, false, UpkeepDay(0)));
  EXPECT_TRUE(record(Fail(Reaction::kRetryLater, "no answer")));
  EXPECT_TRUE(record(Fail(Reaction::kRefuse, "locked")));
  EXPECT_FALSE(record({}));
  EXPECT_FALSE(box.IsPruneDue(note, true, UpkeepDay(0) + ToMs(23h)));
  EXPECT_TRUE(box.IsPruneDue(note, true, UpkeepDay(1)));
}

}  // namespace
}  // namespace hs
