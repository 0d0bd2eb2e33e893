// Jobs of the cluster as any box answers for them: takes new ones in, runs tasks here, and drives those jobs whose
// coordinator this box is.
//
// Paths, for boxes and for people (objects.h, Handle()):
//   /jobs/submit   JobRequest -> the job as it was taken in. With an id: the job of that id, if there is one
//   /jobs/list     nothing -> all jobs, the newest last
//   /jobs/running  the same, of those that go on
//   /jobs/show     ID -> one job
//   /jobs/logs     ID -> what its tasks wrote to standard error, as text
//   /jobs/stop     ID
//   /jobs/retry    ID -> the job as it goes on with what is not done; as it ended, where all is done
//   /jobs/drive    ID: the box is its coordinator now
//   /jobs/adopt    ID: it seems to run or to have expired, so the box looks for jobs that it has to drive or forget
//   /jobs/join     ID: there is work for the box
//   /jobs/ask      JobReport -> JobOrder
//   /jobs/keys     places in results -> the keys there
//   /jobs/piece    PieceRequest -> records for a part
#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "core/jobs/recovery.h"
#include "runtime/jobs/coordination.h"
#include "runtime/jobs/cores.h"
#include "runtime/jobs/runner.h"

namespace hs {

class JobHandler {
 public:
  JobHandler(Objects& objects, RunnerOptions options);
  ~JobHandler();
  JobHandler(const JobHandler&) = delete;
  JobHandler& operator=(const JobHandler&) = delete;
  // That are on this box.
  std::uint32_t CountTasks();
  // This box runs and drives no job, and has no files of one.
  bool IsIdle();

 private:
  Result<std::string> Answer(NodeId from, std::string_view path, std::string_view body);
  Result<std::string> Submit(std::string_view body);
  Result<std::string> List(bool running);
  Result<std::string> Show(const std::string& id);
  // `packed`: for each line the task's name and the line (wire/data/packing.h), else text for people.
  Result<std::string> Logs(const std::string& id, bool packed);
  Result<std::string> Stop(const std::string& id);
  Result<std::string> Retry(const std::string& id);
  Result<ShownJob> Ended(const std::string& id);
  Result<void> Reopen(const ShownJob& job);
  Result<std::string> Join(const std::string& id);
  Result<std::string> Ask(NodeId from, std::string_view body);
  Result<std::string> GivePiece(NodeId from, std::string_view body);
  Result<void> AddLogs(const JobSpec& spec, bool packed, std::string& text);

  NodeId CoordinatorNow(const std::string& id) const;
  Result<std::shared_ptr<Coordination>> Drive(const std::string& id);
  Result<ShownJob> Look(const std::string& id);
  std::uint32_t WorkersFor(const std::string& id);
  void Keep();  // ends what is over, and takes over jobs without a coordinator
  std::string TakeReminder(const std::string& id);

  bool HasLayers() const;
  // Removes files that came with jobs which are forgotten.
  void Sweep();

  Objects& objects_;
  JobStore store_{objects_};
  LayerStore layers_;
  const RunnerOptions options_;
  CoresOfOthers cores_;

  std::mutex mutex_;
  std::condition_variable changed_;
  bool ending_ = false;
  std::map<std::string, std::unique_ptr<Runner>> runners_;
  std::map<std::string, std::shared_ptr<Coordination>> driven_;
  std::mutex taking_;    // one job is taken over at a time
  std::mutex retrying_;  // and one is tried again; locked before `taking_`
  std::chrono::steady_clock::time_point swept_ = std::chrono::steady_clock::now();
  TakeoverSchedule takeovers_;
  KnownEnds known_ends_;  // of the thread of Keep()
  std::thread keep_;
};

// A request with its tasks: the objects that it is over, or its lines. Errors are for the person who asked.
Result<JobRequest> ResolveRequest(Objects& objects, JobRequest request);

}  // namespace hs
