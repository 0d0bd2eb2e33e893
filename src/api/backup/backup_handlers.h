// Routes that list, test and restore the backups of a volume for callers that cannot carry the bytes, such as a browser.
#pragma once

#include <optional>
#include <string>

#include "api/routes.h"

namespace hs {

ApiResult GetBackups(const RouteCall& call);
ApiResult GetBackupWork(const RouteCall& call);
ApiResult PostBackupTest(const RouteCall& call);
ApiResult PostBackupRestore(const RouteCall& call);

// The last test or restore of a volume that one box was asked for.
struct BackupOutcome {
  BackupVerb work = BackupVerb::kTest;
  std::string backup{};  // kRestore
  WallMs began_ms = 0;
  std::optional<bool> succeeded{};  // nothing: it still runs
  std::string text{};
};
// {work, backup, began_ms, state, text}; `state` is running, done or failed. Null gives {"state": "none"}.
ApiResponse BackupOutcomeShown(const BackupOutcome* outcome);

// {backups, incomplete}. `rows`: what `backup ls --json` printed. `incomplete`: why a place is not listed; empty: all are.
ApiResponse BackupsShown(const std::string& rows, const std::string& incomplete);

}  // namespace hs
