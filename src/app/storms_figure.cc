#include "app/storms_figure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <map>
#include <string>
#include <string_view>

#include "sim/storms/storm_rules.h"

namespace hs {
namespace {

constexpr const char* kStormColumns = "{:<30} {:>6} {:>9} {:>16} {:>16} {:>16}\n";

struct StormRow {
  std::uint64_t sites = 0, missed = 0, under_half = 0;
  double served = 0, served_without = 0;

  void Add(const sim::StormOutcome& with, const sim::StormOutcome& without, bool misses) {
    ++sites;
    missed += misses ? 1 : 0;
    under_half += with.served < 0.5 ? 1 : 0;
    served += with.served;
    served_without += without.served;
  }
  void Print(std::string_view name) const {
    if (sites == 0) return;
    const auto mean = [this](double sum) {
      return fmt::format("{:.1f} %", 100 * sum / static_cast<double>(sites));
    };
    fmt::print(kStormColumns, name, sites, mean(served), mean(served_without), missed, under_half);
  }
};

}  // namespace

int RunStormsFigure(std::uint64_t first_seed, std::uint64_t count, bool verbose, bool traces) {
  std::map<sim::Upset, StormRow> rows;
  StormRow overloads, with_room, usual_overloads, usual_with_room;
  std::uint64_t broken = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    const sim::StormSite site = sim::DrawStormSite(first_seed + i);
    const sim::StormOutcome with = sim::RunStormSite(site, /*is_limited=*/true, traces);
    const sim::StormOutcome without = sim::RunStormSite(site, /*is_limited=*/false);
    const bool misses = sim::MissesTarget(site, with, without), is_overload = sim::IsOverload(site.upset);
    rows[site.upset].Add(with, without, misses);
    (is_overload ? overloads : with_room).Add(with, without, misses);
    if (sim::IsUsualStormSite(site))
      (is_overload ? usual_overloads : usual_with_room).Add(with, without, misses);
    const std::string rule = sim::BrokenRule(site, with, without);
    broken += rule.empty() ? 0 : 1;
    if (traces) fmt::print("{}\n", fmt::join(with.trace, "\n"));
    if (rule.empty() && !(verbose && misses) && !traces) continue;
    fmt::print("seed {}: {} ({:.0f} % served, {:.0f} % without limits; normal after {:.1f} s)\n  {}\n",
               site.seed,
               !rule.empty() ? rule
               : misses      ? "misses its target"
                             : "ok",
               100 * with.served, 100 * without.served, with.normal_after, sim::StormSiteText(site));
    std::fflush(stdout);
  }
  fmt::print(kStormColumns, "upset", "sites", "served", "without limits", "miss the target",
             "serve under half");
  for (const auto& [upset, row] : rows) row.Print(sim::UpsetName(upset));
  overloads.Print("all overloads");
  usual_overloads.Print("  of usual sites");
  with_room.Print("all that the app could serve");
  usual_with_room.Print("  of usual sites");
  fmt::print("usual sites that break a rule: {} (at most 0){}\n", broken, broken > 0 ? " FAILED" : "");
  if (broken > 0 && !traces)
    fmt::print("homeostat sim --storms 1 --seed SEED --events  prints each second of a site\n");
  return broken > 0 ? 1 : 0;
}

}  // namespace hs
