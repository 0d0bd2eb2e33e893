// What the drivers of jobs (job_records.h, job_output.h) need from their box: objects, calls and time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async.h"
#include "base/result.h"
#include "core/jobs/job_state.h"
#include "core/jobs/results.h"

namespace hs {

// How records are stored. wire/jobs/job_words.h has the one instance.
struct JobFormat {
  std::string (*job_text)(const JobSpec&);
  std::optional<JobSpec> (*read_job)(std::string_view);
  std::string (*inputs_text)(const std::vector<TaskInput>&);
  std::optional<std::vector<TaskInput>> (*read_inputs)(std::string_view);
  std::string (*state_text)(const JobState&);
  std::optional<JobState> (*read_state)(std::string_view);
};

struct JobWrite {
  std::string name;
  std::string bytes;
  std::string file;  // the path of the content, where not empty
  std::uint32_t copies = 2;
  bool only_if_absent = false;    // as core/data/put.h has them
  std::uint64_t first_since = 0;  // a job's stamp: the first result of a task counts
};

// An error other than kFixInput proves nothing: a write or a call may have been carried out all the same.
class JobEffects {
 public:
  virtual ~JobEffects() = default;
  virtual const JobFormat& Format() const = 0;
  virtual NodeId Self() const = 0;
  virtual std::vector<NodeId> Present() const = 0;
  virtual Time Now() const = 0;
  virtual std::uint64_t NowUs() const = 0;  // since 1970, by this box's calendar

  // All below the prefix, in the order of names, or an error.
  virtual Async<Result<std::vector<OutputObject>>> List(const std::string& prefix) = 0;
  // Those of which this box has a copy. No other box is asked.
  virtual std::vector<OutputObject> Held(const std::string& prefix) = 0;
  // When each was put, or 0, which proves no absence.
  virtual Async<std::vector<std::uint64_t>> Peek(const std::vector<std::string>& names) = 0;
  // kFixInput: there is no such object.
  virtual Async<Result<std::string>> Read(const std::string& name) = 0;
  // Takes the names and contents. All are durable then. False: the first one found another there, which counts.
  virtual Async<Result<bool>> Put(std::vector<JobWrite>& writes) = 0;
  virtual Async<Result<void>> Remove(const std::string& name) = 0;
  // Leaves a result with this stamp of a job or a later one, and any other object that was put since then.
  virtual Async<Result<void>> RemoveBefore(const std::string& name, std::uint64_t before) = 0;
  // A page of runtime/jobs/job_handler.h that takes the id of a job.
  virtual Async<Result<void>> Call(NodeId box, std::string_view path, const std::string& id) = 0;

  // The caller no longer wants the outcome. A pause then ends early.
  virtual bool Cancelled() const = 0;
  virtual Async<> Pause(Duration span) = 0;
};

}  // namespace hs
