#include "sim/stacks/portless_workers.h"

#include "core/model/shim_port.h"

namespace hs::sim {
namespace {

constexpr const char* kWorkersStack = "queue";
constexpr const char* kWorkersService = "queue-worker";
constexpr const char* kLatePortService = "queue-board";

}  // namespace

PortlessWorkers::PortlessWorkers(World& world, Ledger& ledger, Prng prng,
                                 std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts) {
  world.Watch(this);
  for (HostIndex i = 0; i < world.size(); ++i) {
    Host& host = world.host(i);
    host.meta.labels[kShimPortLabel] = std::to_string(i % 3 == 1 ? kOpenShimPort - 1 : kOpenShimPort);
    world.Feed(i, BoxSeen{host.meta.labels});
  }
}

Documents PortlessWorkers::DocumentsOn(HostIndex host) const {
  Documents documents;
  for (const Document& document : world_.host(host).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  return documents;
}

void PortlessWorkers::Drill() {
  ServiceSpec spec{.name = kWorkersService, .command = {"work"}};
  spec.replicas = static_cast<std::uint32_t>(world_.size());
  spec.health.kind = HealthKind::kNone;
  ServiceSpec late{.name = kLatePortService, .command = {"work"}, .replicas = 2};
  late.health.kind = HealthKind::kNone;
  late.container.emplace().port = 80;
  ledger_.Write(
      0, DeployWrites(DocumentsOn(0), {kWorkersStack, {late, spec}}, world_.tunables().revisions_kept));
  for (const bool whole_box : {false, false, true}) {
    world_.RunFor(8s);
    const HostIndex victim = prng_.Below(world_.size());
    whole_box ? world_.KillBox(victim) : world_.KillAgent(victim);
    world_.RunFor(prng_.Between(200ms, 3s));
    world_.StartAgent(victim);
  }
  world_.RunUntilTrue(60s, [&] { return Converged(world_, false); });
}

void PortlessWorkers::Settle(HostIndex host) {
  ledger_.Write(host, RemoveStackWrites(DocumentsOn(host), kWorkersStack));
}

void PortlessWorkers::WatchLatePort(Time now, const Host& host, const Output& output) {
  if (const auto* start = std::get_if<StartReplica>(&output); start && start->spec->name == kLatePortService)
    late_ports_[{host.index, start->id}] = {now + prng_.Between(1s, 5s), host.life};
  const auto* probe = std::get_if<ProbeReplica>(&output);
  const auto* emit = std::get_if<EmitEvent>(&output);
  if (probe == nullptr && (emit == nullptr || emit->event.kind != "replica.running")) return;
  for (auto& [id, process] : world_.host(host.index).processes) {
    const auto late = late_ports_.find({host.index, id});
    if (late == late_ports_.end()) continue;
    process.listens_at = late->second.opens_at;
    if (emit == nullptr || emit->event.subject != ReplicaName(kLatePortService, id)) continue;
    ++counts_["containers started by their port"];
    if (late->second.life == host.life && now < late->second.opens_at)
      violations_.push_back(emit->event.subject + " runs before its port accepts: " + emit->event.cause);
  }
}

void PortlessWorkers::OnOutput(Time now, const Host& host, const Output& output) {
  WatchLatePort(now, host, output);
  if (const auto* start = std::get_if<StartReplica>(&output)) {
    ++starts_[{host.index, start->id}];
    if (start->spec->name == kWorkersService) ++counts_["workers without a port started"];
  }
  const auto* emit = std::get_if<EmitEvent>(&output);
  if (emit == nullptr || emit->event.reason.code != ReasonCode::kShimPortRefuses) return;
  ++counts_["workers replaced by their shim port"];
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const Host& box = world_.host(i);
    if (emit->event.reason.about != box.meta.name) continue;
    for (const auto& [id, process] : box.processes) {
      if (process.alive && starts_[{i, id}] == 1 && ReplicaName(process.spec.name, id) == emit->event.subject)
        violations_.push_back(host.meta.name + " takes " + emit->event.subject +
                              " for lost, though it runs: " + emit->event.cause);
    }
  }
}

}  // namespace hs::sim
