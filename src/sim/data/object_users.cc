#include "sim/data/object_users.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/jobs/claim.h"
#include "core/jobs/recovery.h"

namespace hs::sim {
namespace {

constexpr const char* kObjectFolders[] = {"one/", "two/", "three/", "mixed/"};
constexpr std::uint64_t kNamesInFolder = 3;
constexpr const char* kRunOutput = "out/";
constexpr const char* kRunRecords = ".jobs/out/";
constexpr Duration kRunPatience = 10s;

std::vector<OutputObject> AsOutput(const std::vector<ObjectRecord>& rows) {
  std::vector<OutputObject> output;
  for (const ObjectRecord& row : rows)
    output.push_back({row.name, PutTime(row.version), row.version.minor == 0 ? 0 : row.version.major});
  return output;
}

}  // namespace

void ObjectUsers::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(50ms, 500ms);
  if (next >= end) return;
  world_.At(next, [this, end] {
    boxes_.Sync();
    if (const HostIndex host = prng_.Below(world_.size()); world_.host(host).Thinking()) {
      const ObjectCall call = boxes_.Begin(host, loss_);
      UseObject(call);
      if (prng_.Chance(0.3)) boxes_.Repair(call);
      if (former_run_) Work(*former_run_, host);
      if (run_ && world_.now() > run_->begun + kRunPatience) former_run_ = std::exchange(run_, std::nullopt);
      if (run_) {
        Drive(call);
      } else if (prng_.Chance(0.1)) {
        Submit(boxes_.Begin(host, loss_));
      }
    }
    Schedule(end);
  });
}

void ObjectUsers::UseObject(const ObjectCall& call) {
  const auto folder = static_cast<std::uint32_t>(prng_.Below(std::size(kObjectFolders)));
  const std::string name = kObjectFolders[folder] + std::to_string(prng_.Below(kNamesInFolder));
  if (prng_.Chance(0.4)) {
    const std::uint32_t copies = folder < 3 ? folder + 1 : prng_.Chance(0.3) ? 2 : 3;
    // What the cluster's clock leaves of a wrong calendar.
    const Duration skew =
        std::clamp<Duration>(world_.host(world_.IndexOf(call.view.self)).wall_skew, -2s, 2s);
    const std::uint64_t now_us = call.now_us + static_cast<std::uint64_t>(ToMs(skew) * 1000);
    boxes_.Put(call, {.name = name, .version = NextVersion({}, now_us), .copies = copies});
  } else if (prng_.Chance(0.15)) {
    boxes_.Remove(call, name);
  } else {
    boxes_.Read(call, name);
    boxes_.List(call, kObjectFolders[folder]);
  }
}

void ObjectUsers::Submit(const ObjectCall& call) {
  JobSpec spec;
  spec.id = "run" + std::to_string(writers_.size() + 1);
  spec.tasks = 1 + static_cast<std::uint32_t>(prng_.Below(8));
  spec.to = kRunOutput;
  spec.stamp = call.now_us;
  const auto there = boxes_.List(call, spec.to);
  const auto records = boxes_.List(call, kRunRecords);
  if (!there || !records) return;
  std::vector<std::uint64_t> stamps;
  for (const ObjectRecord& record : *records) stamps.push_back(writers_.at(record.name).stamp);
  ClaimAfter(spec, AsOutput(*there), stamps);
  const std::string name = kRunRecords + std::to_string(spec.stamp);
  writers_[name] = WriterOf(spec);
  if (!boxes_.Put(call, {.name = name, .version = NextVersion({}, call.now_us)})) return;
  boxes_.checker().OnRunBegun();
  run_ = Run{.spec = std::move(spec), .begun = world_.now()};
}

// Commits the results of the tasks that a box runs.
void ObjectUsers::Work(Run& run, HostIndex host) {
  Runner& runner = run.runners[host];
  if (runner.life != world_.host(host).life) runner = {.life = world_.host(host).life};
  for (const std::uint32_t task : std::exchange(runner.running, {})) {
    const ObjectCall call = boxes_.Begin(host, loss_);
    const bool stored = boxes_.Put(call,
                                   {.name = ResultName(run.spec, task, ""),
                                    .version = FirstVersion({run.spec.stamp, 0}, call.now_us),
                                    .copies = run.spec.copies,
                                    .about = run.spec.id},
                                   true);
    if (stored) run.done.Add(task);
    runner.ended.push_back({task, stored ? TaskResult::kDone : TaskResult::kNotRun, 1000, ""});
  }
}

