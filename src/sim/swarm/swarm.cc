#include "sim/swarm/swarm.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>

#include "sim/address/addresses.h"
#include "sim/alerting/alert_checker.h"
#include "sim/audit/audit_logs.h"
#include "sim/backup/cluster_backups.h"
#include "sim/backup/databases.h"
#include "sim/bus/bus_service.h"
#include "sim/checkers.h"
#include "sim/data/object_users.h"
#include "sim/door/sick_replicas.h"
#include "sim/door/traffic.h"
#include "sim/engines/etcd_cluster.h"
#include "sim/fence/fenced_service.h"
#include "sim/jobs/job_users.h"
#include "sim/load/leaks.h"
#include "sim/load/memory_model.h"
#include "sim/load/sleepers.h"
#include "sim/membership/sick_disks.h"
#include "sim/membership/stalled_boxes.h"
#include "sim/membership/starvation.h"
#include "sim/mirror/mirrored_service.h"
#include "sim/network/numbered_replicas.h"
#include "sim/network/replica_addresses.h"
#include "sim/nodes/reboots.h"
#include "sim/placement/callers.h"
#include "sim/placement/fragment_checkers.h"
#include "sim/placement/full_boxes.h"
#include "sim/pool/bottleneck_seed.h"
#include "sim/pool/pool_seed.h"
#include "sim/record/recorded_events.h"
#include "sim/stacks/judged_versions.h"
#include "sim/stacks/last_word.h"
#include "sim/stacks/portless_workers.h"
#include "sim/stacks/releases.h"
#include "sim/stacks/small_disks.h"
#include "sim/stacks/timed_runs.h"
#include "sim/storms/storm_seed.h"
#include "sim/swarm/faults.h"
#include "sim/swarm/garbage.h"
#include "sim/volumes/path_writers.h"
#include "sim/volumes/volume_movers.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

constexpr Duration kLastWriteTime = 500ms;  // until it is stored, a cluster looks converged without it

WorldOptions DrawWorld(std::uint64_t seed, const SwarmOptions& options, Prng& prng) {
  WorldOptions world;
  world.seed = seed;
  world.hosts = options.hosts_min + prng.Below(options.hosts_max - options.hosts_min + 1);
  if (options.random_tunables) world.tunables = RandomTunables(prng);
  world.network.latency_min = prng.Between(50us, 500us);
  world.network.latency_max =
      world.network.latency_min + prng.Between(100us, prng.Chance(0.2) ? Duration(30ms) : Duration(2ms));
  world.etcd = RandomEtcdRules(Prng(Mix64(seed ^ 0xe7cdULL)));
  if (Draws(seed, Feature::kZones)) world.zones = {"a", "b", "c"};
  if (Draws(seed, Feature::kRegions)) {
    Prng sizes = GeneratorOf(seed, Feature::kRegions);
    world.tunables.region_max =
        std::max<std::int64_t>(2, static_cast<std::int64_t>(world.hosts / 4 + sizes.Below(world.hosts / 2)));
  }
  return world;
}

class EventRecorder : public Watcher {
 public:
  explicit EventRecorder(std::vector<std::string>& events) : events_(events) {}
  void OnOutput(Time now, const Host& host, const Output& output) override {
    const auto* emit = std::get_if<EmitEvent>(&output);
    if (emit == nullptr) return;
    events_.push_back(std::to_string(ToSeconds(now.time_since_epoch()) - 3600) + " s, " + host.meta.name +
                      ": " + emit->event.kind + " " + emit->event.subject + ": " + emit->event.cause);
  }

 private:
  std::vector<std::string>& events_;
};

// Counts the events of engines and fences, by engine and kind.
class EngineEvents : public Watcher {
 public:
  explicit EngineEvents(std::map<std::string, std::uint64_t>& counts) : counts_(counts) {}
  void OnOutput(Time, const Host&, const Output& output) override {
    const auto* emit = std::get_if<EmitEvent>(&output);
    if (emit == nullptr) return;
    if (emit->event.kind.starts_with("engine.")) ++counts_[emit->event.subject + ": " + emit->event.kind];
    if (emit->event.kind.starts_with("fence.")) ++counts_["etcd: " + emit->event.kind];
  }

