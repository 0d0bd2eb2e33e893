#include "core/jobs/job_records.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace hs {
namespace {

constexpr std::uint64_t kJobIsNewUs = 3600ULL * 1'000'000;
constexpr std::size_t kDoneRecordMax = 8 * 1024;  // bytes; then another record begins
constexpr Duration kEndRetry = 500ms;
constexpr std::array kFoldersOfJob{"log", "part", "done"};
constexpr std::array kRecordsOfJob{"stop", "in", "def", "end"};  // without its end a job would run again

struct DoneRecords {
  TaskSet tasks;
  std::uint64_t retried = 0;  // when the newest record of a retry was written
};

// `of`: whose records; none: of all boxes.
Async<Result<DoneRecords>> LoadDone(JobEffects& box, const std::string& id, NodeId of) {
  DoneRecords done;
  const std::string prefix = JobObject("done", id) + "/" + (of == NodeId{} ? "" : of.Hex() + "-");
  const auto rows = co_await box.List(prefix);
  if (!rows) co_return std::unexpected(rows.error());
  for (const OutputObject& row : *rows) {
    const auto text = co_await box.Read(row.name);
    if (!text && text.error().reaction != Reaction::kFixInput) co_return std::unexpected(text.error());
    const auto set = text ? TaskSet::Parse(*text) : std::nullopt;
    if (!set) continue;
    for (const auto& [first, last] : set->ranges()) done.tasks.Add(first, last);
    if (row.name.find(kRetryRecord) != std::string::npos) done.retried = std::max(done.retried, row.stamp);
  }
  co_return done;
}

std::map<std::string, std::uint64_t> StampsById(const std::vector<OutputObject>& rows) {
  std::map<std::string, std::uint64_t> stamps;
  for (const OutputObject& row : rows) stamps.emplace(row.name.substr(row.name.rfind('/') + 1), row.stamp);
  return stamps;
}

}  // namespace

Async<Result<bool>> PutRecord(JobEffects& box, const std::string& name, const std::string& bytes,
                              bool only_if_absent, std::uint32_t copies) {
  std::vector<JobWrite> one;
  one.push_back({.name = name, .bytes = bytes, .copies = copies, .only_if_absent = only_if_absent});
  co_return co_await box.Put(one);
}

Async<Result<JobSpec>> LoadJob(JobEffects& box, const std::string& id) {
  const std::string name = JobObject("def", id);
  const auto text = co_await box.Read(name);
  if (!text && text.error().reaction == Reaction::kFixInput) co_return BadInput("there is no job " + id);
  if (!text) co_return std::unexpected(text.error());
  auto spec = box.Format().read_job(*text);
  if (!spec || spec->id != id) co_return BadInput("job " + id + " is not readable: a later release wrote it");
  co_return *std::move(spec);
}

Async<Result<std::vector<TaskInput>>> LoadInputs(JobEffects& box, const std::string& id) {
  const std::string name = JobObject("in", id);
  const auto text = co_await box.Read(name);
  if (!text) co_return std::unexpected(text.error());
  auto inputs = box.Format().read_inputs(*text);
  if (!inputs) co_return BadInput("the inputs of job " + id + " are damaged");
  co_return *std::move(inputs);
}

Async<Result<std::optional<JobState>>> LoadEnd(JobEffects& box, const std::string& id) {
  const std::string name = JobObject("end", id);
  const auto text = co_await box.Read(name);
  if (text) co_return box.Format().read_state(*text);
  if (text.error().reaction == Reaction::kFixInput) co_return std::nullopt;
  co_return std::unexpected(text.error());
}

