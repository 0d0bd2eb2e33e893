#include "sim/swarm.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>

#include "sim/addresses.h"
#include "sim/bus_service.h"
#include "sim/callers.h"
#include "sim/checkers.h"
#include "sim/databases.h"
#include "sim/faults.h"
#include "sim/fenced_service.h"
#include "sim/fragment_checkers.h"
#include "sim/garbage.h"
#include "sim/mirrored_service.h"
#include "sim/object_users.h"
#include "sim/path_writers.h"
#include "sim/portless_workers.h"
#include "sim/reboots.h"
#include "sim/releases.h"
#include "sim/replica_addresses.h"
#include "sim/starvation.h"
#include "sim/timed_runs.h"
#include "sim/traffic.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

WorldOptions DrawWorld(std::uint64_t seed, const SwarmOptions& options, Prng& prng) {
  WorldOptions world;
  world.seed = seed;
  world.hosts = options.hosts_min + prng.Below(options.hosts_max - options.hosts_min + 1);
  if (options.random_tunables) world.tunables = RandomTunables(prng);
  world.network.latency_min = prng.Between(50us, 500us);
  world.network.latency_max =
      world.network.latency_min + prng.Between(100us, prng.Chance(0.2) ? Duration(30ms) : Duration(2ms));
  if (prng.Chance(0.5)) world.zones = {"a", "b", "c"};
  // By a generator of its own: lives with one region are those they always were.
  Prng sizes(Mix64(seed ^ 0x7e61ULL));
  if (sizes.Chance(options.regions)) {
    world.tunables.region_max =
        std::max<std::int64_t>(2, static_cast<std::int64_t>(world.hosts / 4 + sizes.Below(world.hosts / 2)));
  }
  return world;
}

class EventKeeper : public Watcher {
 public:
  explicit EventKeeper(std::vector<std::string>& events) : events_(events) {}
  void OnOutput(Time now, const Host& host, const Output& output) override {
    const auto* emit = std::get_if<EmitEvent>(&output);
    if (emit == nullptr) return;
    events_.push_back(std::to_string(ToSeconds(now.time_since_epoch()) - 3600) + " s, " + host.meta.name +
                      ": " + emit->event.kind + " " + emit->event.subject + ": " + emit->event.cause);
  }

 private:
  std::vector<std::string>& events_;
};

// Starts every agent, one after the other, and waits until they know each other.
void Boot(World& world, Prng& prng) {
  for (HostIndex i = 0; i < world.size(); ++i) {
    world.StartAgent(i);
    world.RunFor(prng.Between(1ms, 300ms));
  }
  world.RunUntilTrue(60s, [&] { return Converged(world, false); });
}

// People who use the services that scale, in half of the seeds: steps and lulls, then a steady load for the
// end.
std::vector<std::unique_ptr<Traffic>> DrawTraffic(World& world, Prng& prng, const SwarmOptions& options) {
  std::vector<std::unique_ptr<Traffic>> all;
  if (!prng.Chance(0.5)) return all;
  const auto changing = static_cast<std::size_t>(ToMs(options.faults_for) / 1000);
  const auto steady = static_cast<std::size_t>(ToMs(options.converge_within) / 1000) + 60;
  for (const char* service : {"shop1", "blog1"}) {
    TrafficOptions of{.service = service};
    double rate = 0;
    for (std::size_t second = 0; second < changing + steady; ++second) {
      if (second % 10 == 0 && second < changing) rate = prng.Chance(0.3) ? 0 : prng.Unit() * 700;
      of.rate.push_back(rate);
    }
    all.push_back(std::make_unique<Traffic>(world, prng.Fork(), std::move(of)));
    all.back()->Start();
  }
  return all;
}

// What agents measure in a seed without requests: an idle box, and in a few calls between services. Those run for
// a quarter of an hour, so their numbers are ones that no other workload takes.
class Quiet {
 public:
  Quiet(World& world, Ledger& ledger, std::uint64_t seed, bool measures, bool may_call) {
    Prng prng(Mix64(seed ^ 0xca115ULL));
    if (!measures) return;
    if (!may_call || seed % 12 != 3 || seed % 5 == 3) {
      idle_.emplace(world, prng, 1s);
      return;
    }
    const auto replicas = static_cast<std::uint32_t>(2 + prng.Below(5));
    callers_.emplace(world, ledger, prng.Fork(), replicas, false).Begin();
    if (prng.Chance(0.5)) callers_->Switch();
  }

