#include "core/worker/metric_watch.h"

#include <fmt/format.h>

#include <algorithm>

namespace hs {
namespace {

constexpr Duration kMetricMissing = 3s;
constexpr Duration kMetricBack = 10s;

}  // namespace

std::vector<MetricTarget> MetricTargetsOf(const std::vector<ReplicaStatus>& replicas,
                                          const std::vector<DesiredService>& asked) {
  std::vector<MetricTarget> targets;
  for (const ReplicaStatus& status : replicas) {
    if (!IsServing(status)) continue;
    const auto service = std::ranges::lower_bound(asked, status.service, {},
                                                  [](const DesiredService& of) { return of.spec.name; });
    if (service == asked.end() || service->spec.name != status.service || service->fixed) continue;
    const ScaleSpec& scale = *service->spec.scale;
    if (scale.target != ScaleTarget::kMetric) continue;
    targets.push_back({status.id, status.service, status.address, scale.metric, scale.metric_path});
  }
  return targets;
}

std::vector<Decision> MetricWatch::Step(Time now, const std::string& node,
                                        const std::vector<MetricProblem>& problems,
                                        const std::vector<ReplicaStatus>& replicas,
                                        const std::vector<DesiredService>& asked) {
  std::vector<Decision> news;
  for (const MetricProblem& problem : problems) words_[problem.service];
  if (words_.empty()) return news;
  // With its last replica here goes what was said of it.
  const std::vector<MetricTarget> targets = MetricTargetsOf(replicas, asked);
  std::erase_if(words_, [&](const auto& word) {
    return std::ranges::find(targets, word.first, &MetricTarget::service) == targets.end();
  });
  for (auto it = words_.begin(); it != words_.end();) {
    auto& [service, word] = *it;
    const auto problem = std::ranges::find(problems, service, &MetricProblem::service);
    const bool missing = problem != problems.end();
    if (missing == word.missing) {
      word.differs_since = kNever;
    } else if (word.differs_since == kNever) {
      word.differs_since = now;
    } else if (now - word.differs_since >= (missing ? kMetricMissing : kMetricBack)) {
      word = {missing, kNever};
      news.push_back(
          missing ? Decision{"metric.missing", service,
                             fmt::format("{} on {}: {}; scaling is paused until the metric is reported",
                                         ReplicaName(service, problem->replica), node, problem->reason)}
                  : Decision{"metric.back", service,
                             fmt::format("all replicas on {} report the metric again", node)});
    }
    it = !missing && !word.missing ? words_.erase(it) : std::next(it);
  }
  return news;
}

}  // namespace hs
