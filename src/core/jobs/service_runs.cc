#include "core/jobs/service_runs.h"

#include <algorithm>

#include "core/jobs/job.h"

namespace hs {
namespace {

bool IsSameRun(ServiceSpec asked, const ServiceSpec& running) {
  asked.follows = running.follows;  // derived from other services after the deploy
  return HashOf(asked) == HashOf(running);
}

}  // namespace

std::uint32_t JobGeneration(const ServiceSpec& asked, const ServiceSpec* running,
                            std::uint64_t last_revision) {
  // With a schedule, the due time is part of the version.
  if (JobWords(asked.command) == 0 || asked.cron) return asked.generation;
  // A revision raises a generation by at most 1, so no earlier one has reached this number.
  const auto unused = static_cast<std::uint32_t>(last_revision);
  if (running == nullptr) return std::max(asked.generation, unused);
  if (IsSameRun(asked, *running)) return asked.generation;
  return std::max({asked.generation, running->generation + 1, unused});
}

std::vector<std::string> RerunDependentJobs(std::vector<ServiceSpec>& asked,
                                            const std::vector<ServiceSpec>& running,
                                            std::uint64_t last_revision) {
  std::vector<std::string> again;  // jobs that run in the new revision
  std::vector<ServiceSpec*> unchanged;
  for (ServiceSpec& job : asked) {
    if (JobWords(job.command) == 0) continue;
    const auto before = std::ranges::find(running, job.name, &ServiceSpec::name);
    if (before == running.end() || !IsSameRun(job, *before)) {
      again.push_back(job.name);
    } else if (!job.cron) {
      unchanged.push_back(&job);
    }
  }
  const auto waits = [&](const ServiceSpec* job) {
    return std::ranges::any_of(job->depends_on, [&](const Dependency& on) {
      return on.condition == DependencyCondition::kCompleted && std::ranges::count(again, on.service) > 0;
    });
  };
  std::vector<std::string> raised;
  while (true) {
    const auto next = std::ranges::find_if(unchanged, waits);
    if (next == unchanged.end()) return raised;
    ServiceSpec& job = **next;
    job.generation = std::max(job.generation + 1, static_cast<std::uint32_t>(last_revision));
    again.push_back(job.name);
    raised.push_back(job.name);
    unchanged.erase(next);
  }
}

}  // namespace hs
