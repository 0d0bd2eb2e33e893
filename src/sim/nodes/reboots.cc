#include "sim/nodes/reboots.h"

#include <algorithm>
#include <variant>

#include "core/intent/desired.h"
#include "core/model/shutdown_label.h"

namespace hs::sim {
namespace {

// Beyond rollout_deadline: three drains and grace periods, and the longest time that a box stays off.
constexpr Duration kRebootMax = 150s;

// Each of chain0, chain1 and chain2 depends on the next.
StackSpec ChainStack() {
  StackSpec stack{"chain", {}};
  for (int link = 0; link < 3; ++link) {
    ServiceSpec spec{.name = "chain" + std::to_string(link), .command = {"serve"}, .replicas = 3};
    spec.environment = {{"SIM_SLOW_STOP", "1"}};
    if (link < 2) spec.depends_on = {{.service = "chain" + std::to_string(link + 1)}};
    stack.services.push_back(spec);
  }
  return stack;
}

}  // namespace

Reboots::Reboots(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts) {
  world.Watch(this);
  ledger.Write(0, DeployWrites({}, ChainStack(), world.tunables().revisions_kept));
}

void Reboots::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(2s, 25s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    const bool all = prng_.Chance(0.1);
    const HostIndex one = prng_.Below(world_.size());
    for (HostIndex index = 0; index < world_.size(); ++index) {
      if (all || index == one) Begin(index);
    }
    Schedule(end);
  });
}

bool Reboots::IsUnderWay(const Host& host) const {
  const auto asked = asked_.find(host.index);
  return asked != asked_.end() && asked->second.life == host.life;
}

void Reboots::Begin(HostIndex index) {
  const Host& host = world_.host(index);
  if (!host.Thinking() || IsUnderWay(host)) return;
  Asked& asked = asked_[index] = {host.life};
  for (const ReplicaStatus& status : host.node->OwnReplicas()) {
    if (IsServing(status)) asked.serving.insert(status.id);
  }
  world_.Feed(index, LeaveRequested{.returns = true});
}

void Reboots::OnOutput(Time, const Host& host, const Output& output) {
  const auto* signal = std::get_if<SignalReplica>(&output);
  if (signal != nullptr && removed_) CheckRemoval(host, signal->id);
  if (!IsUnderWay(host)) return;
  if (signal != nullptr) CheckOrder(host, signal->id);
  if (std::holds_alternative<Gone>(output)) PowerCycle(host);
}

void Reboots::CheckOrder(const Host& host, ReplicaId id) {
  const auto stopped = host.processes.find(id);
  if (stopped == host.processes.end() || !asked_.at(host.index).serving.contains(id)) return;
  const std::string& name = stopped->second.spec.name;
  if (!name.starts_with("chain")) return;
  ++counts_["stops in order"];
  for (const auto& [other, process] : host.processes) {
    // One that started again during the drain of its dependency is not waited for.
    const bool calls = process.spec.name.starts_with("chain") && process.spec.name < name;
    if (calls && process.alive && process.restarts == 0 && asked_.at(host.index).serving.contains(other))
      violations_.push_back(host.meta.name + " stops " + name + " before its caller " + process.spec.name);
  }
}

void Reboots::CheckRemoval(const Host& host, ReplicaId id) {
  const auto stopped = host.processes.find(id);
  if (stopped == host.processes.end() || !stopped->second.spec.name.starts_with("chain")) return;
  const std::string& name = stopped->second.spec.name;
  ++counts_["stops of a removed stack"];
  for (HostIndex index = 0; index < world_.size(); ++index) {
    for (const auto& [other, process] : world_.host(index).processes) {
      if (process.alive && process.spec.name.starts_with("chain") && process.spec.name < name)
        violations_.push_back("rm stops " + name + " before its caller " + process.spec.name);
    }
  }
}

void Reboots::RemoveStack(Duration limit) {
  const NodeView view = world_.host(0).node->View({world_.now(), 0});
  Documents documents;
  for (const Document& document : view.documents) documents[document.key] = document;
  const Writes writes = RemoveStackWrites(documents, "chain");
  if (writes.empty()) return;
  removed_ = true;
  ledger_.Write(0, writes);
  world_.RunFor(1s);
  if (!world_.RunUntilTrue(
          limit, [this] { return Converged(world_); }, 500ms))
    violations_.push_back("the removal of a stack does not end");
}

void Reboots::PowerCycle(const Host& host) {
  ++counts_["reboots"];
  for (const auto& [id, process] : host.processes) {
    if (process.alive)
      violations_.push_back(host.meta.name + " goes off while " + process.spec.name + " runs");
  }
  ++off_;
  world_.At(world_.now() + prng_.Between(1ms, 1s), [this, index = host.index] {
    world_.PowerOff(index);
    world_.At(world_.now() + prng_.Between(100ms, 20s), [this, index] {
      world_.PowerOn(index);
      world_.StartAgent(index);
      --off_;
    });
  });
}

void Reboots::Settle() {
  if (counts_["reboots"] == 0) Begin(prng_.Below(world_.size()));
  const auto all_back = [this] {
    return off_ == 0 && std::ranges::none_of(asked_, [this](const auto& entry) {
             return IsUnderWay(world_.host(entry.first));
           });
  };
  if (!world_.RunUntilTrue(world_.tunables().rollout_deadline + kRebootMax, all_back))
    return violations_.push_back("a shutdown does not end");
  for (HostIndex index = 0; index < world_.size(); ++index) {
    const Host& host = world_.host(index);
    if (host.Running() && IsShuttingDown(*host.node->Members().at(host.disk.node).meta))
      violations_.push_back(host.meta.name + " takes no work after its boot");
  }
}

}  // namespace hs::sim
