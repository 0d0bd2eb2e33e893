#include <fmt/format.h>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <chrono>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>

#include "app/own_verbs.h"
#include "app/rehearse.h"
#include "app/sites_figure.h"
#include "app/stage/serve_stage.h"
#include "app/storms_figure.h"
#include "core/model/pool.h"
#include "sim/scenario/scenario.h"
#include "sim/scenario/scenario_words.h"
#include "sim/stacks/rollout_figure.h"
#include "sim/swarm/swarm.h"

namespace hs {
namespace {

struct SimWords {
  std::string scenario;
  std::string calls;
  std::uint64_t seed = 1;
  std::uint64_t seeds = 10;
  std::uint64_t rollouts = 0;
  std::uint64_t sites = 0;
  std::uint64_t storms = 0;
  std::size_t nodes_min = 5;
  std::size_t nodes_max = 9;
  std::string span = "60s";
  std::string fault_gap = "3s";
  bool once = false;
  bool pools_only = false;
  bool verbose = false;
  bool events = false;
  std::vector<std::size_t> scale;
};

int RunText(const std::string& path) {
  std::ifstream file(path);
  if (!file) {
    fmt::print(stderr, "homeostat: cannot read {}\n", path);
    return 1;
  }
  std::stringstream text;
  text << file.rdbuf();
  const auto result = sim::RunScenario(text.str());
  if (!result) {
    fmt::print(stderr, "homeostat: {}: {}\n", path, result.error().message);
    return 1;
  }
  fmt::print("{}", result->transcript);
  return result->passed ? 0 : 1;
}

void Print(const sim::SwarmResult& result, double seconds, bool verbose) {
  fmt::print("{:>6} {:>5} {:>9} {:>6} {:>7.1f} s {:>6.2f} s  {:016x}  {}\n", result.seed, result.hosts,
             result.steps, result.acknowledged, ToSeconds(result.converged_after), seconds, result.digest,
             result.Passed() ? "ok" : "FAILED");
  for (const auto& line : result.events) fmt::print("       {}\n", line);
  if (result.Passed() && !verbose) return;
  std::string features;
  for (const sim::Feature feature : result.features)
    features += fmt::format("{}{}", features.empty() ? "" : ", ", sim::FeatureName(feature));
  if (!features.empty()) fmt::print("       features: {}\n", features);
  for (const auto& line : result.violations) fmt::print("       violation: {}\n", line);
  for (const auto& line : result.not_converged) fmt::print("       not converged: {}\n", line);
  for (const auto& line : result.faults) fmt::print("       fault: {}\n", line);
}

int RunSeeds(const SimWords& words) {
  sim::SwarmOptions options;
  const auto span = sim::ParseNanoseconds(words.span);
  const auto gap = sim::ParseNanoseconds(words.fault_gap);
  if (!span || !gap) {
    fmt::print(stderr, "homeostat: {}\n", (!span ? span : gap).error().message);
    return 1;
  }
  options.faults_for = Duration(*span);
  options.fault_gap = Duration(*gap);
  options.keep_events = words.events;
  options.pools_only = words.pools_only;
  options.hosts_min = words.nodes_min;
  options.hosts_max = std::max(words.nodes_min, words.nodes_max);
  fmt::print("  seed nodes     steps writes converged     took  digest            result\n");
  std::uint64_t failed = 0;
  std::map<std::string, std::uint64_t> counts;
  for (std::uint64_t seed = words.seed; seed < words.seed + words.seeds; ++seed) {
    const auto start = std::chrono::steady_clock::now();
    const sim::SwarmResult result = sim::RunSeed(seed, options);
    const double took = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
    Print(result, took, words.verbose);
    for (const auto& [what, count] : result.volume_counts) counts[what] += count;
    const bool same = words.once || sim::RunSeed(seed, options).digest == result.digest;
    if (!same) fmt::print("       violation: the second run of seed {} differed from the first\n", seed);
    if (!same || !result.Passed()) ++failed;
    for (const auto& [what, count] : result.object_counts) counts[what] += count;
  }
  for (const auto& [what, count] : counts) fmt::print("{:>8} {}\n", count, what);
  fmt::print("{} passed, {} failed\n", words.seeds - failed, failed);
  return failed == 0 ? 0 : 1;
}

int RunRollouts(const SimWords& words) {
  using enum sim::VersionKind;
  fmt::print("{:<26} {:>8} {:>7} {:>10} {:>17} {:>17} {:>15}\n", "new version", "rollouts", "stopped",
             "not judged", "ejected over 10 s", "seconds mean, max", "failed mean, max");
  bool met = true;
  for (const auto& [kind, name] :
       {std::pair(kGood, "good"), std::pair(kFails, "answers 500"), std::pair(kFailsSome, "fails 5 %"),
        std::pair(kSlow, "100 times slower")}) {
    const std::uint64_t count =
        kind == kGood ? words.rollouts : std::max<std::uint64_t>(1, words.rollouts / 20);
    const sim::RolloutFigure figure = sim::MeasureRollouts(kind, words.seed, count);
    const auto mean = [count](double sum) { return sum / static_cast<double>(count); };
    fmt::print("{:<26} {:>8} {:>7} {:>10} {:>17} {:>11.1f} {:>5.1f} {:>10.0f} {:>5.0f}\n", name, count,
               figure.stopped, figure.not_judged, figure.long_ejections, mean(figure.seconds),
               figure.seconds_max, mean(figure.failed), figure.failed_max);
    for (const std::string& line : figure.surprises) fmt::print("  {}\n", line);
    const std::uint64_t wrong = kind == kGood ? figure.stopped : count - figure.stopped;
    met = met && std::max(wrong, figure.long_ejections) <= (words.rollouts + 999) / 1000;
  }
  return met ? 0 : 1;
}

void AddRehearseOptions(CLI::App* sim, RehearseWords* rehearse) {
  sim->add_option("--compose", rehearse->compose, "simulate this compose file under the load of --trace");
  sim->add_option("--trace", rehearse->trace, "a CSV file with times and requests per second");
  sim->add_option("--column", rehearse->column,
                  "the CSV column with the request rate, if the trace has several numeric columns");
  sim->add_option("--service", rehearse->service, "the service that receives the load");
  sim->add_option("--kill", rehearse->kills, "power a node off at a given time, such as n2@10m (repeatable)");
  sim->add_option("--return", rehearse->returns, "power a node on again at a given time, such as n2@20m");
  sim->add_option("--csv", rehearse->csv, "write the results for each simulated second to this file");
  sim->add_option("--startup", rehearse->start_up,
                  "the time from a replica's start to its first response (default 2s)");
  sim->add_option("--per-replica", rehearse->per_replica,
                  "the requests per second that one replica can serve (default 100)")
      ->check(CLI::PositiveNumber);
  sim->add_option("--peak", rehearse->scale_peak,
                  "scale the trace so that its peak is this many requests a second")
      ->check(CLI::PositiveNumber);
  sim->add_flag("--fill-gaps", rehearse->fill_gaps, "interpolate rows that the trace lacks");
  auto* curve =
      sim->add_flag("--curve", rehearse->curve,
                    "for each safety level of x-scale and for Kubernetes' autoscaler (HPA), plot the mean "
                    "replica count against the share of needed replicas that were missing");
  curve->needs("--compose", "--trace");
  auto* pool =
      sim->add_option("--pool", rehearse->pool_max,
                      "simulate a pool of at most this many boxes in addition to --nodes; prints box-hours");
  pool->check(CLI::Range(1U, kPoolMachinesMax))
      ->needs("--compose", "--trace")
      ->excludes("--curve", "--kill", "--return", "--csv");
  sim->add_option("--pool-spare", rehearse->pool_spare, "the number of spare boxes in the pool (default 0)")
      ->needs(pool);
  sim->add_option("--pool-idle", rehearse->pool_idle,
                  "the idle time after which the pool deletes a box (default 10m)")
      ->needs(pool);
  sim->add_option("--box-cores", rehearse->box_cores,
                  "the CPU cores of each box, with 4 GiB of memory per core (default 4)")
      ->check(CLI::Range(1, 1024))
      ->needs(pool);
  sim->add_option("--box-startup", rehearse->box_start_up,
                  "the time from ordering a box until it joins (default 60s)")
      ->needs(pool);
}

// The curve is computed without boxes, over the whole trace, and has no single course.
void RefuseWhatNoCurveTakes(const CLI::App& sim) {
  for (const char* flag : {"--nodes", "--kill", "--return", "--csv", "--serve", "--scenario", "--for"}) {
    if (sim.count(flag) > 0) throw CLI::ExcludesError("--curve", flag);
  }
}

}  // namespace

void AddSimVerb(CLI::App& app, int& exit_code) {
  auto words = std::make_shared<SimWords>();
  auto* sim = app.add_subcommand(
      "sim", "run the real decision code on simulated boxes, in virtual time, with faults");
  sim->add_option("--scenario", words->scenario, "run this scenario file, and print its transcript");
  sim->add_option("--seed", words->seed, "first seed (default 1)");
  sim->add_option("--seeds", words->seeds, "the number of consecutive seeds to run (default 10)");
  sim->add_option("--nodes", words->nodes_min,
                  "the minimum number of nodes in a simulated cluster (default 5)")
      ->check(CLI::Range(2, 10000));
  sim->add_option("--nodes-max", words->nodes_max,
                  "the maximum number of nodes in a simulated cluster (default 9)");
  sim->add_option("--for", words->span, "how long faults are injected, in virtual time (default 60s)");
  sim->add_option("--fault-gap", words->fault_gap, "mean virtual time between faults (default 3s)");
  sim->add_flag("--once", words->once,
                "do not run each seed a second time to check that the result is the same");
  sim->add_flag("-v,--verbose", words->verbose, "print the features and faults of seeds that passed, too");
  sim->add_flag("--pools-only", words->pools_only,
                "for each seed, run only the simulation of a cluster with a machine pool");
  sim->add_flag("--events", words->events, "print every event of every node");
  sim->add_option("--scale", words->scale,
                  "simulate only membership at these cluster sizes (10,100,1000), with joins, failures and "
                  "partitions; prints a table")
      ->delimiter(',')
      ->check(CLI::Range(2, 1 << 24));
  sim->add_option(
         "--calls", words->calls,
         "simulate services that call each other: 'constant' counts replica moves in an hour of constant "
         "load; 'switch' measures cross-zone traffic after the calls switch to another database")
      ->check([](const std::string& word) {
        return word == "constant" || word == "switch" ? "" : "'" + word + "' is not one of constant, switch";
      });
  sim->add_option("--rollouts", words->rollouts,
                  "simulate this many rollouts of good versions under load, and some of bad versions; counts "
                  "the rollouts that are stopped")
      ->check(CLI::Range(1, 1'000'000));
  sim->add_option("--sites", words->sites,
                  "simulate this many random apps with their users, each with and without self-healing; "
                  "compares the impact on users")
      ->check(CLI::Range(1, 1'000'000));
  sim->add_option("--storms", words->storms,
                  "simulate this many random sites in a storm, a lock or a slowdown, each with and without "
                  "overload control; prints the share of visits that are served")
      ->check(CLI::Range(1, 1'000'000));
  auto stage = std::make_shared<StageWords>();
  auto* serve =
      sim->add_option(
             "--serve", stage->address,
             "serve the dashboard and the API of a simulated cluster at ADDR:PORT (default 127.0.0.1:7799)")
          ->expected(0, 1);
  sim->add_option("--boxes", stage->boxes, "the number of simulated boxes for --serve (default 1000)")
      ->check(CLI::Range(3, 4000));
  sim->add_option("--services", stage->services,
                  "the number of simulated services for --serve (default 2000)")
      ->check(CLI::Range(0, 10000));
  auto rehearse = std::make_shared<RehearseWords>();
  AddRehearseOptions(sim, rehearse.get());
  sim->callback([words, rehearse, stage, serve, sim, &app, &exit_code] {
    if (rehearse->curve) RefuseWhatNoCurveTakes(*sim);
    if (serve->count() > 0) {
      stage->seed = words->seed;
      exit_code = ServeStage(*stage);
      return;
    }
    if (rehearse->compose.empty() != rehearse->trace.empty())
      throw CLI::ValidationError("sim", "--compose and --trace must be given together");
    if (!rehearse->compose.empty()) {
      rehearse->nodes = words->nodes_min;
      rehearse->seed = words->seed;
      rehearse->json = app.count("--json") > 0;
      exit_code = Rehearse(*rehearse);
      return;
    }
    if (!words->calls.empty()) {
      exit_code = RunCallsFigure(words->calls == "constant", words->seed, words->seeds);
      return;
    }
    if (words->sites > 0) {
      if (app.count("--json") > 0) return PrintDrawnSites(words->seed, words->sites);
      exit_code = RunSitesFigure(words->seed, words->sites, words->verbose, words->events);
      return;
    }
    if (words->storms > 0) {
      exit_code = RunStormsFigure(words->seed, words->storms, words->verbose, words->events);
      return;
    }
    if (words->rollouts > 0) {
      exit_code = RunRollouts(*words);
      return;
    }
    if (!words->scale.empty()) {
      exit_code = RunScaleTable(words->scale, words->seed, words->verbose);
      return;
    }
    exit_code = words->scenario.empty() ? RunSeeds(*words) : RunText(words->scenario);
  });
}

}  // namespace hs
