// `why` of jobs and objects, which homeostat-data knows and the agent does not.
#pragma once

#include <optional>
#include <string>

#include "api/json.h"
#include "app/cli/context.h"

namespace hs {

// As /v1/why answers: subject, cause, advice, events. Nothing when neither a job nor an object has this name.
std::optional<json::value> WhyData(CliContext& context, const std::string& subject);

// Of a service with x-job: adds how its job stands to the answer of /v1/why.
void AddJobOf(CliContext& context, json::value& why);

}  // namespace hs
