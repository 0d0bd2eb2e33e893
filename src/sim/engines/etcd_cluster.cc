#include "sim/engines/etcd_cluster.h"

#include "core/engines/life_cycle_status.h"
#include "core/intent/keys.h"

namespace hs::sim {

EngineRules RandomEtcdRules(Prng prng) {
  EngineRules rules = kEtcdRules;
  rules.replace_after = prng.Between(3s, 20s);
  rules.linger = prng.Between(1s, 5s);
  return rules;
}

EtcdCluster::EtcdCluster(World& world, Ledger& ledger, Prng prng)
    : world_(world), ledger_(ledger), prng_(prng), model_(world) {
  failed_changes_ = prng_.Chance(0.5) ? 0.3 * prng_.Unit() : 0;
  for (HostIndex i = 0; i < world.size(); ++i) ids_.insert(world.host(i).disk.node);
  world.Watch(this);
}

void EtcdCluster::Report(const std::string& what) {
  if (violations_.size() < 5)
    violations_.push_back(std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) + " s: " + what);
}

void EtcdCluster::OnEffect(Time /*now*/, const Host& host, const BoxOutput& output) {
  const auto* follow = std::get_if<FollowEngine>(&output);
  if (follow == nullptr || follow->engine != Engine::kEtcd) return;
  const EngineFacts& facts = follow->facts;
  EngineFollowed followed{Engine::kEtcd, model_.Follow(host.index, facts)};
  if (follow->change && !prng_.Chance(failed_changes_)) model_.Change(host.index, *follow->change);
  const MemberList* open = OpenMemberList(facts.member_lists);
  if (open != nullptr && facts.decides) followed.listed = model_.List(host.index, open->generation);
  if (model_.Deciders() > 1) Report("two generations of etcd can decide");
  world_.Answer(host.index, std::move(followed));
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
  const EngineHealth health = HealthOfEngine(world_.etcd_rules(), FactsOf(host));
  if (!health.serves) return "etcd does not serve: " + health.why;
  if (!health.warning.empty() || health.members.size() != world_.etcd_rules().members)
    return "etcd is not whole: " + health.warning;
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
