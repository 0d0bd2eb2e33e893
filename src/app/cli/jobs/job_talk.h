// What `run` and `jobs` share: a job as words, and waiting for its end.
#pragma once

#include <string>

#include "app/cli/data/data_client.h"
#include "runtime/http/job_json.h"

namespace hs {

ShownJob OneJob(const std::string& answer);  // throws when it is none

std::string BoxesText(const JobProgress& progress);  // 3 boxes

// Shows how it goes on until it has ended, and sets the exit code: 0 when all tasks are done. Ctrl-C and SIGTERM leave
// the job running, and it says how to come back. False: it has not ended.
bool FollowJob(CliContext& context, const std::string& id);

}  // namespace hs