 private:
  std::map<std::string, std::uint64_t>& counts_;
};

// The world and the checkers of one seed, and its phases in their order.
class SeedRun {
 public:
  SeedRun(std::uint64_t seed, const SwarmOptions& options);

  void Boot();
  // Deploys what each feature needs. Then come the drills, so that they meet all other features.
  void BeginFeatures();
  void RunFaults();
  void Settle();
  SwarmResult Judge();

 private:
  bool Has(Feature feature) const { return result_.features.contains(feature); }
  Prng PrngOf(Feature feature) const { return GeneratorOf(result_.seed, feature); }
  void SizeBoxes();
  void BeginCalls();
  void BeginTraffic();
  bool HasWorked(Feature feature) const;

  const SwarmOptions& options_;
  SwarmResult result_;
  std::map<std::string, std::uint64_t>& counts_ = result_.volume_counts;
  Prng prng_;
  World world_;
  Ledger ledger_{world_};
  MemoryModel memory_{world_};
  SafetyChecker safety_{world_};
  AllotmentChecker allotments_{world_};
  SingletonChecker singletons_{world_};
  ReleaseChecker second_deploys_;
  EventRecorder events_{result_.events};
  EngineEvents engine_events_{counts_};
  ObjectUsers objects_;
  AuditLogs audit_;
  RecordedEvents recorded_;
  bool had_regions_ = false;
  bool switches_calls_ = false;  // as the faults begin

  std::optional<FaultInjector> faults_;
  std::optional<Workload> people_;
  std::optional<Measurements> measurements_;  // unless callers_ has them
  std::vector<std::unique_ptr<Traffic>> traffic_;
  std::optional<Callers> callers_;
  std::optional<Releases> releases_;
  std::optional<JudgedVersions> versions_;
  std::optional<LastWord> last_word_;
  std::optional<SmallDisks> small_disks_;
  std::optional<JobUsers> jobs_;
  std::optional<Databases> databases_;
  std::optional<ClusterBackups> cluster_backups_;
  std::optional<EtcdCluster> etcd_;
  std::optional<MirroredService> mirrored_;
  std::optional<FencedService> fenced_;
  std::optional<BusService> bus_;
  std::optional<TimedRuns> runs_;
  std::optional<PathWriters> paths_;
  std::optional<ReplicaAddresses> containers_;
  std::optional<NumberedReplicas> numbers_;
  std::optional<Addresses> addresses_;
  std::optional<PortlessWorkers> workers_;
  std::optional<SickReplicas> sick_;
  std::optional<Starvation> starvation_;
  std::optional<SickDisks> sick_disks_;
  std::optional<StalledBoxes> stalls_;
  std::optional<Reboots> reboots_;
  std::optional<AlertChecker> alerts_;
  std::optional<Leaks> leaks_;
  std::optional<FullBoxes> full_boxes_;
  std::optional<Sleepers> sleepers_;
  std::optional<VolumeMovers> movers_;
};

SeedRun::SeedRun(std::uint64_t seed, const SwarmOptions& options)
    : options_(options),
      prng_(seed),
      world_(DrawWorld(seed, options, prng_)),
      objects_(world_, Prng(Mix64(seed ^ 0x0b1ec7ULL)), result_.object_counts),
      audit_(world_, Prng(Mix64(seed ^ 0xa0d17ULL))),
      recorded_(world_, Prng(Mix64(seed ^ 0x2ec02dULL))) {
  result_.seed = seed;
  result_.hosts = world_.size();
  result_.features = FeaturesOf(seed, options);
  world_.Watch(&safety_);
  world_.Watch(&allotments_);
  world_.Watch(&singletons_);
  world_.Watch(&second_deploys_);
  world_.Watch(&engine_events_);
  if (options.keep_events) world_.Watch(&events_);
}

