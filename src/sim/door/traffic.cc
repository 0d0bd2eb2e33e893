#include "sim/door/traffic.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "core/control/staffing.h"
#include "core/model/latency.h"
#include "core/model/sleep.h"
#include "sim/load/memory_model.h"

namespace hs::sim {
namespace {

constexpr int kSlices = 20;  // equally likely response times a tick is spread over

}  // namespace

Traffic::Traffic(World& world, Prng prng, TrafficOptions options)
    : world_(world), options_(std::move(options)), queue_(prng, options_.deadline_s) {}

void Traffic::Start() {
  const auto whole = std::chrono::ceil<std::chrono::seconds>(world_.now().time_since_epoch());
  world_.At(Time(whole) + 1s, [this] { Second(); });
}

std::uint32_t Traffic::Ready(std::vector<std::uint32_t>& by_host) const {
  std::uint32_t ready = 0;
  by_host.assign(world_.size(), 0);
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const Host& host = world_.host(i);
    for (const auto& [id, process] : host.processes) {
      if (!host.powered || process.spec.name != options_.service || !process.Answers(world_.now())) continue;
      ++by_host[i];
      ++ready;
    }
  }
  return ready;
}

void Traffic::CountLatency(TrafficSecond& second, double requests, double wait_s, double load,
                           std::uint32_t ready) {
  const double service_s = 1 / options_.per_replica_s;
  const double busy = std::min(load, ready * 0.95);  // beyond, the queue that is there says it
  const double chance = ErlangC(static_cast<int>(ready), busy);
  const double decay = (ready - busy) / service_s;
  std::map<std::uint16_t, std::uint32_t> counts(second.latency.begin(), second.latency.end());
  for (int slice = 0; slice < kSlices; ++slice) {
    const double share = (slice + 0.5) / kSlices;
    const double other = (slice * 7 % kSlices + 0.5) / kSlices;  // service and luck are independent
    const double queue_s = other < 1 - chance ? 0 : std::log(chance / (1 - other)) / decay;
    const double response_s = wait_s + queue_s - service_s * std::log(1 - share);
    counts[LatencyBucket(response_s)] += static_cast<std::uint32_t>(std::ceil(requests / kSlices));
  }
  second.latency.assign(counts.begin(), counts.end());
}

void Traffic::Second() {
  const double rate = options_.rate[past_.size()];
  TrafficSecond second;
  std::vector<std::uint32_t> by_host;
  const std::uint32_t ready = Ready(by_host);
  double capacity_s = ready * options_.per_replica_s;
  if (options_.shared_s) capacity_s = std::min(capacity_s, options_.shared_s());
  for (int tick = 0; tick < RequestQueue::kTicks; ++tick) {
    const RequestQueue::Passed passed = queue_.Tick(rate, capacity_s);
    second.arrivals += passed.arrivals;
    second.refused += passed.arrivals - passed.taken;
    second.completions += passed.done;
    const double load = passed.taken * RequestQueue::kTicks / options_.per_replica_s;
    if (passed.taken > 0 && ready > 0) CountLatency(second, passed.taken, passed.wait_s, load, ready);
  }
  second.backlog = queue_.backlog();
  second.ready = ready;
  Tell(second, by_host);
  past_.push_back(std::move(second));
  if (past_.size() < options_.rate.size()) world_.At(world_.now() + 1s, [this] { Second(); });
}

// Every agent that runs measures: its door's share of what came, and its own replicas' share of the work.
void Traffic::Tell(const TrafficSecond& second, const std::vector<std::uint32_t>& by_host) {
  std::size_t doors = 0;
  for (HostIndex i = 0; i < world_.size(); ++i) doors += world_.host(i).Thinking() ? 1 : 0;
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const Host& host = world_.host(i);
    if (!host.Thinking()) continue;
    const float door = 1.0F / static_cast<float>(doors);
    const float work = second.ready > 0 ? static_cast<float>(by_host[i] / second.ready) : 0;
    ServiceLoad load{.service = options_.service};
    load.arrivals_s = static_cast<float>(second.arrivals) * door;
    load.refused_s = static_cast<float>(second.refused) * door;
    load.queued = static_cast<float>(second.backlog) * door;
    load.completions_s = static_cast<float>(second.completions) * door;
    load.in_flight = static_cast<float>(second.backlog + second.completions / options_.per_replica_s) * door;
    load.cpu = static_cast<float>(second.completions / options_.per_replica_s * options_.cores) * work;
    load.replicas = by_host[i];
    if (load.arrivals_s > 0) load.latency = second.latency;
    if (options_.reporter != nullptr) {
      options_.reporter->Add(i, std::move(load));
      continue;
    }
    LoadReport report;
    report.nodes.push_back({.node = host.disk.node, .cpu = load.cpu, .cores = 4, .lag_ms = host.lag_ms});
    report.services.push_back(std::move(load));
    world_.Feed(i, UseMeasured{MeasureUse(host)});
    world_.Feed(i, LoadMeasured{std::move(report)});
    const DesiredService* service =
        host.Thinking() ? FindDesired(host.node->Services(), options_.service) : nullptr;
    if (service == nullptr || !MaySleep(service->spec)) continue;
    ServicesUsed used{.services = {}, .measured = true};
    if (second.arrivals + second.backlog > 0) used.services.push_back(options_.service);
    world_.Feed(i, std::move(used));
  }
}

}  // namespace hs::sim
