#include "sim/pool/bottleneck_seed.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "core/intent/desired.h"
#include "sim/checkers.h"
#include "sim/door/traffic.h"
#include "sim/pool/provider.h"

namespace hs::sim {
namespace {

constexpr const char* kStormService = "front";
constexpr const char* kStormDatabase = "ledger";
constexpr std::size_t kStormBoxes = 3;  // Each holds two replicas.
constexpr std::uint32_t kStormPoolMax = 4;
constexpr double kStormReplicas = 9;  // that the load needs
constexpr std::size_t kCalmSeconds = 15;

class BottleneckRun : public Watcher {
 public:
  BottleneckRun(const WorldOptions& like, const SwarmOptions& options, Prng prng, SwarmResult& result)
      : options_(options), result_(result), prng_(prng), world_(like) {
    world_.Watch(this);
  }

  void OnOutput(Time now, const Host& host, const Output& output) override {
    const auto* emit = std::get_if<EmitEvent>(&output);
    if (emit == nullptr || !options_.keep_events) return;
    result_.events.push_back(fmt::format("bottleneck: {:.1f} s, {}: {} {}: {}",
                                         ToSeconds(now.time_since_epoch()) - 3600, host.meta.name,
                                         emit->event.kind, emit->event.subject, emit->event.cause));
  }

  void Run() {
    Deploy();
    TrafficOptions load{.service = kStormService, .per_replica_s = each_s_, .cores = 0.2};
    load.rate.assign(600, kStormReplicas * each_s_);
    std::fill_n(load.rate.begin(), kCalmSeconds, each_s_ / 4);
    load.shared_s = [this] { return database_s_; };
    Traffic traffic(world_, prng_.Fork(), std::move(load));
    traffic.Start();
    Await("the replicas that do not help stay", kCalmSeconds * 1s + 60s,
          [&] { return Serving() <= 3 && DoAllNameTheDatabase(); });
    Expect(Serving() * each_s_ >= 0.75 * database_s_, "too few replicas stay");
    if (prng_.Chance(0.5)) RestartController();
    const std::size_t held_from = traffic.past().size();
    world_.RunFor(70s);
    double replica_seconds = 0;
    for (std::size_t i = held_from; i < traffic.past().size(); ++i)
      replica_seconds += traffic.past()[i].ready;
    Expect(replica_seconds < 70 * 5, "the replica count rises again");
    Expect(provider_.creates() == 0, "a box is ordered for replicas that do not help");
    database_s_ *= 100;
    Await("the larger database is not found", 300s, [&] { return Serving() >= kStormReplicas; });
    ++result_.volume_counts["storms on a shared database"];
    result_.steps += world_.steps();
    result_.digest ^= world_.digest();
  }

 private:
  void Deploy() {
    for (HostIndex i = 0; i < kStormBoxes; ++i) world_.StartAgent(i);
    Await("the cluster does not form", 60s, [&] { return Converged(world_, false); });
    const std::string program = PoolProgramName(pool_.name);
    ledger_.Write(0, {PoolNote(pool_.name).Write(pool_),
                      {SecretKey(program), SecretDoc{program, "simulated", Digest{{1}}}}});
    const ServiceSpec database{.name = kStormDatabase, .command = {"work"}};
    ServiceSpec front{.name = kStormService, .command = {"serve"}, .scale = ScaleSpec{.min = 1, .max = 20}};
    front.reserve.cpu_millicores = 1500;
    front.depends_on = {{kStormDatabase}};
    ledger_.Write(0, DeployWrites(world_.host(0).node->AllDocuments(), {"storm", {front, database}},
                                  world_.tunables().revisions_kept));
    Await("the stack does not start", 60s, [&] { return Serving() == 1 && Converged(world_); });
  }

  NodeView ViewOf(HostIndex host) const { return world_.host(host).node->View({world_.now(), 0}); }

  void RestartController() {
    const HostIndex leader = world_.IndexOf(ViewOf(0).region_leader);
    world_.KillAgent(leader);
    world_.RunFor(2s);
    world_.StartAgent(leader);
  }

  bool DoAllNameTheDatabase() const {
    const Reason expected{ReasonCode::kScalingFutile, kStormService, kStormDatabase};
    for (HostIndex i = 0; i < kStormBoxes; ++i) {
      if (std::ranges::count(ViewOf(i).steady.pending, expected, &Condition::reason) == 0) return false;
    }
    return true;
  }

  double Serving() const {
    const std::vector<std::uint32_t> by_host = Answering(world_, kStormService);
    return std::accumulate(by_host.begin(), by_host.end(), 0.0);
  }

  void Expect(bool holds, const std::string& failure) {
    if (!holds) result_.violations.push_back("bottleneck: " + failure);
  }
  void Await(const std::string& failure, Duration limit, const std::function<bool()>& done) {
    Expect(world_.RunUntilTrue(limit, done, 500ms), failure);
  }

  const SwarmOptions& options_;
  SwarmResult& result_;
  Prng prng_;
  const double each_s_ = 20 + 80 * prng_.Unit();  // answers per second of one replica
  double database_s_ = each_s_ * (0.9 + prng_.Unit());
  const PoolSpec pool_{.name = "burst", .max = kStormPoolMax, .orders_per_hour = 100};
  World world_;
  Ledger ledger_{world_};
  Provider provider_{world_,
                     kStormBoxes,
                     pool_,
                     prng_.Fork(),
                     [](HostIndex) { return std::string(); },
                     result_.volume_counts};
};

}  // namespace

void RunBottleneckSeed(WorldOptions like, const SwarmOptions& options, Prng prng, SwarmResult& result) {
  like.hosts = kStormBoxes + kStormPoolMax + 1;
  BottleneckRun(like, options, prng, result).Run();
}

}  // namespace hs::sim