void SeedRun::SizeBoxes() {
  Prng prng(Mix64(result_.seed ^ 0x512e5ULL));
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const std::uint64_t step = prng.Below(5);
    world_.host(i).meta.capacity.memory_bytes =
        Has(Feature::kLeaks) ? Leaks::kBoxBytes / 20 * (20 + step) : (4 + 2 * step) << 30;
  }
  memory_.ShowToAgents();
}

// Starts every agent, one after the other, and waits until they know each other.
void SeedRun::Boot() {
  SizeBoxes();
  Prng garbage = PrngOf(Feature::kGarbage);
  if (Has(Feature::kGarbage)) ScatterGarbage(world_, garbage);
  for (HostIndex i = 0; i < world_.size(); ++i) {
    world_.StartAgent(i);
    world_.RunFor(prng_.Between(1ms, 300ms));
  }
  world_.RunUntilTrue(60s, [&] { return Converged(world_, false); });
  if (Has(Feature::kGarbage)) TellStalePlans(world_, garbage);
  had_regions_ = !world_.host(0).node->View({world_.now(), 0}).regions.empty();
}

void SeedRun::BeginCalls() {
  Prng prng = PrngOf(Feature::kCalls);
  const auto replicas = static_cast<std::uint32_t>(2 + prng.Below(5));
  callers_.emplace(world_, ledger_, prng.Fork(), replicas, false).Begin();
  switches_calls_ = prng.Chance(0.5);
}

// People who use the services that scale: steps and lulls, then a steady load for the end.
void SeedRun::BeginTraffic() {
  Prng prng = PrngOf(Feature::kTraffic);
  const auto changing = static_cast<std::size_t>(ToMs(options_.faults_for) / 1000);
  const auto steady = static_cast<std::size_t>(ToMs(options_.converge_within) / 1000) + 60;
  for (const char* service : {"shop1", "blog1"}) {
    TrafficOptions of{.service = service, .reporter = callers_ ? &callers_->measurements() : &*measurements_};
    if (of.service == "blog1" && result_.seed % 2 == 0) {  // Its database is the limit.
      of.shared_s = [] { return 120.0; };
      of.cores = 0.2;
    }
    double rate = 0;
    for (std::size_t second = 0; second < changing + steady; ++second) {
      if (second % 10 == 0 && second < changing) rate = prng.Chance(0.3) ? 0 : prng.Unit() * 700;
      of.rate.push_back(rate);
    }
    traffic_.push_back(std::make_unique<Traffic>(world_, prng.Fork(), std::move(of)));
    traffic_.back()->Start();
  }
}