// The box of `call` takes over if its view makes it the coordinator.
void ObjectUsers::Drive(const ObjectCall& call) {
  Run& run = *run_;
  const Host& driver = world_.host(run.driver);
  if (!run.coordinator || driver.life != run.driver_life || !driver.Thinking()) {
    const NodeId elected = CoordinatorOf(run.spec.id, PresentBoxes(call.view));
    if (!call.reached.contains(elected)) return;
    if (run.coordinator) ++counts_["runs adopted by another coordinator"];
    run.driver = world_.IndexOf(elected);
    run.driver_life = world_.host(run.driver).life;
    run.coordinator.emplace(run.spec.rules, run.spec.tasks).SetDone(run.done);
  }
  const ObjectCall own = boxes_.Begin(run.driver, loss_);
  run.coordinator->Step(world_.now(), ReachableBoxes{PresentBoxes(own.view)});
  for (HostIndex host = 0; host < world_.size(); ++host) {
    if (!world_.host(host).Thinking() || prng_.Chance(0.5)) continue;
    Work(run, host);
    const NodeId box = world_.host(host).disk.node;
    if (!own.reached.contains(box)) continue;
    Runner& runner = run.runners[host];
    const BoxOrder order =
        run.coordinator->Step(world_.now(), BoxReport{.box = box, .workers = 1, .ended = runner.ended});
    if (!own.heard.contains(box)) continue;
    runner.ended.clear();
    runner.running = order.run;
  }
  const JobProgress progress = run.coordinator->Progress(world_.now());
  if (!progress.over) return;
  if (progress.done < run.spec.tasks || Complete(boxes_.Begin(run.driver, loss_)))
    former_run_ = std::exchange(run_, std::nullopt);
}

bool ObjectUsers::RemoveStale(const ObjectCall& call, bool& proven) {
  const auto there = boxes_.List(call, kRunOutput);
  const auto records = boxes_.List(call, kRunRecords);
  if (!there || !records) return false;
  std::vector<JobSpec> writers;
  for (const ObjectRecord& record : *records) writers.push_back(writers_.at(record.name));
  const OutputReview review = ReviewOutput(run_->spec, {}, writers, AsOutput(*there));
  proven = ProveResults(run_->spec, review).has_value();
  if (!proven) return true;
  for (const std::string& name : review.stale) {
    if (!boxes_.Remove(call, name)) return false;
    ++counts_["stale results removed"];
  }
  return std::ranges::all_of(review.spent, [&](std::uint64_t stamp) {
    return boxes_.Remove(call, kRunRecords + std::to_string(stamp));
  });
}

bool ObjectUsers::Complete(const ObjectCall& call) {
  former_run_.reset();
  const JobSpec& spec = run_->spec;
  bool proven = true;
  if (spec.replaces && !RemoveStale(call, proven)) return false;
  if (!proven) return true;
  std::set<std::string> results;
  for (std::uint32_t task = 0; task < spec.tasks; ++task) results.insert(ResultName(spec, task, ""));
  ++counts_["runs of a job checked"];
  boxes_.checker().OnRunFinished(call, spec.id, spec.to, results, spec.replaces);
  return true;
}

void ObjectUsers::Finish(std::vector<std::string>& violations) {
  boxes_.Sync();
  for (HostIndex host = 0; host < world_.size(); ++host) {
    if (!world_.host(host).Thinking()) continue;
    const ObjectCall call = boxes_.Begin(host, 0);
    boxes_.Repair(call);
    if (host + 1 < world_.size()) continue;
    boxes_.List(call, "");
    for (const char* folder : kObjectFolders) {
      for (std::uint64_t i = 0; i < kNamesInFolder; ++i) boxes_.Read(call, folder + std::to_string(i));
    }
  }
  boxes_.checker().CheckKept();
  const std::vector<std::string>& found = boxes_.checker().violations();
  violations.insert(violations.end(), found.begin(), found.end());
}

}  // namespace hs::sim
