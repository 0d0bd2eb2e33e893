// People who use objects and run a job again and again, through random boxes.
//
// Each run has its own number of tasks and the same output prefix. Tasks of the run before it may still commit, until
// the new run removes stale results. A run that has not ended after 10 s is given up.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/jobs/job.h"
#include "sim/data/object_boxes.h"

namespace hs::sim {

class ObjectUsers {
 public:
  ObjectUsers(World& world, Prng prng, ObjectCounts& counts)
      : world_(world),
        prng_(prng),
        counts_(counts),
        boxes_(world, prng_.Fork(), counts),
        loss_(prng_.Chance(0.5) ? 0.08 : 0) {}
  void Schedule(Time end);
  // After the faults: repairs, reads everything back, and adds the violations of the whole life.
  void Finish(std::vector<std::string>& violations);

 private:
  struct Runner {
    std::uint32_t life = 0;
    std::vector<std::uint32_t> running;
    std::vector<EndedTask> ended;  // not reported yet
  };
  struct Run {
    JobSpec spec;
    Time begun;
    TaskSet done;
    std::map<HostIndex, Runner> runners;
    std::optional<JobCoordinator> coordinator;
    HostIndex driver = 0;
    std::uint32_t driver_life = 0;
  };

  void UseObject(const ObjectCall& call);
  void Submit(const ObjectCall& call);
  void Work(Run& run, HostIndex host);
  void Drive(const ObjectCall& call);
  // False: to be tried again.
  bool Complete(const ObjectCall& call);
  bool RemoveStale(const ObjectCall& call, bool& proven);

  World& world_;
  Prng prng_;
  ObjectCounts& counts_;
  ObjectBoxes boxes_;
  double loss_;
  std::optional<Run> run_;
  std::optional<Run> former_run_;
  std::map<std::string, JobSpec> writers_;  // the content of the jobs' records, by name
};

}  // namespace hs::sim
