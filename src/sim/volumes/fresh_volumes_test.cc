// The first seconds of services with new volumes, in the simulated world: whatever happens to their boxes then, no service
// starts with an empty volume while another box has what was written to it.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/prng.h"
#include "core/intent/keys.h"
#include "sim/checkers.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

// Which boxes have something in which volume.
class Warehouse : public Watcher {
 public:
  void OnOutput(Time now, const Host& host, const Output& output) override {
    const auto* start = std::get_if<StartReplica>(&output);
    if (start == nullptr) return;
    for (const Mount& mount : start->spec->mounts) {
      const std::set<HostIndex>& full = full_[mount.source];
      if (full.empty() || full.contains(host.index) || violations_.size() >= 5) continue;
      violations_.push_back(std::to_string(ToSeconds(now.time_since_epoch()) - 3600) +
                            " s: " + start->spec->name + " starts on " + host.meta.name + " with an empty " +
                            mount.source + ", which n" + std::to_string(*full.begin()) + " has");
    }
  }
  void OnInput(Time, const Host& host, const Input& input) override {
    const auto* started = std::get_if<ReplicaStarted>(&input);
    if (started == nullptr) return;
    for (const Mount& mount : host.processes.at(started->id).spec.mounts)
      full_[mount.source].insert(host.index);
  }
  const std::vector<std::string>& violations() const { return violations_; }
  std::size_t volumes() const { return full_.size(); }

 private:
  std::map<std::string, std::set<HostIndex>> full_;
  std::vector<std::string> violations_;
};

ServiceSpec With(const std::string& name, std::vector<std::string> volumes) {
  ServiceSpec spec{.name = name, .command = {name}, .replicas = 1};
  for (std::string& volume : volumes) spec.mounts.push_back({.source = std::move(volume), .target = "/data"});
  return spec;
}

StackSpec Shop() {
  return {"shop", {With("db", {"rows"}), With("files", {"uploads"}), With("scan", {"uploads", "index"})}};
}

// Mostly a box that is to run something.
HostIndex ChooseVictim(const World& world, Prng& prng) {
  const auto any = static_cast<HostIndex>(prng.Below(world.size()));
  for (HostIndex i = 0; i < world.size() && prng.Chance(0.9); ++i) {
    const Host& host = world.host((any + i) % world.size());
    const PlanSlice* slice = host.Running() ? host.node->Slice() : nullptr;
    if (slice != nullptr && !slice->assignments.empty()) return host.index;
  }
  return any;
}

// One thing that happens to a box, or that people do, in these seconds; and its end.
void Disturb(World& world, Prng& prng, std::uint64_t revision) {
  const auto ignore = [](const Result<Stamp>&) {};
  const HostIndex at = ChooseVictim(world, prng);
  const auto by = static_cast<HostIndex>(prng.Below(world.size()));
  const NodeId box = world.host(at).disk.node;
  const std::uint64_t what = prng.Below(5);
  if (what == 0) world.KillAgent(at);
  if (what == 1) world.KillBox(at);
  if (what == 2) world.PowerOff(at);
  if (what == 3) world.Write(by, {{DrainKey(box), DrainOrder{box}}}, ignore);
  if (what == 4) world.Write(by, {{StackKey("shop", revision), StackSpec{"shop", {}}}}, ignore);
  world.RunFor(prng.Between(10ms, prng.Chance(0.5) ? 500ms : 20s));
  if (what == 3) world.Write(by, {{DrainKey(box), std::monostate{}}}, ignore);
  if (what == 4) world.Write(at, {{StackKey("shop", revision + 1), Shop()}}, ignore);
  if (what < 3) world.PowerOn(at), world.StartAgent(at);
}

class FreshVolumes : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(FreshVolumes, AreNeverLeftBehind) {
  constexpr std::uint64_t kSeeds = 100;
  for (std::uint64_t seed = GetParam() * kSeeds; seed < (GetParam() + 1) * kSeeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    World world({.seed = seed, .hosts = 1 + prng.Below(6)});
    Warehouse warehouse;
    world.Watch(&warehouse);
    for (HostIndex i = 0; i < world.size(); ++i) {
      world.host(i).disk_delay = prng.Between(1ms, 30ms);
      world.StartAgent(i);
      world.RunFor(prng.Between(1ms, 500ms));
    }
    if (prng.Chance(0.7)) world.RunFor(prng.Between(0ms, 10s));
    world.Write(0, {{StackKey("shop", 1), Shop()}}, [](const Result<Stamp>&) {});
    for (std::uint64_t i = 0; i < 1 + prng.Below(2); ++i) {
      world.RunFor(prng.Between(0ms, prng.Chance(0.5) ? 200ms : 3s));
      Disturb(world, prng, 2 + 2 * i);
    }
    world.HealEverything();
    world.RunFor(5s);
    world.Write(0, {{StackKey("shop", 9), Shop()}}, [](const Result<Stamp>&) {});
    world.RunFor(5s);
    EXPECT_TRUE(world.RunUntilTrue(120s, [&] { return Converged(world); }))
        << ::testing::PrintToString(NotConverged(world));
    EXPECT_EQ(warehouse.volumes(), 3U) << "all of them run in the end";
    EXPECT_EQ(warehouse.violations(), std::vector<std::string>{});
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, FreshVolumes, ::testing::Range<std::uint64_t>(0, 10));

}  // namespace
}  // namespace hs::sim
