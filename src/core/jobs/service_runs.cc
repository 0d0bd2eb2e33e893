#include "core/jobs/service_runs.h"

#include <algorithm>

#include "core/jobs/job.h"

namespace hs {

std::uint32_t JobGeneration(const ServiceSpec& asked, const ServiceSpec* running,
                            std::uint64_t last_revision) {
  // With a schedule, the due time is part of the version.
  if (JobWords(asked.command) == 0 || asked.cron) return asked.generation;
  // A revision raises a generation by at most 1, so no earlier one has reached this number.
  const auto unused = static_cast<std::uint32_t>(last_revision);
  if (running == nullptr) return std::max(asked.generation, unused);
  ServiceSpec settled = asked;
  settled.follows = running->follows;  // derived from other services after the deploy
  if (HashOf(settled) == HashOf(*running)) return asked.generation;
  return std::max({asked.generation, running->generation + 1, unused});
}

}  // namespace hs
