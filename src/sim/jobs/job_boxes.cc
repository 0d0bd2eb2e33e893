#include "sim/jobs/job_boxes.h"

#include <algorithm>
#include <utility>

#include "core/jobs/job_output.h"

namespace hs::sim {
namespace {

constexpr Duration kJobPoll = 250ms;

}  // namespace

JobBoxes::Program& JobBoxes::ProgramOf(HostIndex host) {
  Program& program = programs_[host];
  const std::uint32_t life = boxes_.world().host(host).life;
  if (program.life != life) program = {.life = life};
  return program;
}

void JobBoxes::StartPrograms() {
  for (HostIndex host = 0; host < boxes_.world().size(); ++host) {
    if (boxes_.world().host(host).Thinking() && !std::exchange(ProgramOf(host).started, true))
      boxes_.Run(host, TakeOver(host));
  }
}

Async<> JobBoxes::TakeOver(HostIndex host) {
  Program& program = ProgramOf(host);
  JobClient box = ClientOf(host);
  KnownEnds known;
  while (!ending_) {
    co_await box.Pause(kTakeoverStep);
    const std::vector<NodeId> present = box.Present();
    const Time now = box.Now();
    for (const auto& [id, job] : program.driven)
      job->given_up =
          job->ended || !KeepsDriving(id, job->coordinator.Progress(now).over, present, box.Self());
    std::erase_if(program.driven, [](const auto& entry) { return entry.second->given_up; });
    if (program.takeovers.Step(now, present, known)) {
      const bool all_answered = co_await RemindCoordinators(box, known);
      program.takeovers.Reminded(now, all_answered);
    }
    if (!program.takeovers.TakeAdoption(now)) continue;
    const AdoptionPlan plan = co_await FindOrphanedJobs(box);
    for (const std::string& id : plan.drive) {
      const auto job = co_await Drive(host, id);
      if (job) boxes_.Count("runs adopted after a reminder");
    }
  }
}

Async<Result<BoxOrder>> JobBoxes::Answer(HostIndex host, const JobMessage& message) {
  Program& program = ProgramOf(host);
  JobClient box = ClientOf(host);
  const std::string& id = message.id;
  if (message.path == "/jobs/adopt") {
    if (!program.driven.contains(id) || program.driven.at(id)->ended)
      program.takeovers.TakeReminder(box.Now());
    co_return BoxOrder();
  }
  if (message.path == "/jobs/join") {
    if (program.runners.contains(id)) co_return BoxOrder();
    const auto spec = co_await LoadJob(box, id);
    if (!spec) co_return std::unexpected(spec.error());
    if (!program.runners.insert(id).second) co_return BoxOrder();
    const auto runner =
        std::make_shared<Runner>(Runner{.spec = *spec, .report = {.box = box.Self(), .workers = 1}});
    boxes_.Run(host, Ask(host, runner));
    boxes_.Run(host, Work(host, runner));
    co_return BoxOrder();
  }
  if (message.path == "/jobs/stop") {
    const auto recorded = co_await RecordStop(box, id);
    if (!recorded) co_return std::unexpected(recorded.error());
    const NodeId coordinator = CoordinatorOf(id, box.Present());
    if (coordinator != box.Self()) co_return co_await box.Send(coordinator, message);
  }
  const auto driven = co_await Drive(host, id);
  if (!driven) co_return std::unexpected(driven.error());
  Driven& job = **driven;
  if (message.path == "/jobs/stop") job.stopped = true, job.coordinator.Stop("stopped");
  if (message.path != "/jobs/ask" || job.ended) co_return BoxOrder{.over = job.ended};
  job.reporters.Heard(message.report.box, box.Now());
  co_return job.coordinator.Step(box.Now(), message.report);
}

Async<Result<std::shared_ptr<JobBoxes::Driven>>> JobBoxes::Drive(HostIndex host, const std::string& id) {
  auto& driven = ProgramOf(host).driven;
  if (driven.contains(id)) co_return driven.at(id);
  JobClient box = ClientOf(host);
  const auto spec = co_await LoadJob(box, id);
  if (!spec) co_return std::unexpected(spec.error());
  const auto start = co_await LoadStart(box, *spec);
  if (!start) co_return std::unexpected(start.error());
  if (driven.contains(id)) co_return driven.at(id);
  const auto job = std::make_shared<Driven>(
      Driven{.spec = *spec, .stopped = start->stopped, .ended = start->end.has_value()});
  driven[id] = job;
  if (job->ended) co_return job;
  if (start->done.size() > 0) boxes_.Count("runs adopted by another coordinator");
  job->coordinator.SetDone(start->done);
  if (job->stopped) job->coordinator.Stop("stopped");
  boxes_.Run(host, Coordinate(host, job));
  co_return job;
}

Async<> JobBoxes::Invite(HostIndex host, NodeId box, std::string id) {
  JobClient client = ClientOf(host);
  [[maybe_unused]] const auto joined = co_await client.Call(box, "/jobs/join", id);
}

Async<> JobBoxes::Coordinate(HostIndex host, std::shared_ptr<Driven> job) {
  const JobSpec& spec = job->spec;
  JobClient box = ClientOf(host);
  JobState state;
  for (Time invite_at = box.Now(); !state.progress.over;) {
    const ReachableBoxes present{box.Present()};
    if (box.Now() >= invite_at) {
      invite_at = box.Now() + kInviteEvery;
      for (const NodeId member : present.boxes) {
        if (job->reporters.NeedsInvitation(member, box.Now()))
          boxes_.Run(host, Invite(host, member, spec.id));
      }
    }
    const std::vector<NodeId> lost = job->reporters.TakeLost(present.boxes);
    const TaskSet recorded = co_await RecordedBy(box, spec.id, lost);
    job->coordinator.SetDone(recorded);
    job->coordinator.Step(box.Now(), present);
    co_await box.Pause(kJobPoll);
    if (job->given_up) co_return;
    state.progress = job->coordinator.Progress(box.Now());
  }
  JobClient finisher = ClientOf(host);
  const OwedVersions before = boxes_.checker().OnDisks(spec.to);
  const std::vector<TaskInput> inputs;
  Result<std::uint32_t> others = 0;
  finisher.cancelled = [&job] { return job->given_up || job->stopped; };
  if (state.progress.stopped.empty() && state.progress.failed == 0)
    others = co_await ReplaceEarlierRuns(finisher, spec, inputs);
  box.cancelled = [&job] { return job->given_up; };
  const auto end = co_await WriteJobEnd(box, spec.id, state, others);
  if (!end) co_return;
  job->ended = true;
  // An end whose answer was lost is found again by its own writer.
  if (others && state.progress.stopped.empty()) on_end(spec, end->state, finisher.lists(), before);
  const bool complete = IsComplete(end->state);
  co_await DropTaskRecords(box, spec.id, complete);
}

Async<> JobBoxes::Ask(HostIndex host, std::shared_ptr<Runner> runner) {
  JobClient box = ClientOf(host);
  BoxReport& report = runner->report;
  while (!runner->over) {
    const JobMessage message{.path = "/jobs/ask", .id = runner->spec.id, .report = report};
    const NodeId coordinator = CoordinatorOf(message.id, box.Present());
    const auto order = co_await box.Send(coordinator, message);
    runner->over = order ? order->over : order.error().reaction == Reaction::kFixInput;
    if (order) {
      report.ended.erase(report.ended.begin(), report.ended.begin() + std::ssize(message.report.ended));
      for (const std::uint32_t task : order->drop) std::erase(report.waiting, task);
      for (const std::uint32_t task : order->end) std::erase(report.waiting, task);
      for (const std::uint32_t task : order->run) {
        if (std::ranges::count(report.waiting, task) + std::ranges::count(report.running, task) == 0)
          report.waiting.push_back(task);
      }
    }
    co_await box.Pause(kJobPoll);
  }
  ProgramOf(host).runners.erase(runner->spec.id);
}

Async<> JobBoxes::Work(HostIndex host, std::shared_ptr<Runner> runner) {
  JobClient box = ClientOf(host);
  BoxReport& report = runner->report;
  ResultCommitter committer(runner->spec, box.NowUs());
  while (!runner->over) {
    if (report.waiting.empty()) {
      co_await box.Pause(kJobPoll);
      continue;
    }
    const std::uint32_t task = report.waiting.front();
    report.waiting.erase(report.waiting.begin());
    report.running.push_back(task);
    const Duration takes = boxes_.prng().Between(1ms, boxes_.prng().Chance(0.1) ? 6s : 1s);
    co_await box.Pause(takes);
    if (runner->over) break;
    std::vector<JobWrite> results(1, committer.ResultOf(task, ""));
    results[0].bytes = runner->spec.id;
    TaskSet done;
    done.Add(task);
    const auto stored = co_await committer.Commit(box, results, done);
    report.running.clear();
    report.ended.push_back(
        {task, stored ? TaskResult::kDone : TaskResult::kNotRun, static_cast<std::uint32_t>(takes / 1us)});
  }
}

}  // namespace hs::sim
