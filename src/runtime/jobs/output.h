// Reads and changes what lies below a job's output prefix. core/jobs/results.h decides what belongs to which job.
//
// Each job with a prefix that a person chose leaves a record, .jobs/out/HASH/STAMP, where HASH is that of the prefix.
// The record outlives the job, and goes with the last of its results.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "core/jobs/job.h"
#include "core/jobs/results.h"
#include "runtime/data/objects.h"

namespace hs {

// All pages of a list.
Result<std::vector<ObjectInfo>> ListEvery(Objects& objects, std::string_view prefix);

// Of a new job: makes its stamp greater than that of everything below its prefix, sets `replaces`, and writes its record.
// kFixInput: it would redo only a part of an earlier job.
Result<void> ClaimOutput(Objects& objects, JobSpec& job, const std::vector<TaskInput>& inputs);

// Before a retry. kFixInput: an object whose pieces are not all `done` has changed, so the pieces would not fit together.
Result<void> CheckSplitInputs(Objects& objects, const JobSpec& job, const std::vector<TaskInput>& inputs,
                              const TaskSet& done);

Result<OutputReview> ReadOutput(Objects& objects, const JobSpec& job, const std::vector<TaskInput>& inputs);

// Of a job whose tasks are all done: stops earlier runs that still write, proves the job's results, and then removes the
// stale ones. May be repeated. Returns how many other objects stay below the prefix.
// kRetryLater and kReconnect: call it again. It returns early once `cancelled` says so.
Result<std::uint32_t> RemoveStaleResults(Objects& objects, const JobSpec& job,
                                         const std::vector<TaskInput>& inputs,
                                         const std::function<bool()>& cancelled);

}  // namespace hs
