#include "core/jobs/job_queue.h"

#include <algorithm>
#include <set>

#include "core/model/pool.h"

namespace hs {

std::optional<Decision> JobQueueNews::Step(Time now, const JobSpec& spec, const JobCoordinator& coordinator) {
  constexpr Duration kNewsPause = 2s;
  constexpr double kSecondsMax = 1e6;
  const JobProgress progress = coordinator.Progress(now);
  if (progress.over ? told_ == began_ : now < told_ + kNewsPause) return std::nullopt;
  told_ = now;
  const std::uint32_t open = progress.over ? 0 : progress.tasks - progress.done - progress.failed;
  // Until a task has ended, each takes at least as long as the first ones have run.
  const double left_s = progress.left >= Duration{}
                            ? ToSeconds(progress.left)
                            : ToSeconds(now - began_) * open / std::max(progress.running, 1U);
  std::set<NodeId> busy;
  for (const JobCoordinator::UnderWay& task : coordinator.Under(now, open)) busy.insert(task.box);
  const JobQueue queue{.job = spec.id,
                       .priority = spec.priority,
                       .tasks = spec.rules.workers_max == 0 ? open : std::min(open, spec.rules.workers_max),
                       .running = progress.running,
                       .left_s = static_cast<std::uint32_t>(std::min(left_s, kSecondsMax)),
                       .busy = {busy.begin(), busy.end()}};
  return Decision{kJobQueueNews, spec.id, ToText(queue)};
}

}  // namespace hs
