// People who run a job again and again through random boxes, each time with another number of tasks and the same output prefix.
//
// They wait 10 s at most for a run, so runs overlap. After the faults a run must succeed, and every earlier one must end.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/jobs/job_boxes.h"

namespace hs::sim {

class JobUsers {
 public:
  JobUsers(ObjectBoxes& boxes, Prng prng);
  // `end`: of the faults.
  void Schedule(Time end);
  void Settle(Duration limit, std::vector<std::string>& violations);

 private:
  struct Submitted {
    std::uint64_t stamp = 0;
    std::size_t disks_lost = 0;  // before it
    bool after_faults = false;
    bool defined = false;  // that was acknowledged
  };

  Async<> Submit(HostIndex host, bool after_faults);
  void OnEnd(const JobSpec& spec, const JobState& state, const ObjectCall& lists, const OwedVersions& before);
  // A run that was acknowledged and whose end is on no disk; empty: there is none.
  std::string Unended() const;

  ObjectBoxes& boxes_;
  Prng prng_;
  JobBoxes jobs_{boxes_};
  std::map<std::string, Submitted> runs_;
  std::string last_;
  Time submit_at_{};
  bool succeeded_ = false;  // after the faults
};

}  // namespace hs::sim
