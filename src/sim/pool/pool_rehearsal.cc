#include "sim/pool/pool_rehearsal.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "core/controller/pool_demand.h"
#include "core/pool/level_trend.h"
#include "sim/load/safety_curve.h"
#include "sim/pool/cluster_autoscaler.h"

namespace hs::sim {
namespace {

// The real driver with a provider that never fails.
class RehearsedPool {
 public:
  RehearsedPool(const PoolRehearsalOptions& options, const ServiceSpec& spec, std::size_t permanent,
                int added)
      : options_(options), services_(1), driver_({options.spec.name}, 1) {
    services_[0].spec = spec;
    services_[0].spec.constraints.clear();
    services_[0].fixed = false;
    while (permanent_.size() < permanent) permanent_.push_back(NewBox({}));
    for (int i = 1; i <= added; ++i) Join(MachineName(options.spec.name, static_cast<std::uint32_t>(i)));
  }

  // Each second. Returns the boxes that take work.
  int Step(int level) {
    now_ += 1s;
    const WallMs now_ms = ToMs(now_.time_since_epoch());
    trend_.Note(now_, static_cast<std::uint32_t>(level));
    PoolDriver::Scene scene{.now_ms = now_ms, .spec = options_.spec, .need = Need()};
    for (const auto& [name, box] : boxes_)
      scene.boxes[name] = {.id = box.id,
                           .drained = drained_.contains(box.id),
                           .capacity = options_.box,
                           .labels = box.meta->labels};
    const PoolDriver::Actions actions = driver_.Step(std::move(scene));
    if (!actions.events.empty()) needs_.clear();
    drained_.insert(actions.drain.begin(), actions.drain.end());
    for (const NodeId& id : actions.undrain) drained_.erase(id);
    for (const NodeId& id : actions.remove) {
      drained_.erase(id);
      std::erase_if(boxes_, [&](const auto& entry) { return entry.second.id == id; });
    }
    for (const CallPool& call : actions.calls) driver_.Called(now_ms, {.id = call.id, .output = Serve(call)});
    for (const JoinMachine& join : actions.joins) {
      const bool is_up = now_ >= booted_at_.at(join.machine);
      if (is_up) Join(join.machine);
      driver_.Joined(now_ms, {join.id, is_up ? "" : "it boots"});
    }
    return static_cast<int>(permanent_.size() + boxes_.size() - drained_.size());
  }
  int machines() const { return static_cast<int>(booted_at_.size()); }

 private:
  Member NewBox(Labels labels) {
    Member box;
    const std::uint64_t draw = Mix64(++made_);
    std::memcpy(box.id.bytes.data(), &draw, sizeof draw);
    box.meta.Edit().capacity = options_.box;
    box.meta.Edit().labels = std::move(labels);
    return box;
  }

  void Join(const std::string& name) {
    booted_at_.try_emplace(name, now_);
    boxes_[name] = NewBox(LabelsOfPoolBox(options_.spec));
  }

  std::string Serve(const CallPool& call) {
    if (call.verb == PoolVerb::kCreate) booted_at_[call.machine] = now_ + options_.boot;
    if (call.verb == PoolVerb::kDelete) booted_at_.erase(call.machine);
    std::string list;
    for (const auto& [name, at] : booted_at_) list += name + " host\n";
    return list;
  }

  const PoolNeed& Need() {
    const std::uint32_t level = trend_.Ahead(now_, LeadOf(driver_.ledger()));
    if (needs_.contains(level)) return needs_.at(level);
    PoolDemand demand{options_.spec, driver_.ledger(), services_, {{services_[0].spec.name, level}}};
    demand.others = permanent_;
    for (const PoolMachine& machine : driver_.ledger().machines) {
      if (machine.state == MachineState::kServing || machine.state == MachineState::kDraining)
        demand.own.push_back(boxes_.at(machine.name));
    }
    return needs_[level] = NeedOf(demand);
  }

