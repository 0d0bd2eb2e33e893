#include "sim/storms/storm_site.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <initializer_list>
#include <utility>

#include "base/prng.h"

namespace hs::sim {
namespace {

constexpr UpsetRow kUpsetRows[] = {
    {Upset::kStorm, "a storm", 6},
    {Upset::kCreepingStorm, "a storm that builds up", 1},
    {Upset::kStormAfterPause, "a storm after a pause", 1},
    {Upset::kStormAfterRestart, "a storm after a restart", 1},
    {Upset::kStormOnNewPage, "a storm on a new page", 2},
    {Upset::kStormAsAssets, "a storm named like assets", 0.5},
    {Upset::kStormAsPolls, "a storm named like polls", 0.5},
    {Upset::kLockInStorm, "a lock in a storm", 1},
    {Upset::kQuickAnswersInStorm, "errors or a cache in a storm", 1},
    {Upset::kSlowerWorkers, "workers become too slow", 1},
    {Upset::kLock, "a lock", 2},
    {Upset::kSteady, "steady traffic", 1},
    {Upset::kJump, "a jump of traffic", 1},
    {Upset::kBurst, "a burst", 1},
    {Upset::kSlowdown, "a slow dependency", 3},
    {Upset::kNewSlowPage, "a new slow page", 1},
    {Upset::kHangingEndpoint, "an endpoint hangs", 1},
    {Upset::kNewPolls, "new long polls", 2},
    {Upset::kReconnects, "listeners reconnect", 1},
};
// Larger sites cost more time, and are easier: their measurements are less noisy.
constexpr double kSiteCapacityLeast = 2, kSiteCapacityMost = 100, kSiteVisitorsMost = 500;
constexpr double kSiteAssetSeconds = 0.001;

class StormDraws {
 public:
  explicit StormDraws(std::uint64_t seed) : prng_(Mix64(seed) ^ 0x57012a5ULL) {}

  bool Chance(double probability) { return prng_.Chance(probability); }
  double Between(double low, double high) { return low + (high - low) * prng_.Unit(); }
  // Each doubling is equally likely.
  double Scaled(double low, double high) { return low * std::pow(high / low, prng_.Unit()); }
  template <typename T>
  T Among(std::initializer_list<T> choices) {
    return choices.begin()[prng_.Below(choices.size())];
  }

