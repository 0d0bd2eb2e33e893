// A job that this box drives: the coordinator with what it needs from the world.
//
// Everything it knows can be read again from objects, so any other box can take over at any moment.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/jobs/coordinator.h"
#include "core/jobs/takeover.h"
#include "runtime/jobs/job_store.h"
#include "runtime/jobs/runner.h"
#include "wire/jobs/job_words.h"

namespace hs {

// Events are about the service whose job it is, or else about the job.
inline std::string SubjectOf(const JobSpec& spec) {
  return spec.service.empty() ? std::string(MainJob(spec.id)) : spec.service;
}

// What people are told of its end.
Decision EndEvent(const ShownJob& job);

class Coordination {
 public:
  // Continues a job from its records. One that has ended answers what it did then.
  static Result<std::unique_ptr<Coordination>> Take(Objects& objects, const std::string& id,
                                                    RunnerOptions options);
  ~Coordination();
  Coordination(const Coordination&) = delete;
  Coordination& operator=(const Coordination&) = delete;

  JobOrder Answer(const BoxReport& report);
  void Stop();
  void AwaitEnd();  // and that the records which nobody needs any more are gone
  ShownJob Show() const;
  bool ended() const { return ended_; }
  bool AllDone() const;  // only its end is still to be written

 private:
  Coordination(Objects& objects, JobSpec spec, RunnerOptions options);
  Result<void> Load();
  void Drive();    // to its end
  void Recruit();  // boxes that do not report yet
  Result<void> ReduceAll();
  // After the last task: reduces, and removes stale results. JobState::others, or why the job has not succeeded.
  Result<std::uint32_t> Complete();
  void WriteEnd(const Result<std::uint32_t>& others);
  JobStore StoreUntil(std::function<bool()> cancelled);
  void TellNotes();  // those that are new, as events
  // In reduce_parts.cc.
  Result<std::vector<std::string>> DrawParts() const;
  Result<void> BeginParts(const std::vector<std::string>& firsts);
  Result<JobState> AwaitParts();
  std::string NameOf(NodeId box) const;
  std::string NoteText(const JobNote& note) const;
  JobState StateNow() const;

  Objects& objects_;
  JobStore store_{objects_};
  const JobSpec spec_;
  const RunnerOptions options_;
  std::vector<TaskInput> inputs_;
  std::atomic<bool> ended_ = false;
  std::atomic<bool> ending_ = false;
  std::atomic<bool> stopped_ = false;  // by a person
  std::uint64_t retried_ = 0;          // microseconds since 1970, the last time; 0: never

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  JobCoordinator coordinator_;
  std::optional<JobState> end_;
  std::optional<JobState> parts_;  // of the job that reduces the results in parts
  Reporters reporters_;
  std::size_t seen_notes_ = 0;
  std::size_t told_notes_ = 0;
  std::thread drive_;
  std::thread recruit_;
};

// A shell command that sorts the records of its input by their keys, and has `reduce` read them. `beside_others`: several
// such commands run on a box at a time.
std::string SortThen(const std::string& reduce, bool beside_others);
// The results of a job in the order of its tasks, as one file.
Result<void> Join(Objects& objects, const JobSpec& spec, const std::vector<TaskInput>& inputs,
                  const std::filesystem::path& into, const std::atomic<bool>& stopped);
// The command over all results, in the order of tasks. The result is the object `reduced` below `spec.to`. Blocks until
// it has ended or is `stopped`.
Result<void> Reduce(Objects& objects, const JobSpec& spec, const std::vector<TaskInput>& inputs,
                    const RunnerOptions& options, const std::atomic<bool>& stopped);

// A folder for files of a reduction. It goes with all that is in it.
struct ReduceFolder {
  explicit ReduceFolder(std::filesystem::path dir);
  ~ReduceFolder();
  ReduceFolder(const ReduceFolder&) = delete;
  ReduceFolder& operator=(const ReduceFolder&) = delete;
  const std::filesystem::path path;
};

}  // namespace hs
