#include "api/backup/backup_handlers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "api/json.h"
#include "core/backup/backups.h"
#include "core/intent/keys.h"
#include "core/volumes/paths.h"

namespace hs {
namespace {

ApiResult AskAboutBackups(const RouteCall& call, BackupVerb work, std::string backup = {}) {
  const std::string& volume = call.path.at("volume");
  if (!IsLongName(volume))
    return ErrorResponse(400, fmt::format("'{}' is not valid as the name of a volume", volume));
  return BackupCommand{work, volume, std::move(backup), call.view.wall_ms};
}

// In the cluster and outside it, a backup lies in a folder with the name of its volume.
bool IsBackupOf(const std::string& backup, const std::string& volume) {
  const bool plain = std::ranges::none_of(backup, [](char c) { return static_cast<unsigned char>(c) < ' '; });
  const bool placed = backup.starts_with(BackupFolder(volume)) || backup.starts_with("s3://") ||
                      backup.starts_with(kResticPrefix) || backup.starts_with('/');
  return plain && placed && BackupTime(backup) != 0 && !HasDotDot(backup) &&
         backup.ends_with(fmt::format("/{}/{}", volume, BackupFileName(backup)));
}

}  // namespace

ApiResult GetBackups(const RouteCall& call) { return AskAboutBackups(call, BackupVerb::kList); }

ApiResult GetBackupWork(const RouteCall& call) { return AskAboutBackups(call, BackupVerb::kOutcome); }

ApiResult PostBackupTest(const RouteCall& call) { return AskAboutBackups(call, BackupVerb::kTest); }

ApiResult PostBackupRestore(const RouteCall& call) {
  boost::system::error_code code;
  const json::value body = json::parse(call.request.body, code);
  const json::object* fields = code ? nullptr : body.if_object();
  const json::value* name =
      fields != nullptr && fields->size() == 1 ? fields->if_contains("backup") : nullptr;
  if (name == nullptr || !name->is_string())
    return ErrorResponse(400, R"(the body must be {"backup": NAME})");
  std::string backup = Text(name->get_string());
  const std::string& volume = call.path.at("volume");
  if (!IsBackupOf(backup, volume))
    return ErrorResponse(400, fmt::format("'{}' is not the name of a backup of {}", backup, volume));
  return AskAboutBackups(call, BackupVerb::kRestore, std::move(backup));
}

ApiResponse BackupOutcomeShown(const BackupOutcome* outcome) {
  if (outcome == nullptr) return {200, R"({"state":"none"})"};
  const char* state = "running";
  if (outcome->succeeded) state = *outcome->succeeded ? "done" : "failed";
  return {200, json::serialize(json::object{{"work", outcome->work == BackupVerb::kTest ? "test" : "restore"},
                                            {"backup", SafeText(outcome->backup)},
                                            {"began_ms", outcome->began_ms},
                                            {"state", state},
                                            {"text", SafeText(outcome->text)}})};
}

ApiResponse BackupsShown(const std::string& rows, const std::string& incomplete) {
  boost::system::error_code code;
  json::value backups = json::parse(rows, code);
  if (code || !backups.is_array()) return ErrorResponse(503, "the backups cannot be listed: " + incomplete);
  return {200, json::serialize(
                   json::object{{"backups", std::move(backups)}, {"incomplete", SafeText(incomplete)}})};
}

}  // namespace hs