  void Finish(SwarmResult& result) {
    if (!callers_) return;
    callers_->AwaitFollowing();
    callers_->HoldStill(4min);
    ++result.volume_counts["services that followed their calls"];
    std::ranges::copy(callers_->violations(), std::back_inserter(result.violations));
  }

 private:
  std::optional<Measurements> idle_;
  std::optional<Callers> callers_;
};

// The injector loses a disk only while it knows that enough boxes hold each write, and it knows neither reboots nor mirrors.
std::vector<Fault> WithReboots(std::vector<Fault> faults, bool reboots) {
  if (reboots) std::erase(faults, Fault::kNewDisk);
  return faults;
}

}  // namespace

SwarmResult RunSeed(std::uint64_t seed, const SwarmOptions& options) {
  Prng prng(seed);
  World world(DrawWorld(seed, options, prng));
  SafetyChecker safety(world);
  world.Watch(&safety);
  AllotmentChecker allotments(world);
  world.Watch(&allotments);
  SingletonChecker singletons(world);
  world.Watch(&singletons);
  ReleaseChecker second_deploys;
  world.Watch(&second_deploys);
  Ledger ledger(world);

  SwarmResult result;
  EventKeeper keeper(result.events);
  if (options.keep_events) world.Watch(&keeper);
  result.seed = seed;
  result.hosts = world.size();
  // Of every fourth seed nobody knows where its boxes have been.
  const bool garbage = options.garbage > 0 && prng.Chance(options.garbage);
  if (garbage) {
    ScatterGarbage(world, prng);
    result.faults.emplace_back("0 s boxes full of garbage");
  }
  Boot(world, prng);
  if (garbage) TellStalePlans(world, prng);
  // By the seed's number, and with generators of their own.
  Starvation starvation(world, ledger, Prng(Mix64(seed ^ 0x57a2ULL)), result.volume_counts);
  if (seed % 12 == 7 && !garbage) starvation.Drill();
  std::optional<PortlessWorkers> workers;
  if (seed % 12 == 6 && !garbage)
    workers.emplace(world, ledger, Prng(Mix64(seed ^ 0x5417ULL)), result.volume_counts).Drill();
  std::optional<Addresses> addresses;
  if (seed % 4 == 0 && !garbage)
    addresses.emplace(world, ledger, Prng(Mix64(seed ^ 0xadd2ULL)), seed % 8 == 0, result.volume_counts)
        .Drill();
  std::optional<Databases> databases;
  if (seed % 3 == 1 && !garbage)
    databases.emplace(world, ledger, Prng(Mix64(seed ^ 0xda7aULL)), result.volume_counts).Begin();
  std::optional<TimedRuns> runs;
  if (seed % 8 == 2 && !garbage)
    runs.emplace(world, ledger, Prng(Mix64(seed ^ 0xc207ULL)), result.volume_counts);
  std::optional<PathWriters> paths;
  if (seed % 4 == 0 && !garbage)
    paths.emplace(world, ledger, Prng(Mix64(seed ^ 0x9a75ULL)), result.volume_counts);
  std::optional<FencedService> fenced;
  if (seed % 6 == 5 && !garbage && FencedService::Suits(world))
    fenced.emplace(world, ledger, Prng(Mix64(seed ^ 0xe7cdULL)), result.volume_counts);
  std::optional<MirroredService> mirrored;
  if (seed % 6 == 3 && !garbage && FencedService::Suits(world))
    mirrored.emplace(world, ledger, Prng(Mix64(seed ^ 0xd2bdULL)), result.volume_counts);
  std::optional<BusService> bus;
  if (seed % 12 == 8 && !garbage && std::cmp_less(world.size(), world.tunables().region_max))
    bus.emplace(world, ledger, Prng(Mix64(seed ^ 0xb05ULL)), result.volume_counts);
  std::optional<ReplicaAddresses> containers;
  if (seed % 6 == 0 && !garbage)
    containers.emplace(world, ledger, Prng(Mix64(seed ^ 0xc1a5ULL)), result.volume_counts);
  std::vector<std::unique_ptr<Traffic>> traffic = DrawTraffic(world, prng, options);
  Quiet quiet(world, ledger, seed, traffic.empty(), !garbage);

  std::optional<Reboots> reboots;
  if (seed % 5 == 3 && !garbage)
    reboots.emplace(world, ledger, Prng(Mix64(seed ^ 0xb007ULL)), result.volume_counts);

  FaultInjector faults(world, WithReboots(FaultInjector::RandomSubset(prng), reboots || mirrored),
                       options.fault_gap, prng.Fork());
  Workload people(world, ledger, prng.Fork());
  const Time safety_end = world.now() + options.faults_for;
  faults.Schedule(safety_end);
  people.Schedule(safety_end, options.write_gap);
  if (databases) faults.AimWith([&](HostIndex drawn) { return databases->Aim(drawn); });
  if (databases) databases->Schedule(safety_end);
  if (mirrored) faults.AimWith([&](HostIndex drawn) { return mirrored->Aim(drawn); });
  if (mirrored) mirrored->Schedule(safety_end);
  if (paths) paths->Schedule(safety_end);
  if (runs) runs->Schedule(safety_end);
  if (fenced) fenced->Schedule(safety_end);
  if (bus) bus->Schedule(safety_end);
  if (containers) containers->Schedule(safety_end);
  if (reboots) reboots->Schedule(safety_end);
  if (addresses) addresses->Schedule(safety_end);
  // In a third of the seeds, by a generator of its own.
  Prng release_draws(Mix64(seed ^ 0x2e1eULL));
  const bool has_releases = release_draws.Below(3) == 0;
  Releases releases(world, ledger, release_draws);
  if (has_releases) releases.Schedule(safety_end);
  ObjectUsers objects(world, Prng(Mix64(seed ^ 0x0b1ec7ULL)), result.object_counts);
  objects.Schedule(safety_end);
  world.RunUntil(safety_end);

  world.HealEverything();
  if (reboots) reboots->Settle();
  world.RunFor(30s);  // what was held up arrives; clocks are believed again
  people.Settle(0);
  if (has_releases) releases.Settle(0);
  if (workers) workers->Settle(0);
  if (databases) databases->Settle(0);
  if (paths) paths->Settle(0);
  if (fenced) fenced->Settle(0, options.converge_within);
  if (mirrored) mirrored->Settle(0, options.converge_within);
  if (bus) bus->Settle(0, options.converge_within);
  if (containers) containers->Settle(options.converge_within);
  const Time healed = world.now();
  if (runs) runs->Settle(0, options.converge_within);
  world.RunUntilTrue(
      options.converge_within, [&] { return Converged(world); }, 500ms);
  result.converged_after = world.now() - healed;
  result.not_converged = NotConverged(world);
  if (addresses) addresses->Settle();

  quiet.Finish(result);
  std::ranges::copy(safety.violations(), std::back_inserter(result.violations));
  for (const auto* more : {&allotments.violations(), &singletons.violations(), &second_deploys.violations()})
    result.violations.insert(result.violations.end(), more->begin(), more->end());
  if (databases) std::ranges::copy(databases->violations(), std::back_inserter(result.violations));
  if (mirrored) std::ranges::copy(mirrored->violations(), std::back_inserter(result.violations));
  if (reboots) std::ranges::copy(reboots->violations(), std::back_inserter(result.violations));
  if (fenced) std::ranges::copy(fenced->violations(), std::back_inserter(result.violations));
  if (bus) std::ranges::copy(bus->violations(), std::back_inserter(result.violations));
  if (containers) std::ranges::copy(containers->violations(), std::back_inserter(result.violations));
  if (addresses) std::ranges::copy(addresses->violations(), std::back_inserter(result.violations));
  if (workers) std::ranges::copy(workers->violations(), std::back_inserter(result.violations));
  if (paths) std::ranges::copy(paths->violations(), std::back_inserter(result.violations));
  if (runs) std::ranges::copy(runs->violations(), std::back_inserter(result.violations));
  std::ranges::copy(starvation.violations(), std::back_inserter(result.violations));
  for (HostIndex i = 0; i < world.size(); ++i) {
    for (const std::string& loss : ledger.Missing(i))
      result.violations.push_back(world.host(i).meta.name + " " + loss);
  }
  objects.Finish(result.violations);
  result.acknowledged = ledger.acknowledged();
  result.faults.insert(result.faults.end(), faults.log().begin(), faults.log().end());
  result.steps = world.steps();
  // The last draw differs when any earlier one was made or left out.
  result.digest = world.digest() ^ prng.Next();
  return result;
}

}  // namespace hs::sim
