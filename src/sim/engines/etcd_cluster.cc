#include "sim/engines/etcd_cluster.h"

#include "core/engines/life_cycle_status.h"
#include "core/intent/keys.h"

namespace hs::sim {
namespace {

constexpr Duration kEtcdRoundPause = 500ms;

}  // namespace

EtcdCluster::EtcdCluster(World& world, Ledger& ledger, EngineHosts& engines, Prng prng)
    : world_(world), ledger_(ledger), engines_(engines), prng_(prng), model_(world) {
  // Shorter than the faults last, so that members are replaced and generations end among them.
  rules_.replace_after = prng_.Between(3s, 20s);
  rules_.linger = prng_.Between(1s, 5s);
  failed_changes_ = prng_.Chance(0.5) ? 0.3 * prng_.Unit() : 0;
  engines.Add(rules_, kEtcdRoundPause,
              [this](HostIndex host, const EngineFacts& facts, const std::optional<EngineChange>& change) {
                return Follow(host, facts, change);
              });
}

void EtcdCluster::Report(const std::string& what) {
  if (violations_.size() < 5)
    violations_.push_back(std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) + " s: " + what);
}

EngineHosts::Seen EtcdCluster::Follow(HostIndex host, const EngineFacts& facts,
                                      const std::optional<EngineChange>& change) {
  ids_.insert(facts.self);
  EngineHosts::Seen seen{model_.Follow(host, facts), {}};
  if (change && !prng_.Chance(failed_changes_)) model_.Change(host, *change);
  const Roster* open = OpenRoster(facts.rosters);
  if (open != nullptr && facts.decides) seen.listed = model_.List(host, open->generation);
  if (model_.Deciders() > 1) Report("two generations of etcd can decide");
  return seen;
}

void EtcdCluster::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(1s, 45s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    const double share = prng_.Unit();
    for (HostIndex host = 0; host < world_.size(); ++host) {
      if (prng_.Chance(share)) model_.LoseData(host);
    }
    Schedule(end);
  });
}

void EtcdCluster::Heal(HostIndex host) {
  failed_changes_ = 0;
  for (HostIndex i = 0; i < world_.size(); ++i) ids_.erase(world_.host(i).disk.node);
  for (const NodeId gone : ids_) ledger_.Write(host, {{NodeKey(gone), std::monostate{}}});
}

std::string EtcdCluster::WhyNotWhole(HostIndex host) const {
  const EngineHealth standing = StandingOf(rules_, FactsOf(host));
  if (!standing.serves) return "etcd does not serve: " + standing.why;
  if (!standing.warning.empty() || standing.members.size() != rules_.members)
    return "etcd is not whole: " + standing.warning;
  return {};
}

void EtcdCluster::AwaitEnd(Duration limit) {
  const auto none_has_data = [this] {
    for (HostIndex i = 0; i < world_.size(); ++i) {
      if (model_.Held(i).generation != 0 || IsAtWork(FactsOf(i))) return false;
    }
    return true;
  };
  if (!world_.RunUntilTrue(limit, none_has_data, 500ms)) Report("etcd has members though nothing needs it");
}

}  // namespace hs::sim
