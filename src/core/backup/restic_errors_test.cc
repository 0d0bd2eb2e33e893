#include "core/backup/restic_errors.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using testing::ElementsAre;

TEST(ResticErrors, OnlyCorruptContentLetsAListSkipASnapshot) {
  const std::string corrupt =
      "could not load snapshot 2b906126: ciphertext verification failed\n"
      "Ignoring \"a9351d195e\": failed to load snapshot a9351d19: LoadRaw(<snapshot/a9>): invalid data "
      "returned\n";
  EXPECT_THAT(CorruptSnapshotsIn(corrupt).value(), ElementsAre("2b906126", "a9351d19"));
  EXPECT_FALSE(CorruptSnapshotsIn(corrupt + "could not load snapshot 0123abcd: timeout\n"));
  EXPECT_FALSE(CorruptSnapshotsIn("could not load snapshots: invalid data returned\n"));
}

TEST(ResticErrors, TheNameOfAFileDoesNotMakeADiskFull) {
  EXPECT_TRUE(ReportsNoSpace("write /backups/data/ab: disk quota exceeded"));
  EXPECT_TRUE(ReportsNoSpace("unexpected HTTP response (507): 507 Insufficient Storage"));
  EXPECT_FALSE(ReportsNoSpace("ignoring error for /v/quotations/7.pdf: ciphertext verification failed"));
}

TEST(ResticErrors, AFileHasVanishedOnlyOnEvidence) {
  using Cause = SkippedFile::Cause;
  using State = SkippedFile::State;
  EXPECT_TRUE(HasFileVanished({Cause::kNotFound, State::kUnknown}));
  EXPECT_TRUE(HasFileVanished({Cause::kUnknown, State::kAbsent}));
  EXPECT_TRUE(HasFileVanished({Cause::kUnknown, State::kCreatedSinceStart}));
  EXPECT_FALSE(HasFileVanished({Cause::kUnknown, State::kUnknown}));
  EXPECT_FALSE(HasFileVanished({Cause::kNotFound, State::kOlder})) << "it was renamed, and is back";
  EXPECT_FALSE(HasFileVanished({Cause::kOther, State::kAbsent}));
}

TEST(ResticErrors, ARestoreMustAccountForEachError) {
  const std::string reports =
      "ignoring error for /v/a: b: failed\nLoad: again\nignoring error for /v/c\nd: failed\n";
  EXPECT_THAT(RestoreErrorsIn(reports + "Fatal: There were 2 errors\n").value().readings,
              ElementsAre(ElementsAre("/v/a", "/v/a: b"), ElementsAre("/v/c\nd")));
  EXPECT_FALSE(RestoreErrorsIn(reports + "Fatal: There were 3 errors\n"));
  EXPECT_FALSE(RestoreErrorsIn(reports));
}

}  // namespace
}  // namespace hs