 private:
  Prng prng_;
};

Upset DrawUpset(StormDraws& draw) {
  double sum = 0;
  for (const UpsetRow& row : kUpsetRows) sum += row.weight;
  double left = draw.Between(0, sum);
  for (const UpsetRow& row : kUpsetRows) {
    left -= row.weight;
    if (left < 0) return row.upset;
  }
  return Upset::kStorm;
}

void DrawCapacity(StormDraws& draw, StormSite& site) {
  using enum StormSite::Limit;
  site.limit =
      draw.Among({kWorkers, kWorkers, kWorkers, kWorkers, kProcessor, kProcessor, kDatabaseProcessor});
  do {
    site.workers = site.limit == kWorkers ? draw.Among({1, 2, 3, 4, 5, 8, 16, 32}) : draw.Among({1, 1, 2});
    site.quota = site.limit == kProcessor ? draw.Among({1.0, 1.0, 0.6, 0.3}) : 1;
    site.page = draw.Chance(0.05) ? draw.Between(1, 2) : draw.Scaled(0.02, 1);
  } while (site.Capacity(site.page) < kSiteCapacityLeast || site.Capacity(site.page) > kSiteCapacityMost);
  site.is_unfair = site.limit == kWorkers && draw.Chance(0.15);
  // Under a core at the capacity.
  if (site.limit != kProcessor) site.page_computes = draw.Among({0.0, 0.1, 0.6}) / site.Capacity(site.page);
  site.page_computes = std::min(site.page_computes, site.page / 4);
}

void DrawPages(StormDraws& draw, StormSite& site) {
  site.spread = draw.Among({0.02, 0.3, 0.3, 0.6, 1.0});
  site.sends_headers_first = draw.Chance(0.1);
  site.paths = draw.Among<std::uint64_t>({1, 1, 1, 1, 1, 1, 8, 30, 200, 1'000'000'000});
  site.unequal = site.paths > 1 ? draw.Among({0.0, 0.6}) : 0;
  site.assets = draw.Among({0, 3, 5, 5, 10});
  site.assets_need_workers = draw.Chance(site.limit == StormSite::Limit::kProcessor ? 0.8 : 0.2);
  site.has_one_connection = draw.Chance(0.4);
}

StormSite::Listeners DrawListeners(StormDraws& draw, double most) {
  StormSite::Listeners listeners{.count = static_cast<int>(draw.Scaled(10, most))};
  listeners.end_early = draw.Chance(0.5);
  listeners.seconds = listeners.end_early ? draw.Scaled(2, 25) : draw.Between(15, 30);
  listeners.has_own_paths = listeners.count <= 100 && draw.Chance(0.2);
  listeners.come_within = draw.Among({0.0, 3.0, 20.0});
  return listeners;
}

void DrawOverload(StormDraws& draw, StormSite& site) {
  const double slowest =
      std::min(site.patience / 3, site.Capacity(site.page) * site.page / kSiteCapacityLeast);
  if (site.upset == Upset::kStormOnNewPage && draw.Chance(0.5))
    site.upset_page = std::clamp(site.page * draw.Scaled(0.5, 8), 0.02, std::max(site.page, slowest));
  if (site.upset == Upset::kSlowerWorkers)
    site.upset_page = std::max(site.page, std::min(site.page * draw.Scaled(2, 10), slowest));
  const double factor = site.upset == Upset::kSlowerWorkers || site.upset == Upset::kCreepingStorm
                            ? draw.Scaled(1.3, 4)
                            : draw.Among({1.5, 2.5, 5.0, 5.0, 10.0, 20.0});
  site.visitors = std::min(kSiteVisitorsMost, factor * site.Capacity(site.upset_page));
  if (site.upset == Upset::kSlowerWorkers)
    site.calm_visitors = std::min(site.visitors, 0.6 * site.Capacity(site.page));
  const double pause = site.upset == Upset::kStormAfterPause ? draw.Scaled(0.15, 2) : draw.Between(2, 15);
  if (site.upset == Upset::kStormAfterPause || site.upset == Upset::kLockInStorm ||
      site.upset == Upset::kQuickAnswersInStorm)
    site.pause = pause;
  if (site.upset == Upset::kStormAsPolls) site.listeners = {.count = 50, .come_within = 3};
}

// Gives the app from 1.5 to 20 times the workers that this many requests keep busy. They wait for something else.
void GiveRoom(StormDraws& draw, double busy, StormSite& site) {
  site.limit = StormSite::Limit::kWorkers;
  site.quota = 1;
  site.is_unfair = false;
  site.workers = static_cast<int>(std::ceil(draw.Scaled(1.5, 20) * busy + 3 * std::sqrt(busy)));
  site.page_computes = std::min(site.page_computes, 0.5 / site.visitors);
}

void DrawUpsetWithRoom(StormDraws& draw, StormSite& site) {
  site.visitors = site.calm_visitors;
  if (site.upset == Upset::kLock) {
    site.pause = draw.Among({3.0, 8.0, 15.0, 15.0, 30.0});
  } else if (site.upset == Upset::kSteady) {
    site.visitors = draw.Between(0.5, 0.7) * site.Capacity(site.page);
  } else if (site.upset == Upset::kJump || site.upset == Upset::kBurst) {
    site.visitors = draw.Scaled(10, site.upset == Upset::kJump ? 100 : 300);
    site.pause = draw.Scaled(0.3, 3);
    GiveRoom(draw, site.visitors * site.page, site);
  } else if (site.upset == Upset::kSlowdown || site.upset == Upset::kNewSlowPage) {
    site.upset_page = std::min(site.patience / 2, std::max(2 * site.page, draw.Scaled(0.3, 2.5)));
    site.calm_visitors = draw.Scaled(2, 25);
    site.visitors = site.calm_visitors * draw.Among({1, 1, 1, 2, 3, 5});
    GiveRoom(draw, site.visitors * std::max(site.page, site.upset_page), site);
  } else if (site.upset == Upset::kHangingEndpoint) {
    site.upset_page = draw.Among({10.0, 30.0, 60.0});
    site.pause = draw.Scaled(0.2, 3);
  } else {
    site.listeners = DrawListeners(draw, 1000);
    site.listeners.are_sockets = draw.Chance(0.15);
  }
}

}  // namespace

std::span<const UpsetRow> UpsetTable() { return kUpsetRows; }

std::string_view UpsetName(Upset upset) { return kUpsetRows[std::to_underlying(upset)].name; }

double StormSite::Capacity(double page_seconds) const {
  return quota * workers / (page_seconds + (assets_need_workers ? assets * kSiteAssetSeconds : 0));
}

StormSite DrawStormSite(std::uint64_t seed) {
  StormDraws draw(seed);
  StormSite site{.seed = seed, .upset = DrawUpset(draw)};
  DrawCapacity(draw, site);
  DrawPages(draw, site);
  site.background_cores = site.limit != StormSite::Limit::kProcessor && draw.Chance(0.1) ? 0.3 : 0;
  site.boxes = draw.Among({1, 1, 1, 1, 1, 2, 3});
  site.by_port = draw.Chance(0.25);
  site.patience =
      std::max(draw.Among({2.0, 3.0, 5.0, 5.0, 5.0, 10.0}), std::ceil(4 * site.page / site.quota));
  site.reloads = draw.Chance(0.5);
  site.calm = draw.Among({12.0, 30.0, 30.0, 60.0}) + draw.Between(0, 1);
  site.calm_visitors = std::max(0.5, draw.Scaled(0.05, 0.5) * site.Capacity(site.page));
  site.upset_page = site.page;
  if (draw.Chance(0.08)) site.listeners = DrawListeners(draw, 200);
  (IsOverload(site.upset) ? DrawOverload : DrawUpsetWithRoom)(draw, site);
  // The model has no port that sees a past of these kinds.
  site.by_port = site.by_port && site.listeners.count == 0 && site.upset != Upset::kHangingEndpoint &&
                 site.upset != Upset::kStormAfterRestart && site.upset != Upset::kCreepingStorm;
  // A port takes the headers for the answer, and never overflows.
  site.by_port = site.by_port && !site.sends_headers_first;
  return site;
}

std::string StormSiteText(const StormSite& site) {
  constexpr std::array kLimits = {"workers", "processors", "processors of a database"};
  std::string text = fmt::format(
      "{}: from {:.1f} visitors a second for {:.0f} s to {:.1f}; {:g} {}; pages of {:.2f} s, then {:.2f} s, "
      "spread {}, {} "
      "paths; {} assets; {} boxes; patience {} s",
      UpsetName(site.upset), site.calm_visitors, site.calm, site.visitors, site.workers * site.quota,
      kLimits[std::to_underlying(site.limit)], site.page, site.upset_page, site.spread, site.paths,
      site.assets, site.boxes, site.patience);
  if (site.pause > 0) text += fmt::format("; pause {:.1f} s", site.pause);
  const StormSite::Listeners& listeners = site.listeners;
  if (listeners.count > 0)
    text += fmt::format("; {} listeners of {:.0f} s within {} s", listeners.count, listeners.seconds,
                        listeners.come_within);
  const std::pair<bool, const char*> traits[] = {
      {listeners.end_early, "early answers"},
      {listeners.has_own_paths, "polls with own paths"},
      {listeners.are_sockets, "web sockets"},
      {site.by_port, "behind a port"},
      {site.is_unfair, "no fixed order"},
      {site.sends_headers_first, "headers first"},
      {site.assets > 0 && site.assets_need_workers, "assets need workers"},
      {site.assets > 0 && site.has_one_connection, "one connection"},
      {site.page_computes > 0, "pages compute"},
      {site.background_cores > 0, "a background job"},
      {site.reloads, "reloads"}};
  for (const auto& [has, name] : traits) {
    if (has) text += fmt::format("; {}", name);
  }
  return text;
}

}  // namespace hs::sim