void SeedRun::BeginFeatures() {
  using enum Feature;
  if (!Has(kCalls)) measurements_.emplace(world_, prng_.Fork(), 1s);
  if (Has(kSickReplicas))
    sick_.emplace(world_, ledger_, PrngOf(kSickReplicas), counts_).Drill(!Has(kRegions));
  if (Has(kSmallDisks)) small_disks_.emplace(world_, ledger_, PrngOf(kSmallDisks), counts_).Drill();
  if (Has(kSickDisks)) sick_disks_.emplace(world_, ledger_, PrngOf(kSickDisks), counts_).Drill();
  if (Has(kAlerts)) alerts_.emplace(world_, ledger_, PrngOf(kAlerts), counts_).Drill();
  stalls_.emplace(world_, Has(kAlerts), counts_);
  if (Has(kSickDisks)) stalls_->Drill(PrngOf(kSickDisks).Fork());
  if (Has(kSleep)) sleepers_.emplace(world_, ledger_, PrngOf(kSleep), counts_).Drill();
  if (Has(kCalls)) BeginCalls();
  if (Has(kReleases)) releases_.emplace(world_, ledger_, PrngOf(kReleases));
  if (Has(kPaths)) paths_.emplace(world_, ledger_, PrngOf(kPaths), counts_);
  if (Has(kPortlessWorkers)) workers_.emplace(world_, ledger_, PrngOf(kPortlessWorkers), counts_);
  if (Has(kFences) || Has(kMirrors)) etcd_.emplace(world_, ledger_, prng_.Fork());
  if (Has(kMirrors)) mirrored_.emplace(world_, ledger_, *etcd_, PrngOf(kMirrors), counts_);
  if (mirrored_) mirrored_->DrillStall(*stalls_, PrngOf(kMirrors).Fork());
  if (Has(kBackups)) databases_.emplace(world_, ledger_, PrngOf(kBackups), counts_).Begin();
  if (Has(kBackups)) cluster_backups_.emplace(world_, ledger_, PrngOf(kBackups).Fork());
  if (Has(kMoves)) movers_.emplace(world_, ledger_, PrngOf(kMoves), counts_).Begin();
  if (Has(kFences)) fenced_.emplace(world_, ledger_, *etcd_, PrngOf(kFences));
  if (Has(kBus)) bus_.emplace(world_, ledger_, PrngOf(kBus), counts_);
  if (Has(kSchedules)) runs_.emplace(world_, ledger_, PrngOf(kSchedules), counts_);
  if (Has(kReplicaAddresses)) containers_.emplace(world_, ledger_, PrngOf(kReplicaAddresses), counts_);
  if (Has(kReplicaAddresses)) numbers_.emplace(world_, ledger_, PrngOf(kReplicaAddresses).Fork(), counts_);
  if (Has(kReboots)) reboots_.emplace(world_, ledger_, PrngOf(kReboots), counts_);
  if (Has(kFloatingAddress)) {
    Prng prng = PrngOf(kFloatingAddress);
    const bool has_command = prng.Chance(0.5);
    addresses_.emplace(world_, ledger_, prng, has_command, counts_);
  }
  if (Has(kStarvation)) starvation_.emplace(world_, ledger_, PrngOf(kStarvation), counts_).Drill();
  if (Has(kBadVersions))
    versions_.emplace(world_, ledger_, PrngOf(kBadVersions), counts_).Drill(!Has(kRegions));
  if (Has(kLastWord) && databases_) databases_->AllowVolume(kLastWordVolume);
  if (Has(kLastWord)) last_word_.emplace(world_, ledger_, PrngOf(kLastWord), counts_).Drill(!Has(kRegions));
  if (addresses_) addresses_->Drill();
  if (workers_) workers_->Drill();
  if (Has(kLeaks)) leaks_.emplace(world_, ledger_, memory_, PrngOf(kLeaks), counts_).Drill();
  if (Has(kFullBoxes)) full_boxes_.emplace(world_, ledger_, memory_, PrngOf(kFullBoxes), counts_).Drill();
  if (switches_calls_) callers_->Switch();
  if (Has(kTraffic)) BeginTraffic();
}

void SeedRun::RunFaults() {
  std::vector<Fault> kinds = FaultInjector::RandomSubset(prng_);
  // The injector loses a disk only while it knows that enough boxes hold each write, and it knows neither reboots nor mirrors.
  if (reboots_ || mirrored_) std::erase(kinds, Fault::kNewDisk);
  faults_.emplace(world_, std::move(kinds), options_.fault_gap, prng_.Fork());
  faults_->AimWith([this](HostIndex drawn) {
    if (mirrored_) drawn = mirrored_->Aim(drawn);
    return databases_ ? databases_->Aim(drawn) : drawn;
  });
  const Time end = world_.now() + options_.faults_for;
  people_.emplace(world_, ledger_, prng_.Fork()).Schedule(end, options_.write_gap);
  const auto schedule = [end](auto&... parts) { ((parts ? parts->Schedule(end) : void()), ...); };
  schedule(faults_, databases_, etcd_, mirrored_, paths_, runs_, fenced_, bus_, containers_, reboots_,
           addresses_, releases_);
  schedule(numbers_, cluster_backups_);
  if (movers_) movers_->Schedule(end, [this, end](HostIndex victim) { faults_->Strike(victim, end); });
  if (sleepers_) sleepers_->Schedule(end);
  if (sick_) sick_->Schedule(end);
  if (versions_) versions_->Schedule(end);
  schedule(small_disks_, last_word_, full_boxes_);
  objects_.Schedule(end);
  audit_.Schedule(end);
  recorded_.Schedule(end);
  if (leaks_) leaks_->Schedule(end);
  if (Has(Feature::kJobs)) jobs_.emplace(objects_.boxes(), PrngOf(Feature::kJobs)).Schedule(end);
  world_.RunUntil(end);
}