  const PoolRehearsalOptions& options_;
  std::vector<DesiredService> services_;
  PoolDriver driver_;
  LevelTrend trend_;
  Time now_{24h};
  std::uint64_t made_ = 0;
  std::vector<Member> permanent_;
  std::map<std::string, Time> booted_at_;  // by machine
  std::map<std::string, Member> boxes_;
  std::set<NodeId> drained_;
  std::map<std::uint32_t, PoolNeed> needs_;  // by level, while no machine changes
};

// `machines`: of the pool in each second; the last ones are those of the trace.
PoolCost CostOfMachines(const RehearsalOptions& options, const std::vector<int>& machines,
                        const CurvePoint& point) {
  PoolCost cost{.missing_percent = point.missing_percent, .refused_percent = point.refused_percent};
  const std::size_t seconds = options.traffic.rate.size();
  for (std::size_t at = machines.size() - seconds; at < machines.size(); ++at) {
    cost.pool_hours += machines[at] / 3600.0;
    const int change = at == 0 ? 0 : machines[at] - machines[at - 1];
    (change > 0 ? cost.orders : cost.returns) += std::abs(change);
  }
  cost.box_hours = cost.pool_hours + static_cast<double>(options.nodes * seconds) / 3600;
  return cost;
}

Result<int> ReplicasOnOneBox(const ServiceSpec& spec, const Capacity& box) {
  const Resources& reserve = spec.reserve;
  if (reserve.cpu_millicores == 0 && reserve.memory_bytes == 0)
    return BadInput(spec.name +
                    " reserves no CPU and no memory, so it always fits and orders no box: add "
                    "deploy.resources.reservations");
  const std::uint64_t fit =
      std::min<std::uint64_t>({box.cpu_millicores / std::max<std::uint64_t>(reserve.cpu_millicores, 1),
                               box.memory_bytes / std::max<std::uint64_t>(reserve.memory_bytes, 1), 1000});
  if (fit == 0) return BadInput("a replica of " + spec.name + " is larger than a box: raise --box-cores");
  return static_cast<int>(fit);
}

}  // namespace

Result<PoolRehearsal> RehearsePool(const RehearsalOptions& options, const PoolRehearsalOptions& pool) {
  const auto spec = ServiceOfCurve(options);
  if (!spec) return std::unexpected(spec.error());
  const auto per_box = ReplicasOnOneBox(*spec, pool.box);
  if (!per_box) return std::unexpected(per_box.error());
  const ClusterAutoscaler::Options shape{static_cast<int>(options.nodes), static_cast<int>(pool.spec.max),
                                         *per_box, static_cast<int>(pool.boot / 1s)};
  std::vector<int> machines;
  for (const double rate : options.traffic.rate) {
    const double replicas =
        std::clamp<double>(rate / options.traffic.per_replica_s, spec->scale->min, spec->scale->max);
    machines.push_back(
        std::clamp(static_cast<int>(std::ceil(replicas / *per_box - 1e-9)) - shape.permanent, 0, shape.max));
  }
  for (auto at = machines.begin(); at != machines.end(); ++at)
    *at = *std::max_element(at, at + std::min<std::ptrdiff_t>(shape.boot_s + 1, machines.end() - at));
  PoolRehearsal rehearsal;
  rehearsal.clairvoyant = CostOfMachines(options, machines, {});

  RehearsedPool own(pool, *spec, options.nodes, machines.front());
  ClusterAutoscaler autoscaler(shape, machines.front());
  const CurvePoint with_pool = PlayOnBoxes(options, *spec, false, [&](int level) {
    machines.push_back(own.machines());
    return std::min(level, own.Step(level) * *per_box);
  });
  rehearsal.own = CostOfMachines(options, machines, with_pool);
  const CurvePoint with_autoscaler = PlayOnBoxes(options, *spec, true, [&](int level) {
    machines.push_back(autoscaler.machines());
    return autoscaler.Step(level);
  });
  rehearsal.kubernetes = CostOfMachines(options, machines, with_autoscaler);
  return rehearsal;
}

}  // namespace hs::sim
