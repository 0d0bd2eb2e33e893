#include "sim/placement/callers.h"

#include <algorithm>
#include <numeric>

#include "core/intent/desired.h"

namespace hs::sim {
namespace {

constexpr std::string_view kCallersPrefix = "talk-";
constexpr Duration kFollowsWithin = 5min;
constexpr double kApiBytesS = 12 << 20;
constexpr double kCallNoise = 0.5;

std::string CallerName(std::string_view name) { return std::string(kCallersPrefix) + std::string(name); }
std::string DatabaseName(int number) { return CallerName("db" + std::to_string(number)); }

ServiceSpec CallerSpec(std::string name, std::uint64_t replicas) {
  return {.name = std::move(name), .command = {"serve"}, .replicas = static_cast<std::uint32_t>(replicas)};
}

bool AnyInQuarantine(const World& world) {
  for (HostIndex i = 0; i < world.size(); ++i) {
    if (!world.host(i).Running()) continue;
    for (const auto& [id, member] : world.host(i).node->Members())
      if (member.quarantined_until + 10s > world.now()) return true;
  }
  return false;
}

WorldOptions QuietWorld(std::uint64_t seed, std::size_t hosts) {
  WorldOptions options{.seed = seed, .hosts = hosts};
  options.tunables.probe_interval = 10s;
  options.tunables.push_pull_interval = 10min;
  options.tunables.sync_interval = 10min;
  options.tunables.plan_interval = 10s;
  return options;
}

void StartAll(World& world) {
  for (HostIndex i = 0; i < world.size(); ++i) {
    world.StartAgent(i);
    world.RunFor(100ms);
  }
  world.RunUntilTrue(2min, [&] { return Converged(world, false); });
}

}  // namespace

Callers::Callers(World& world, Ledger& ledger, Prng prng, std::uint32_t replicas, bool pinned)
    : world_(world),
      ledger_(ledger),
      prng_(prng),
      replicas_(replicas),
      pinned_(pinned),
      measurements_(world, prng_.Fork(), 5s) {
  world.Watch(this);
  const double torn_s = prng_.Chance(0.3) ? (40 + 80 * prng_.Unit()) * 1024 : kApiBytesS * prng_.Unit();
  const double share = 0.35 + 0.35 * prng_.Unit();
  others_ = {{CallerName("ping"), CallerName("pong"), kApiBytesS, kCallNoise},
             {CallerName("pong"), CallerName("ping"), kApiBytesS, kCallNoise},
             {CallerName("api"), CallerName("ping"), kApiBytesS * prng_.Unit() / 4, kCallNoise},
             {CallerName("torn"), DatabaseName(0), torn_s * share, kCallNoise},
             {CallerName("torn"), DatabaseName(1), torn_s * (1 - share), kCallNoise}};
}

void Callers::Call() {
  std::vector<Flow> flows = others_;
  flows.push_back({CallerName("api"), DatabaseName(database_), kApiBytesS, kCallNoise});
  measurements_.SetFlows(std::move(flows));
}

void Callers::Begin() {
  StackSpec stack{"talk", {CallerSpec(CallerName("api"), replicas_)}};
  for (const int number : {0, 1}) {
    ServiceSpec& database = stack.services.emplace_back(CallerSpec(DatabaseName(number), 1));
    database.movable = pinned_;
    if (pinned_) database.constraints = {{"node.hostname", "n" + std::to_string(number), true}};
  }
  for (const char* name : {"ping", "pong", "torn"})
    stack.services.push_back(CallerSpec(CallerName(name), 1 + prng_.Below(4)));
  Documents documents;
  for (const Document& document : world_.host(0).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  ledger_.Write(0, DeployWrites(documents, stack, world_.tunables().revisions_kept));
  Call();
  world_.RunFor(kFollowsWithin);
}

void Callers::Switch() {
  database_ = 1 - database_;
  Call();
}

void Callers::AwaitFollowing() {
  world_.RunFor(kFollowsWithin);
  world_.RunUntilTrue(
      15min, [this] { return !AnyInQuarantine(world_) && Converged(world_); }, 5s);
  if (!excused_) CheckNear();
}

void Callers::CheckNear() {
  const auto api = Answering(world_, CallerName("api")),
             database = Answering(world_, DatabaseName(database_));
  const auto box = static_cast<HostIndex>(std::ranges::max_element(database) - database.begin());
  const std::string zone = ZoneOf(world_.host(box));
  std::uint32_t near = 0;
  for (HostIndex i = 0; i < world_.size(); ++i)
    near += (zone.empty() ? i == box : ZoneOf(world_.host(i)) == zone) ? api[i] : 0;
  const std::uint32_t all = std::accumulate(api.begin(), api.end(), 0U);
  const std::string words = std::to_string(near) + " of " + std::to_string(all) +
                            " replicas of talk-api are near " + DatabaseName(database_) + " on " +
                            world_.host(box).meta.name;
  if (near == all) violations_.push_back("none would survive: " + words);
  // Each region keeps a replica of its own away.
  const bool regions = !world_.host(0).node->View({world_.now(), 0}).regions.empty();
  if (!regions && near < (zone.empty() ? all / 2 : all - 1)) violations_.push_back("only " + words);
}

std::uint64_t Callers::HoldStill(Duration span) {
  still_ = true;
  world_.RunFor(span);
  still_ = false;
  return starts_;
}

void Callers::OnOutput(Time, const Host& host, const Output& output) {
  if (const auto* emit = std::get_if<EmitEvent>(&output);
      emit != nullptr && emit->event.subject.starts_with(kCallersPrefix))
    excused_ = excused_ || emit->event.kind == "plan.move-failed" || emit->event.kind.starts_with("rollout.");
  const auto* start = std::get_if<StartReplica>(&output);
  if (!still_ || excused_ || start == nullptr || !start->spec->name.starts_with(kCallersPrefix)) return;
  ++starts_;
  violations_.push_back(start->spec->name + " moved to " + host.meta.name + " under a constant load");
}

CallsFigure RunConstantCalls(std::uint64_t seed) {
  Prng prng(seed);
  WorldOptions options = QuietWorld(seed, 3 + prng.Below(5));
  if (prng.Chance(0.5)) options.zones = {"a", "b", "c"};
  World world(options);
  Ledger ledger(world);
  StartAll(world);
  const auto replicas = static_cast<std::uint32_t>(2 + prng.Below(7));
  Callers callers(world, ledger, prng.Fork(), replicas, false);
  callers.Begin();
  callers.AwaitFollowing();
  const std::uint64_t moves = callers.HoldStill(1h);
  return {moves, callers.BytesBetweenZones(), callers.violations()};
}

CallsFigure RunSwitchedCalls(std::uint64_t seed, bool with_moves) {
  WorldOptions options = QuietWorld(seed, 6);
  options.zones = {"a", "b", "c"};
  if (!with_moves) options.tunables.moves_at_once = 0;
  World world(options);
  Ledger ledger(world);
  StartAll(world);
  Prng prng(seed);
  Callers callers(world, ledger, prng.Fork(), 6, true);
  callers.OnlyApi();
  callers.Begin();
  world.RunFor(prng.Between(0s, 60s));
  callers.Switch();
  const std::uint64_t moves = callers.HoldStill(kFollowsWithin);
  return {moves, callers.BytesBetweenZones(), {}};
}

}  // namespace hs::sim
