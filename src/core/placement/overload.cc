#include "core/placement/overload.h"

#include <algorithm>

namespace hs {
namespace {

constexpr Duration kOverloadSpan = 3s;

}  // namespace

bool IsOverloaded(const AnswerTable& answers, Time now, std::initializer_list<SpecHash> versions,
                  double former_per_minute) {
  const Time from = now - kOverloadSpan;
  int crowded_replicas = 0;  // minus the others
  double served = 0;
  for (const auto& [id, history] : answers.all()) {
    if (std::ranges::count(versions, history.spec) == 0 || history.exact.back().at <= from) continue;
    int crowded_samples = 0;  // minus the others
    for (auto entry = history.exact.rbegin(); entry != history.exact.rend() && entry->at > from; ++entry) {
      crowded_samples += entry->crowded ? 1 : -1;
      served += static_cast<double>(entry->counts.requests) - entry->counts.errors;
    }
    crowded_replicas += crowded_samples > 0 ? 1 : -1;
  }
  return crowded_replicas > 0 && served / ToSeconds(kOverloadSpan) > former_per_minute / 60 / 2;
}

}  // namespace hs
