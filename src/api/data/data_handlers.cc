// Jobs and objects: another program of the box knows them (AskDataCommand).
#include <algorithm>

#include "api/handlers.h"
#include "base/text.h"

namespace hs {
namespace {

constexpr std::uint32_t kObjectRowsMax = 1000;

std::string QueryWord(const RouteCall& call, const char* key) {
  const auto found = call.query.find(key);
  return found == call.query.end() ? "" : found->second;
}

}  // namespace

ApiResult GetJobs(const RouteCall& /*call*/) { return AskDataCommand{DataWork::kJobs}; }

ApiResult GetJob(const RouteCall& call) { return AskDataCommand{DataWork::kJob, call.path.at("job")}; }

ApiResult GetJobOutput(const RouteCall& call) {
  return AskDataCommand{DataWork::kJobOutput, call.path.at("job")};
}

ApiResult PostJobStop(const RouteCall& call) {
  return AskDataCommand{DataWork::kStopJob, call.path.at("job")};
}

ApiResult PostJobRetry(const RouteCall& call) {
  return AskDataCommand{DataWork::kRetryJob, call.path.at("job")};
}

ApiResult GetObjects(const RouteCall& call) {
  AskDataCommand command{DataWork::kObjects, QueryWord(call, "prefix"), QueryWord(call, "after")};
  const std::string rows = QueryWord(call, "n");
  if (rows.empty()) return command;
  if (!ReadInteger(rows, command.rows) || command.rows == 0)
    return ErrorResponse(400, "n must be a whole number from 1");
  command.rows = std::min(command.rows, kObjectRowsMax);
  return command;
}

ApiResult GetObject(const RouteCall& call) {
  return AskDataCommand{DataWork::kObject, call.path.at("object")};
}

}  // namespace hs
