#include "sim/membership/starvation.h"

#include <algorithm>

namespace hs::sim {
namespace {

constexpr const char* kStarvedStack = "hungry";
constexpr Duration kPlanRests = 10s;  // longer than a move waits

bool IsScheduled(const Node& node, const std::string& replica) {
  return std::ranges::any_of(node.Services(), [&](const DesiredService& service) {
    return service.spec.cron && replica.starts_with(service.spec.name + "-");
  });
}

// Nothing is left that a plan may have to replace. With backups or a schedule the cluster is never steady for long.
bool AllReplicasAreWell(const World& world) {
  const auto is_well = [](const ReplicaStatus& status) { return IsServing(status) || HasSucceeded(status); };
  for (HostIndex i = 0; i < world.size(); ++i) {
    if (!std::ranges::all_of(world.host(i).node->OwnReplicas(), is_well)) return false;
  }
  return true;
}

}  // namespace

Starvation::Starvation(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts) {
  world.Watch(this);
}

Documents Starvation::DocumentsOnFirst() const {
  Documents documents;
  for (const Document& document : world_.host(0).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  return documents;
}

void Starvation::RunInstant(HostIndex host, Duration longest, Time end) {
  world_.ResumeAgent(host);
  if (world_.now() >= end) return;
  world_.PauseAgent(host);
  const Time next = std::min(end, world_.now() + prng_.Between(0ms, longest));
  world_.At(next, [this, host, longest, end] { RunInstant(host, longest, end); });
}

void Starvation::Drill() {
  ServiceSpec spec{.name = "hungry-worker", .command = {"work"}};
  spec.replicas = static_cast<std::uint32_t>(world_.size());
  spec.health.kind = HealthKind::kNone;
  const auto kept = world_.tunables().revisions_kept;
  ledger_.Write(0, DeployWrites(DocumentsOnFirst(), {kStarvedStack, {spec}}, kept));
  changed_at_ = world_.now();
  judging_ = world_.RunUntilTrue(3min, [&] {
    return world_.now() >= changed_at_ + kPlanRests && Converged(world_, false) && AllReplicasAreWell(world_);
  });
  if (judging_) ++counts_["clusters whose agents were all starved"];

  const Duration longest = prng_.Chance(0.5) ? prng_.Between(200ms, 2s) : prng_.Between(2s, 10s);
  const Time end = world_.now() + 40s;
  for (HostIndex i = 0; i < world_.size(); ++i) RunInstant(i, longest, end);
  world_.RunUntil(end + 15s);
  judging_ = false;
  ledger_.Write(0, RemoveStackWrites(DocumentsOnFirst(), kStarvedStack));
  world_.RunFor(5s);
}

void Starvation::OnOutput(Time now, const Host& host, const Output& output) {
  const auto* emit = std::get_if<EmitEvent>(&output);
  if (emit == nullptr) return;
  const Event& event = emit->event;
  const bool planned = event.kind == "plan.start" || event.kind == "plan.stop" || event.kind == "plan.move";
  // A move may have waited for this replica to be healthy.
  const bool recovered = event.kind == "replica.running";
  if (event.kind != "plan.lost" && ((!planned && !recovered) || IsScheduled(*host.node, event.subject)))
    return;
  changed_at_ = now;
  if (judging_ && !recovered)
    violations_.push_back("agents were only starved, and " + host.meta.name + " says " + event.kind + " " +
                          event.subject + ": " + event.cause);
}

}  // namespace hs::sim
