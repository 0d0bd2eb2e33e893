#include "sim/stacks/rollout_figure.h"

#include <algorithm>
#include <cmath>

namespace hs::sim {
namespace {

constexpr Duration kRolloutLimit = 150s, kWatchedFor = 40s;

ServiceWeather DrawRoughWeather(Prng& prng) {
  constexpr std::uint32_t kReplicaCounts[] = {1, 2, 3, 3, 5, 10};
  constexpr double kErrorShares[] = {0, 0.001, 0.001, 0.01, 0.03};
  ServiceWeather weather{.rate = 10 * std::pow(20, prng.Unit()),
                         .replicas = kReplicaCounts[prng.Below(std::size(kReplicaCounts))],
                         .global = prng.Chance(0.1)};
  weather.update.parallelism = prng.Chance(0.3) ? 3 : 0;
  weather.update.order = prng.Chance(0.2) ? UpdateOrder::kStopFirst : UpdateOrder::kAutomatic;
  weather.update.on_failure = prng.Chance(0.5) ? UpdateFailure::kRollback : UpdateFailure::kPause;
  weather.errors = kErrorShares[prng.Below(std::size(kErrorShares))];
  weather.seconds = 0.002 * std::pow(25, prng.Unit());
  weather.cold_factor = std::pow(100, prng.Unit());
  weather.cold_for = prng.Between(1s, 30s);
  if (prng.Chance(0.7)) weather.trouble_gap = prng.Between(10s, 60s);
  return weather;
}

void MeasureRollout(VersionKind kind, std::uint64_t seed, RolloutFigure& figure) {
  Prng prng(Mix64(seed));
  WorldOptions options;
  options.seed = seed;
  options.hosts = 3;
  World world(options);
  Ledger ledger(world);
  const bool good = kind == VersionKind::kGood;
  const ServiceWeather weather = good ? DrawRoughWeather(prng) : ServiceWeather{.rate = 200, .replicas = 10};
  VersionedService service(world, ledger, prng.Fork(), weather);
  for (HostIndex i = 0; i < world.size(); ++i) world.StartAgent(i);
  world.RunUntilTrue(60s, [&] { return Converged(world, false); });
  service.Deploy(0, VersionKind::kGood);
  world.RunUntilTrue(60s, [&] { return service.RunsNewest(); });
  service.SendRequestsUntil(kNever);
  world.RunFor(good ? weather.cold_for + 5s : 5s);

  const Time began = world.now();
  const std::uint64_t failed_before = service.failed_requests();
  service.Deploy(0, kind);
  const bool ended = world.RunUntilTrue(kRolloutLimit, [&] {
    return service.verdicts() > 0 &&
           (service.RunsNewest() || (!service.condemned().empty() && service.RunsOnly(VersionKind::kGood)));
  });
  const double seconds = ToSeconds(world.now() - began);
  const auto failed = static_cast<double>(service.failed_requests() - failed_before);
  if (good) world.RunFor(kWatchedFor);

  const bool stopped = !service.condemned().empty();
  const std::string name = "seed " + std::to_string(seed) + ": ";
  const std::size_t ejected = good ? service.LongEjections() : 0;
  if (!ended) figure.surprises.push_back(name + "the rollout has not ended");
  if (stopped == good)
    figure.surprises.push_back(name + (good ? service.condemned().front() : "not stopped"));
  if (ejected > 0) figure.surprises.push_back(name + "a good replica was ejected for more than 10 s");
  figure.stopped += stopped ? 1 : 0;
  figure.not_judged += service.not_judged() > 0 ? 1 : 0;
  figure.long_ejections += ejected;
  figure.seconds += seconds;
  figure.seconds_max = std::max(figure.seconds_max, seconds);
  figure.failed += failed;
  figure.failed_max = std::max(figure.failed_max, failed);
}

}  // namespace

RolloutFigure MeasureRollouts(VersionKind kind, std::uint64_t first_seed, std::uint64_t count) {
  RolloutFigure figure;
  for (std::uint64_t seed = first_seed; seed < first_seed + count; ++seed) MeasureRollout(kind, seed, figure);
  return figure;
}

}  // namespace hs::sim