void SeedRun::Settle() {
  const Duration limit = options_.converge_within;
  world_.HealEverything();
  if (reboots_) reboots_->Settle();
  world_.RunFor(30s);  // what was held up arrives; clocks are believed again
  people_->Settle(0);
  if (releases_) releases_->Settle(0);
  if (versions_) versions_->Settle(0);
  if (last_word_) last_word_->Settle(0);
  if (small_disks_) small_disks_->Settle(0);
  if (sick_) sick_->Settle(0);
  if (workers_) workers_->Settle(0);
  if (databases_) databases_->Settle(0);
  if (etcd_) etcd_->Heal(0);
  if (paths_) paths_->Settle(0);
  if (leaks_) leaks_->Settle(0);
  if (full_boxes_) full_boxes_->Settle();
  if (fenced_) fenced_->Settle(0, limit);
  if (mirrored_) mirrored_->Settle(0, limit);
  if (bus_) bus_->Settle(0, limit);
  if (etcd_) etcd_->AwaitEnd(limit);
  if (containers_) containers_->Settle(limit);
  if (sleepers_) sleepers_->Settle(0, limit);
  if (movers_) movers_->Settle(0, limit);
  if (alerts_) alerts_->Settle();
  const Time healed = world_.now();
  if (runs_) runs_->Settle(0, limit);
  world_.RunFor(kLastWriteTime);
  world_.RunUntilTrue(
      limit, [&] { return Converged(world_); }, 500ms);
  result_.converged_after = world_.now() - healed;
  result_.not_converged = NotConverged(world_);
  if (result_.not_converged.empty()) audit_.Finish(result_.violations);
  if (result_.not_converged.empty()) recorded_.Finish(result_.violations);
  if (cluster_backups_ && result_.not_converged.empty()) cluster_backups_->Settle(limit);
  if (addresses_) addresses_->Settle();
  if (jobs_) jobs_->Settle(limit, result_.violations);
  if (callers_) {
    callers_->AwaitFollowing();
    callers_->HoldStill(4min);
    ++counts_["services that followed their calls"];
  }
  if (numbers_ && !had_regions_ && result_.not_converged.empty()) numbers_->Settle(limit);
  if (reboots_ && !had_regions_ && result_.not_converged.empty()) reboots_->RemoveStack(limit);
}

bool SeedRun::HasWorked(Feature feature) const {
  const auto counted = [this](const char* what) { return counts_.contains(what) && counts_.at(what) > 0; };
  const auto was_served = [](const TrafficSecond& second) { return second.ready > 0; };
  switch (feature) {
    case Feature::kGarbage:
    case Feature::kZones:
      return true;  // the boxes start with them
    case Feature::kPools:
      return true;  // RunPoolSeed demands its orders itself
    case Feature::kStorms:
      return true;  // RunStormSeed runs a site in every seed
    case Feature::kRegions:
      return had_regions_;
    case Feature::kTraffic:
      return std::ranges::any_of(traffic_.front()->past(), was_served);
    case Feature::kCalls:
      return counted("services that followed their calls");
    case Feature::kReleases:
      return second_deploys_.migrations() > 0;
    case Feature::kBadVersions:
      return counted("versions deployed under requests");
    case Feature::kSmallDisks:
      return counted("revisions deleted for room") && counted("filling disks named");
    case Feature::kJobs:
      return result_.object_counts.contains("runs of a job checked");
    case Feature::kBackups:
      return counted("rows written");
    case Feature::kMirrors:
      return counted("mirror.recorded") && counted("mirror.in-step");
    case Feature::kFences:
      return counted("etcd: fence.taken");
    case Feature::kBus:
      return counted("bus: engine.opened");
    case Feature::kSchedules:
      return counted("scheduled runs");
    case Feature::kPaths:
      return counted("writers of a path started");
    case Feature::kReplicaAddresses:
      return counted("replicas that got an address");
    case Feature::kFloatingAddress:
      return counted("address takeovers");
    case Feature::kLastWord:
      return counted("drills of the last word");
    case Feature::kPortlessWorkers:
      return counted("workers without a port started");
    case Feature::kSickReplicas:
      return counted("replicas that fell sick");
    case Feature::kStarvation:
      return counted("clusters whose agents were all starved");
    case Feature::kSickDisks:
      return counted("drills with a sick disk");
    case Feature::kReboots:
      return counted("reboots");
    case Feature::kSleep:
      return counted("services woken");
    case Feature::kAlerts:
      return counted("alerts sent");
    case Feature::kLeaks:
      return counted("leaks evicted");
    case Feature::kFullBoxes:
      return counted("replicas that waited for memory");
    case Feature::kMoves:
      return counted("volumes moved") && counted("volumes imported");
  }
  return false;
}