// The definition comes last: what it refers to is there then.
Async<Result<void>> DefineJob(JobEffects& box, JobSpec& spec, const std::vector<TaskInput>& inputs) {
  if (!inputs.empty()) {
    const std::string name = JobObject("in", spec.id);
    const std::string text = box.Format().inputs_text(inputs);
    const auto written = co_await PutRecord(box, name, text, true);
    if (!written) co_return std::unexpected(written.error());
    if (!*written) {
      const auto there = co_await LoadInputs(box, spec.id);
      if (!there) co_return std::unexpected(there.error());
      spec.tasks = static_cast<std::uint32_t>(there->size());
    }
  }
  const std::string name = JobObject("def", spec.id);
  const std::string text = box.Format().job_text(spec);
  const auto put = co_await PutRecord(box, name, text, true);
  if (!put) co_return std::unexpected(put.error());
  co_return {};
}

Async<Result<void>> RecordStop(JobEffects& box, const std::string& id) {
  const auto spec = co_await LoadJob(box, id);
  if (!spec) co_return std::unexpected(spec.error());
  const std::string name = JobObject("stop", id);
  const std::string text = "stopped";
  const auto put = co_await PutRecord(box, name, text, false);
  if (!put) co_return std::unexpected(put.error());
  co_return {};
}

JobWrite ResultCommitter::ResultOf(std::uint32_t task, std::string_view input) const {
  return {.name = ResultName(spec_, task, input), .copies = spec_.copies, .first_since = spec_.stamp};
}

Async<Result<void>> ResultCommitter::Commit(JobEffects& box, std::vector<JobWrite>& writes,
                                            const TaskSet& done) {
  if (!writes.empty()) {
    const auto results = co_await box.Put(writes);
    if (!results) co_return std::unexpected(results.error());
  }
  if (done.size() == 0) co_return {};
  for (const auto& [first, last] : done.ranges()) recorded_.Add(first, last);
  const std::string text = recorded_.Text();
  const std::string name = JobObject("done", spec_.id) + "/" + box.Self().Hex() + "-" +
                           std::to_string(started_us_) + "-" + std::to_string(record_);
  const std::uint32_t copies = std::max(spec_.copies, 2U);
  const auto put = co_await PutRecord(box, name, text, false, copies);
  if (!put) co_return std::unexpected(put.error());
  if (text.size() > kDoneRecordMax) ++record_, recorded_ = {};
  co_return {};
}

Async<Result<JobStart>> LoadStart(JobEffects& box, const JobSpec& spec) {
  auto end = co_await LoadEnd(box, spec.id);
  const NodeId all;
  auto done = co_await LoadDone(box, spec.id, all);
  if (!done) co_return std::unexpected(done.error());
  JobStart start{.retried = done->retried};
  // Boxes that may have its end are away. One that has ended keeps no records of its tasks, and a new one has none yet.
  const bool goes_on =
      done->tasks.size() > 0 || box.NowUs() < std::max(spec.stamp, start.retried) + kJobIsNewUs;
  if (!end && !goes_on) co_return std::unexpected(end.error());
  if (end && *end) {
    start.end = *std::move(end);
    co_return start;
  }
  if (spec.over != JobOver::kNumbers) {
    auto inputs = co_await LoadInputs(box, spec.id);
    if (!inputs) co_return std::unexpected(inputs.error());
    if (inputs->size() != spec.tasks) co_return BadInput("the inputs of job " + spec.id + " are damaged");
    start.inputs = *std::move(inputs);
  }
  start.done = std::move(done->tasks);
  const std::vector<std::string> stop(1, JobObject("stop", spec.id));
  const auto stops = co_await box.Peek(stop);
  start.stopped = stops.front() != 0;
  co_return start;
}

Async<TaskSet> RecordedBy(JobEffects& box, const std::string& id, const std::vector<NodeId>& lost) {
  TaskSet tasks;
  for (const NodeId of : lost) {
    const auto done = co_await LoadDone(box, id, of);
    if (!done) continue;  // those tasks run again
    for (const auto& [first, last] : done->tasks.ranges()) tasks.Add(first, last);
  }
  co_return tasks;
}

