#include "runtime/jobs/output.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iterator>
#include <string>
#include <thread>

#include "base/hash.h"
#include "core/jobs/claim.h"
#include "core/jobs/recovery.h"
#include "runtime/jobs/coordination.h"

namespace hs {
namespace {

// Boxes hear of a job's end within 250 ms, and may commit results until then.
constexpr std::chrono::microseconds kLateCommits = 2s;

std::string WriterPrefix(const JobSpec& job) {
  return JobObject("out", std::to_string(Hash64(job.to))) + "/";
}

Result<std::vector<JobSpec>> LoadWriters(Objects& objects, const JobSpec& job) {
  const auto rows = ListEvery(objects, WriterPrefix(job));
  if (!rows) return std::unexpected(rows.error());
  std::vector<JobSpec> writers;
  for (const ObjectInfo& row : *rows) {
    const auto text = ReadObject(objects, row.name);
    if (!text && text.error().reaction != Reaction::kFixInput) return std::unexpected(text.error());
    auto writer = text ? ReadJob(*text) : std::nullopt;
    if (writer && writer->to == job.to) writers.push_back(*std::move(writer));
  }
  return writers;
}

// Their tasks would add results after the stale ones are gone.
Result<void> EndEarlierRuns(Objects& objects, const JobSpec& job) {
  const auto writers = LoadWriters(objects, job);
  if (!writers) return std::unexpected(writers.error());
  Result<void> ended;
  bool late_commits = false;
  for (const JobSpec& writer : *writers) {
    if (writer.stamp >= job.stamp || writer.id == job.id || !IsRerun(job, writer)) continue;
    const auto end = LoadEnd(objects, writer.id);
    if (!end) return std::unexpected(end.error());
    if (*end) {
      const auto now = std::chrono::system_clock::now().time_since_epoch();
      const bool recent =
          now < std::chrono::microseconds(static_cast<std::int64_t>((*end)->ended)) + kLateCommits;
      late_commits = late_commits || (recent && !(*end)->progress.stopped.empty());
      continue;
    }
    const auto stop = objects.Call(objects.Self(), "/jobs/stop", writer.id);
    // A job that is forgotten has no end either.
    if (stop || stop.error().reaction != Reaction::kFixInput)
      ended = Fail(Reaction::kRetryLater, "the earlier job " + writer.id + " still writes there");
  }
  if (ended && late_commits) std::this_thread::sleep_for(kLateCommits);
  return ended;
}

}  // namespace

Result<std::vector<ObjectInfo>> ListEvery(Objects& objects, std::string_view prefix) {
  std::vector<ObjectInfo> all;
  while (true) {
    auto rows = objects.List(prefix, all.empty() ? std::string() : all.back().name, kJobRowsMax);
    if (!rows) return rows;
    std::ranges::move(*rows, std::back_inserter(all));
    if (rows->size() < kJobRowsMax) return all;
  }
}

Result<void> ClaimOutput(Objects& objects, JobSpec& job, const std::vector<TaskInput>& inputs) {
  const std::string records = WriterPrefix(job);
  const auto there = ListEvery(objects, job.to);
  if (!there) return std::unexpected(there.error());
  const auto writers = ListEvery(objects, records);
  if (!writers) return std::unexpected(writers.error());
  std::vector<OutputObject> rows;
  for (const ObjectInfo& row : *there) rows.push_back({row.name, row.stamp, row.first_since});
  std::vector<std::uint64_t> stamps;
  for (const ObjectInfo& row : *writers)
    stamps.push_back(std::strtoull(row.name.c_str() + records.size(), nullptr, 10));
  ClaimAfter(job, rows, stamps);
  if (job.over == JobOver::kObjects && !job.adds && !writers->empty()) {
    const auto output = ReadOutput(objects, job, inputs);
    if (!output) return std::unexpected(output.error());
    if (!output->left_over.empty())
      return BadInput("--to " + job.to +
                      ": this run would replace only a part of an earlier run, and leave results such as '" +
                      output->left_over +
                      "'. Give --add (add: true in x-job) to keep them, remove them with homeostat data rm, "
                      "or choose another prefix");
  }
  const auto put =
      objects.Put({{.name = records + std::to_string(job.stamp), .bytes = JobText(WriterOf(job))}});
  if (!put) return std::unexpected(put.error());
  return {};
}

Result<void> CheckSplitInputs(Objects& objects, const JobSpec& job, const std::vector<TaskInput>& inputs,
                              const TaskSet& done) {
  std::string_view checked;
  for (std::uint32_t task = 0; task < inputs.size(); ++task) {
    const TaskInput& piece = inputs[task];
    if (piece.object.empty() || piece.object == checked || done.Has(task)) continue;
    checked = piece.object;
    const auto now = objects.Stat(piece.object);
    if (!now && now.error().reaction != Reaction::kFixInput) return std::unexpected(now.error());
    if (!now || now->digest != piece.digest)
      return BadInput("job " + job.id + " cannot go on: '" + piece.object +
                      "' was changed or removed after it was split into pieces. Run it again");
  }
  return {};
}

Result<OutputReview> ReadOutput(Objects& objects, const JobSpec& job, const std::vector<TaskInput>& inputs) {
  auto rows = ListEvery(objects, job.to);
  if (!rows) return std::unexpected(rows.error());
  // After the objects: a job's record is written before its first result.
  const auto writers = LoadWriters(objects, job);
  if (!writers) return std::unexpected(writers.error());
  std::vector<OutputObject> there;
  for (ObjectInfo& row : *rows) there.push_back({std::move(row.name), row.stamp, row.first_since});
  return ReviewOutput(job, inputs, *writers, there);
}

Result<std::uint32_t> RemoveStaleResults(Objects& objects, const JobSpec& job,
                                         const std::vector<TaskInput>& inputs,
                                         const std::function<bool()>& cancelled) {
  if (auto ended = EndEarlierRuns(objects, job); !ended) return std::unexpected(ended.error());
  auto output = ReadOutput(objects, job, inputs);
  if (!output) return std::unexpected(output.error());
  if (auto proven = ProveResults(job, *output); !proven) return std::unexpected(proven.error());
  // The records go last: they tell whose the results are.
  std::vector<std::string> names = std::move(output->stale);
  for (const std::uint64_t stamp : output->spent) names.push_back(WriterPrefix(job) + std::to_string(stamp));
  for (const std::string& name : names) {
    if (cancelled()) return BadInput("stopped");
    if (auto removed = objects.Remove(name); !removed) return std::unexpected(removed.error());
  }
  return output->others;
}

}  // namespace hs
