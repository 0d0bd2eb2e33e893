#include "api/backup/backup_test_results.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/quote.h"
#include "core/backup/dump_scripts.h"

namespace hs {
namespace {

TEST(BackupTestAlerts, ShowTheErrorOfADatabaseWithoutValuesAndNoOutputOfAUsersCommand) {
  const auto sent = [](const std::string& cause, bool built_in) {
    const VolumeDoc note = NoteOfBackupTest("v", {}, {BackupTestOutcome::kFailed, "a.dump", cause, 1, true});
    return HideQuotes(AlertCauseOf({"db", "v", *QuotedBackupTest(&note), built_in}));
  };
  EXPECT_THAT(sent("function f(text) does not exist", true), testing::EndsWith("f(text) does not exist"));
  EXPECT_THAT(sent("Duplicate entry 'ann' for key 1", true), testing::EndsWith("Duplicate entry (hidden)"));
  EXPECT_THAT(sent(std::string(200, 'e') + "'" + std::string(200, 'v'), true),
              testing::EndsWith("e(hidden)"));
  EXPECT_THAT(sent("anything", false), testing::EndsWith("failed: (hidden)"));
}

TEST(BackupTestAlerts, ShowTheWholeOfOurOwnMessages) {
  int messages = 0;
  for (const std::string_view kind : DumpKinds()) {
    const std::string script = ScriptsOfDump(kind, LoadErrors::kStop)->back.at(2);
    for (const char* call : {"fail \"", "flaw \"", "then echo \""}) {
      for (auto at = script.find(call); at != std::string::npos; at = script.find(call, at + 1)) {
        const std::size_t begin = script.find('"', at) + 1;
        const std::string message = script.substr(begin, script.find('"', begin) - begin);
        if (message.contains('$')) continue;
        const BackupTestResult result{BackupTestOutcome::kFailed, "a.dump", message, 1, true};
        EXPECT_THAT(HideQuotes(AlertCauseOf({"db", "v", result, true})), testing::EndsWith(message));
        ++messages;
      }
    }
  }
  EXPECT_GT(messages, 10);
}

}  // namespace
}  // namespace hs