Async<std::optional<WrittenEnd>> WriteJobEnd(JobEffects& box, const std::string& id, JobState state,
                                             const Result<std::uint32_t>& others) {
  state.ended = box.NowUs();
  state.running.clear();
  state.others = others.value_or(0);
  if (!others) state.progress.stopped = others.error().message;
  const NodeId all;
  // A retry needs to know what is done.
  while (!IsComplete(state)) {
    auto done = co_await LoadDone(box, id, all);
    if (done) {
      state.finished = std::move(done->tasks);
      break;
    }
    co_await box.Pause(kEndRetry);
    if (box.Cancelled()) co_return std::nullopt;
  }
  const std::string name = JobObject("end", id);
  const std::string text = box.Format().state_text(state);
  auto written = co_await PutRecord(box, name, text, true);
  while (!written) {
    co_await box.Pause(kEndRetry);
    if (box.Cancelled()) co_return std::nullopt;  // the next coordinator needs the records
    written = co_await PutRecord(box, name, text, true);
  }
  WrittenEnd end{std::move(state), *written};
  if (end.first) co_return end;
  auto there = co_await LoadEnd(box, id);
  if (there && *there) end.state = **std::move(there);
  co_return end;
}

Async<> DropTaskRecords(JobEffects& box, const std::string& id, bool complete) {
  std::vector<std::string> folders(1, JobObject("done", id) + "/");
  if (complete) folders.push_back(JobObject("part", id) + "/");  // a retry needs the parts that are reduced
  for (const std::string& folder : folders) {
    const auto records = co_await box.List(folder);
    for (std::size_t i = 0; records && i < records->size(); ++i) {
      [[maybe_unused]] const auto removed = co_await box.Remove((*records)[i].name);
    }
  }
}

// Lists ask every box. So only a coordinator makes them, and only for a job that needs one.
Async<bool> RemindCoordinators(JobEffects& box, KnownEnds& known) {
  const std::vector<std::string> unknown = known.Unknown(StampsById(box.Held(JobObject("def", ""))));
  std::vector<std::string> names;
  for (const std::string& id : unknown) names.push_back(JobObject("end", id));
  const auto ends = co_await box.Peek(names);
  for (std::size_t i = 0; i < ends.size(); ++i) known.Note(unknown[i], ends[i]);
  std::set<NodeId> silent;
  const std::vector<std::string> due = known.Due(box.NowUs());
  for (const std::string& id : due) {
    known.Note(id, 0);  // one that seems expired may have been retried
    const NodeId coordinator = CoordinatorOf(id, box.Present());
    if (silent.contains(coordinator)) continue;
    // An older release has no such page, and looks by itself.
    const auto answer = co_await box.Call(coordinator, "/jobs/adopt", id);
    if (!answer && answer.error().reaction != Reaction::kFixInput) silent.insert(coordinator);
  }
  co_return silent.empty();
}

Async<AdoptionPlan> FindOrphanedJobs(JobEffects& box) {
  const std::vector<NodeId> present = box.Present();
  const std::string definitions = JobObject("def", "");
  const std::string end_records = JobObject("end", "");
  const auto defined = co_await box.List(definitions);
  const auto ended = co_await box.List(end_records);
  if (!defined || !ended) co_return {};
  std::vector<std::string> jobs;
  for (const OutputObject& row : *defined) jobs.push_back(row.name.substr(definitions.size()));
  co_return PlanAdoption(jobs, StampsById(*ended), present, box.Self(), box.NowUs());
}

Async<> ForgetJob(JobEffects& box, const std::string& id) {
  for (const char* kind : kFoldersOfJob) {
    const std::string folder = JobObject(kind, id) + "/";
    const auto rows = co_await box.List(folder);
    if (!rows) co_return;
    for (const OutputObject& row : *rows) {
      const auto removed = co_await box.Remove(row.name);
      if (!removed) co_return;
    }
  }
  for (const char* kind : kRecordsOfJob) {
    const std::string name = JobObject(kind, id);
    const auto removed = co_await box.Remove(name);
    if (!removed) co_return;
  }
}

}  // namespace hs