SwarmResult SeedRun::Judge() {
  std::vector<std::string>& violations = result_.violations;
  const auto collect = [&](const auto&... parts) {
    ((parts ? void(std::ranges::copy(parts->violations(), std::back_inserter(violations))) : void()), ...);
  };
  for (const auto* more : {&safety_.violations(), &allotments_.violations(), &singletons_.violations(),
                           &second_deploys_.violations()})
    violations.insert(violations.end(), more->begin(), more->end());
  collect(stalls_, alerts_, sleepers_);
  collect(sick_, callers_, databases_, etcd_, mirrored_, reboots_, fenced_, bus_, containers_, addresses_,
          workers_, paths_, runs_, starvation_, movers_);
  collect(numbers_, sick_disks_, leaks_, versions_, small_disks_, last_word_, full_boxes_, cluster_backups_);
  for (HostIndex i = 0; i < world_.size(); ++i) {
    for (const std::string& loss : ledger_.Missing(i))
      violations.push_back(world_.host(i).meta.name + " " + loss);
  }
  objects_.Finish(violations);
  for (const Feature feature : result_.features) {
    if (!HasWorked(feature))
      violations.push_back("the seed has the feature '" + std::string(FeatureName(feature)) +
                           "', which did no work");
  }
  result_.acknowledged = ledger_.acknowledged();
  result_.faults = faults_->log();
  result_.steps = world_.steps();
  // The last draw differs when any earlier one was made or left out.
  result_.digest = world_.digest() ^ prng_.Next();
  return result_;
}

}  // namespace

Features FeaturesOf(std::uint64_t seed, const SwarmOptions& options) {
  Features features;
  for (const FeatureRow& row : FeatureTable()) {
    if (Draws(seed, row.feature)) features.insert(row.feature);
  }
  Prng prng(seed);
  const WorldOptions world = DrawWorld(seed, options, prng);
  features.erase(Feature::kRegions);
  if (std::cmp_greater(world.hosts, world.tunables.region_max)) features.insert(Feature::kRegions);
  if (world.hosts < 2) features.erase(Feature::kMoves);
  if (world.hosts < 3) {  // etcd needs three boxes
    features.erase(Feature::kFences);
    features.erase(Feature::kMirrors);
  }
  return features;
}

SwarmResult RunSeed(std::uint64_t seed, const SwarmOptions& options) {
  SwarmResult result{.seed = seed, .features = {Feature::kPools}};
  if (!options.pools_only) {
    SeedRun run(seed, options);
    run.Boot();
    run.BeginFeatures();
    run.RunFaults();
    run.Settle();
    result = run.Judge();
  }
  if (result.features.contains(Feature::kPools)) {
    Prng prng(seed);
    const WorldOptions like = DrawWorld(seed, options, prng);
    RunPoolSeed(like, options, GeneratorOf(seed, Feature::kPools), result);
    if (Prng storm(Mix64(seed ^ 0x570a3ULL)); storm.Chance(0.4))
      RunBottleneckSeed(like, options, storm, result);
  }
  if (result.features.contains(Feature::kStorms)) RunStormSeed(GeneratorOf(seed, Feature::kStorms), result);
  return result;
}

}  // namespace hs::sim
