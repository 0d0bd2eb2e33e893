#include "sim/storms/storm_seed.h"

#include <fmt/format.h>

#include <cmath>

#include "sim/storms/storm_rules.h"

namespace hs::sim {

void RunStormSeed(Prng prng, SwarmResult& result) {
  constexpr std::uint64_t kSites = 1'000'000;
  StormSite site = DrawStormSite(prng.Below(kSites));
  while (!IsUsualStormSite(site)) site = DrawStormSite(prng.Below(kSites));
  const StormOutcome with = RunStormSite(site, /*is_limited=*/true),
                     without = RunStormSite(site, /*is_limited=*/false);
  ++result.volume_counts[IsOverload(site.upset) ? "sites in a storm"
                                                : "sites in a lock or below their capacity"];
  result.digest = Mix64(result.digest ^ static_cast<std::uint64_t>(std::llround(1e6 * with.served)));
  if (const std::string rule = BrokenRule(site, with, without); !rule.empty())
    result.violations.push_back(
        fmt::format("{}: homeostat sim --storms 1 --seed {} --events", rule, site.seed));
}

}  // namespace hs::sim
