#include "sim/jobs/job_users.h"

#include <algorithm>

#include "core/jobs/job_output.h"

namespace hs::sim {
namespace {

constexpr Duration kRunPatience = 10s;

}  // namespace

JobUsers::JobUsers(ObjectBoxes& boxes, Prng prng) : boxes_(boxes), prng_(prng) {
  jobs_.on_end = [this](const auto&... end) { OnEnd(end...); };
}

void JobUsers::Schedule(Time end) {
  World& world = boxes_.world();
  if (succeeded_ && Unended().empty()) return jobs_.EndPrograms();
  jobs_.StartPrograms();
  const HostIndex host = prng_.Below(world.size());
  if (!succeeded_ && world.now() >= submit_at_ && world.host(host).Thinking()) {
    submit_at_ = world.now() + kRunPatience;
    boxes_.Run(host, Submit(host, world.now() > end));
  }
  world.At(world.now() + prng_.Between(200ms, 2s), [this, end] { Schedule(end); });
}

Async<> JobUsers::Submit(HostIndex host, bool after_faults) {
  JobClient box = jobs_.ClientOf(host);
  JobSpec spec;
  spec.id = last_ = "run" + std::to_string(runs_.size() + 1);
  spec.command.emplace_back("true");
  spec.tasks = 1 + static_cast<std::uint32_t>(prng_.Below(8));
  spec.to = "out/";
  spec.stamp = box.NowUs();
  Submitted& run = runs_[spec.id];
  run = {.stamp = spec.stamp, .disks_lost = boxes_.checker().disks_lost(), .after_faults = after_faults};
  const std::vector<TaskInput> inputs;
  auto taken = co_await ClaimOutput(box, spec, inputs);
  run.stamp = spec.stamp;
  if (taken) taken = co_await DefineJob(box, spec, inputs);
  if (!taken) {
    submit_at_ = box.Now();
    co_return;
  }
  run.defined = true;
  const NodeId coordinator = CoordinatorOf(spec.id, box.Present());
  [[maybe_unused]] const auto driven = co_await box.Call(coordinator, "/jobs/drive", spec.id);
}

void JobUsers::OnEnd(const JobSpec& spec, const JobState& state, const ObjectCall& lists,
                     const OwedVersions& before) {
  if (spec.id == last_) submit_at_ = boxes_.world().now();
  if (!IsComplete(state)) return;
  const Submitted& submitted = runs_.at(spec.id);
  ObjectChecker::Run run{.job = spec.id,
                         .prefix = spec.to,
                         .stamp = spec.stamp,
                         .replaces = spec.replaces,
                         .disks_lost = submitted.disks_lost};
  for (std::uint32_t task = 0; task < spec.tasks; ++task) run.results.insert(ResultName(spec, task, ""));
  for (const auto& [id, other] : runs_) {
    if (other.stamp > spec.stamp && (run.next_stamp == 0 || other.stamp < run.next_stamp))
      run.next_stamp = other.stamp;
  }
  boxes_.Sync();
  boxes_.Count("runs of a job checked");
  boxes_.checker().OnRunFinished(lists, run, before);
  succeeded_ = succeeded_ || submitted.after_faults;
}

std::string JobUsers::Unended() const {
  const ObjectChecker& checker = boxes_.checker();
  for (const auto& [id, run] : runs_) {
    if (run.defined && checker.IsOnDisk(JobObject("def", id)) && !checker.IsOnDisk(JobObject("end", id)))
      return id;
  }
  return "";
}

void JobUsers::Settle(Duration limit, std::vector<std::string>& violations) {
  if (boxes_.world().RunUntilTrue(limit, [this] { return succeeded_ && Unended().empty(); })) return;
  violations.push_back(succeeded_ ? "the job " + Unended() + " does not end"
                                  : "no job succeeds after the faults");
}

}  // namespace hs::sim
