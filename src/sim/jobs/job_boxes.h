// The threads that run and coordinate jobs on the simulated boxes. They call core/jobs where those of runtime/jobs do.
//
// A box runs one task at a time. Its result is the id of its job. Inputs, logs, reductions and retries are left out.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/jobs/job_records.h"
#include "core/jobs/takeover.h"
#include "sim/jobs/job_client.h"

namespace hs::sim {

class JobBoxes {
 public:
  explicit JobBoxes(ObjectBoxes& boxes) : boxes_(boxes) {}

  // Starts the thread that takes jobs over, on each box whose program has none.
  void StartPrograms();
  // That thread ends at its next step.
  void EndPrograms() { ending_ = true; }
  JobClient ClientOf(HostIndex host) { return {boxes_, pages_, host}; }

  // A coordinator has written the end. `before`: what lay below the prefix when the tasks were done.
  std::function<void(const JobSpec&, const JobState&, const ObjectCall& lists, const OwedVersions& before)>
      on_end;

 private:
  struct Driven {
    JobSpec spec;
    JobCoordinator coordinator{spec.rules, spec.tasks};
    Reporters reporters;
    bool stopped = false;
    bool given_up = false;
    bool ended = false;
  };
  struct Runner {
    JobSpec spec;
    BoxReport report;
    bool over = false;
  };
  struct Program {
    std::uint32_t life = 0;
    bool started = false;
    TakeoverSchedule takeovers;
    std::map<std::string, std::shared_ptr<Driven>> driven;
    std::set<std::string> runners;
  };

  Program& ProgramOf(HostIndex host);
  Async<Result<BoxOrder>> Answer(HostIndex host, const JobMessage& message);
  Async<> TakeOver(HostIndex host);
  Async<Result<std::shared_ptr<Driven>>> Drive(HostIndex host, const std::string& id);
  Async<> Coordinate(HostIndex host, std::shared_ptr<Driven> job);
  Async<> Invite(HostIndex host, NodeId box, std::string id);
  Async<> Ask(HostIndex host, std::shared_ptr<Runner> runner);
  Async<> Work(HostIndex host, std::shared_ptr<Runner> runner);

  ObjectBoxes& boxes_;
  const JobPages pages_ = [this](HostIndex host, const JobMessage& message) { return Answer(host, message); };
  std::map<HostIndex, Program> programs_;
  bool ending_ = false;
};

}  // namespace hs::sim
