#include "runtime/agent/load_meter.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "api/load/loads.h"
#include "api/record/history_answer.h"
#include "core/control/bottleneck.h"
#include "core/door/near_replicas.h"
#include "core/model/sleep.h"
#include "core/observation/load_table.h"
#include "core/record/measures.h"
#include "core/worker/sight.h"
#include "runtime/agent/log.h"
#include "runtime/agent/request_recorder.h"
#include "runtime/network/call_meter.h"
#include "runtime/network/socket_states.h"
#include "runtime/process/launch.h"

namespace hs {
namespace {

constexpr Duration kCallersKept = 150ms;  // The limiter asks for each service at each look.

void KeepNode(History& history, record::Recorder& recorder, const std::string& box, Now now,
              const LocalLoad& load) {
  const auto add = [&](std::string_view name, double value) {
    history.Add(now.mono, name, value);
    if (auto id = record::SeriesNamed(name, box)) recorder.AddValue(now.wall_ms, *std::move(id), value);
  };
  const auto add_stall = [&](std::string_view name, const std::optional<Stall>& stall) {
    if (stall) add(name, stall->some);
  };
  add("node.cpu_cores", load.cpu.used_cores);
  add("node.cpu_iowait_cores", load.cpu.iowait_cores);
  add("node.cpu_stolen_cores", load.cpu.stolen_cores);
  add("node.memory_available_bytes", static_cast<double>(load.memory.available_bytes));
  add("node.disk_free_bytes", static_cast<double>(load.disk.free_bytes));
  if (const auto& device = load.disk.device) {
    add("node.disk_read_bytes_s", device->read_bytes_per_s);
    add("node.disk_write_bytes_s", device->write_bytes_per_s);
    add("node.disk_busy", device->busy);
  }
  add("node.net_receive_bytes_s", load.net.receive_bytes_per_s);
  add("node.net_transmit_bytes_s", load.net.transmit_bytes_per_s);
  add("node.net_receive_packets_s", load.net.receive_packets_per_s);
  add("node.net_transmit_packets_s", load.net.transmit_packets_per_s);
  add_stall("node.pressure_cpu", load.cpu.stall);
  add_stall("node.pressure_memory", load.memory.stall);
  add_stall("node.pressure_io", load.disk.stall);
  add("agent.lag_ms", load.agent.lag_max_s * 1e3);
  add("agent.cpu_cores", load.agent.used_cores);
  add("agent.memory_bytes", static_cast<double>(load.agent.resident_bytes));
}

void KeepReplicas(History& history, Time now, const LocalLoad& load) {
  for (const ReplicaMeasure& replica : load.replicas) {
    const std::string name = "replica." + ReplicaName(replica.service, replica.id);
    history.Add(now, name + ".cpu_cores", replica.used_cores);
    history.Add(now, name + ".memory_bytes", static_cast<double>(replica.memory_bytes));
    if (replica.health_s) history.Add(now, name + ".health_ms", *replica.health_s * 1e3);
  }
}

// A service that never had traffic gets no series of it: zeros by the thousand would push out what is
// measured. `recorder` may be null.
void KeepServices(History& history, record::Recorder* recorder, Now now,
                  const std::vector<ServiceLoad>& services, const std::vector<ServiceLevel>& levels) {
  for (const ServiceLoad& load : services) {
    const std::string prefix = "service." + load.service;
    const auto add = [&](const char* what, double value) {
      const std::string name = prefix + what;
      if (value > 0 || history.Has(name)) history.Add(now.mono, name, value);
      if (recorder == nullptr) return;
      if (auto id = record::SeriesNamed(name, "")) recorder->AddValue(now.wall_ms, *std::move(id), value);
    };
    add(".arrivals_s", load.arrivals_s);
    add(".completions_s", load.completions_s);
    add(".refused_s", load.refused_s);
    add(".errors_s", load.errors_s);
    // What its replicas are known to carry together.
    const auto level = std::ranges::lower_bound(levels, load.service, {}, &ServiceLevel::service);
    if (level != levels.end() && level->service == load.service)
      add(".capacity_s", level->per_replica_s * load.replicas);
    add(".in_flight", load.in_flight);
    add(".queued", load.queued);
    add(".replicas", load.replicas);
    add(".cpu_cores", load.cpu);
    add(".memory_bytes", static_cast<double>(load.memory_bytes));
    if (load.metric_replicas > 0) add(".metric", load.metric);
    // Without a response there is no time: a gap, not a zero.
    if (const auto p50 = LatencyQuantileMs(load.latency, 0.5)) add(".p50_ms", *p50);
    if (const auto p99 = LatencyQuantileMs(load.latency, 0.99)) add(".p99_ms", *p99);
  }
}

// A container calls from its own address. Plain processes all call from the gateway's, which names a service only where
// this box runs one such service.
CallerNames CallersAmong(const std::vector<ReplicaStatus>& replicas,
                         const std::vector<DesiredService>& services, const IpAddress& gateway) {
  CallerNames callers;
  std::set<std::string> plain;
  for (const ReplicaStatus& replica : replicas) {
    const auto service =
        std::ranges::lower_bound(services, replica.service, {},
                                 [](const DesiredService& of) -> const std::string& { return of.spec.name; });
    if (service == services.end() || service->spec.name != replica.service) continue;
    const ServiceSpec& spec = service->spec;
    if (spec.networks.empty() || !spec.network_mode.empty()) continue;
    if (spec.container) {
      callers[replica.address.ip.ToString()] = spec.name;
    } else {
      plain.insert(spec.name);
    }
  }
  callers[gateway.ToString()] = plain.size() == 1 ? *plain.begin() : "";
  return callers;
}

// The first measurement of a door is only a base line. Until then, only its log shows the failed requests.
void CountEarlyFailure(std::string_view line, WallMs now_ms, record::Recorder& recorder) {
  const std::optional<FailedRequest> failed = ParseFailedRequest(line);
  if (!failed || failed->request.status < 500) return;
  const auto count = static_cast<std::uint32_t>(std::lround(failed->weight));
  recorder.AddRequests(now_ms, failed->service, count, count);
}

// Replicas that use `used` cores can also take the idle ones, and compete with others for half of the box.
double CoresWithinReach(const CpuMeasure& box, double used) {
  return std::max(box.cores / 2, used + box.cores - box.used_cores - box.stolen_cores);
}

}  // namespace

Result<void> LoadMeter::Open() {
  const auto requests = std::make_shared<RequestRecorder>(directory_.path(), self_);
  telemetry_.Observe(
      [this, requests](std::string_view line) {
        requests->RecordLine(box_.node(), line);
        CollectDoorRequest(line);
        if (!telemetry_.traffic().has_base_line()) CountEarlyFailure(line, ClusterNow().wall_ms, recorder_);
      },
      [requests](const std::vector<WorkerStats>& workers) { requests->RecordCounts(workers); });
  telemetry_.ObserveAccess(
      [this, requests](std::string_view line) { requests->RecordAccessLine(box_.node(), line); });
  telemetry_.ObserveClients([fails = false]() mutable {
    auto sockets = ListPeerClosedSockets();
    if (!std::exchange(fails, !sockets) && !sockets)
      Log("HTTP/1 clients that leave are not detected, since the kernel does not list sockets: {}",
          sockets.error().message);
    return std::move(sockets).value_or(std::vector<PeerClosedSocket>{});
  });
  if (auto opened = telemetry_.Open([this] { proxies_.door().LookAtLimits(); }); !opened) return opened;
  proxies_.door().AddMeasuresBy(
      [this](const std::string& service, KindsTick& tick) { AddMeasures(service, tick); });
  for (const std::string& words : sense_.Missing()) Log("load: {}", words);
  return {};
}

void LoadMeter::AddMeasures(const std::string& service, KindsTick& tick) {
  if (load_ == nullptr) return;
  const Node& node = box_.node();
  const DesiredService* desired = FindDesired(node.Services(), service);
  const std::uint32_t limit = desired == nullptr ? 0 : desired->spec.limits.cpu_millicores;
  for (const ReplicaMeasure& replica : load_->replicas) {
    if (replica.service != service) continue;
    tick.cores += replica.used_cores;
    tick.cores_most += limit == 0 ? load_->cpu.cores : limit / 1000.0;
  }
  tick.cores_most = std::min(tick.cores_most, CoresWithinReach(load_->cpu, tick.cores));
  if (const auto found = clients_.find(service); found != clients_.end()) tick.door = found->second;
  if (const Time now = ReadClocks().mono; now - callers_found_at_ >= kCallersKept) {
    const std::vector<CallLoad>* calls = calls_ == nullptr ? nullptr : calls_->Rates(now);
    callers_of_computing_ =
        CallersOfComputingServices(node.Services(), calls == nullptr ? std::span<const CallLoad>{} : *calls,
                                   node.See().Reports(), node.Members());
    callers_found_at_ = now;
  }
  tick.callee_computes = callers_of_computing_.contains(service);
}

void LoadMeter::CollectDoorRequest(std::string_view line) {
  constexpr std::size_t kCollectedMax = std::size_t{10} * kLinesPerSecond;
  std::vector<DoorRequest>& requests = door_requests_.requests;
  std::optional<DoorRequest> request =
      requests.size() < kCollectedMax ? ParseDoorRequest(line) : std::nullopt;
  if (request && (request->failed || !requests.empty() || !box_.box().paths().IsIdle()))
    requests.push_back(*std::move(request));
}

Capacity LoadMeter::MeasureCapacity(const BootState& boot) {
  const bool has_containers = std::ranges::any_of(boot.documents, [](const Document& document) {
    const auto* revision = std::get_if<StackSpec>(&document.body);
    return revision != nullptr && std::ranges::any_of(revision->services, IsGrouped);
  });
  Resources reserved;
  for (const AdoptedReplica& replica : boot.replicas) {
    if (replica.done) continue;
    reserved.cpu_millicores += replica.spec.reserve.cpu_millicores;
    reserved.memory_bytes += replica.spec.reserve.memory_bytes;
  }
  const Capacity limit = limits_.ReadCapacity(has_containers);
  const Capacity machine = ReadMachineCapacity();
  if (limit != machine)
    Log("load: this box is limited to {} cores and {} MiB of memory", limit.cpu_millicores / 1000.0,
        limit.memory_bytes >> 20);
  return CapacityToAnnounce(limit, machine, reserved);
}

void LoadMeter::Measure(Time now, const std::vector<RunningReplica>& running, BusHost& bus) {
  const auto may_sleep = [this](const auto& replica) {
    const DesiredService* service = FindDesired(box_.node().Services(), replica.service);
    return service != nullptr && MaySleep(service->spec);
  };
  std::vector<RunningReplica> measured = running;
  for (RunningReplica& replica : measured) {
    replica.counts_writes = may_sleep(replica);
    replica.memory_group = GroupOf(self_, replica.id);
  }
  LocalLoad load = sense_.Measure(now, measured);
  limits_.Apply(now, std::ranges::any_of(box_.node().Services(), IsGrouped, &DesiredService::spec), load);
  box_.Feed(UseMeasured{ToBoxUse(load)});
  ServicesUsed used;
  std::ranges::copy_if(load.replicas, std::back_inserter(used.replicas), may_sleep);
  if (!used.replicas.empty()) box_.Feed(std::move(used));
  if (!door_requests_.requests.empty()) box_.Feed(std::exchange(door_requests_, {}));
  load.disk.fills = box_.box().forecasts().Measures();
  load.agent.lag_max_s = ToSeconds(box_.lag().Take());
  if (load.interval_s > 0) {
    KeepNode(history_, recorder_, NameOf(box_.node().Members(), self_), {now, ClusterNow().wall_ms}, load);
    KeepReplicas(history_, now, load);
  }
  const bool has_rates = load.interval_s > 0;
  load_ = std::make_shared<const LocalLoad>(std::move(load));
  LookAtCalls(now);
  // A door that does not tell makes the whole node silent: its traffic must not look as if it had ended.
  auto take = [this, &bus, has_rates, metrics = metrics_.Next(box_.node().MetricTargets())](
                  const std::optional<std::vector<ServiceLoad>>& doors) {
    if (doors && telemetry_.traffic().inbound_moved()) proxies_.door().LookAtLimits();
    // At rest nothing is copied.
    const DoorTotalsByService& totals = telemetry_.traffic().totals();
    if (doors && (!doors->empty() || door_totals_ == nullptr || door_totals_->size() != totals.size()))
      door_totals_ = std::make_shared<const DoorTotalsByService>(totals);
    clients_.clear();
    if (doors) RecordRequests(*doors);
    if (has_rates && doors) TakeLoad(*doors, metrics, bus);
  };
  const bool publishes = std::ranges::any_of(box_.node().Services(), [](const DesiredService& service) {
    return service.spec.container && !service.spec.ports.empty();
  });
  telemetry_.Measure(std::move(take), publishes ? directory_.PathOf("names") : "");
}

void LoadMeter::TakeLoad(const std::vector<ServiceLoad>& doors, const MetricReader::Round& metrics,
                         BusHost& bus) {
  LoadReport own{{ToNodeLoad(self_, *load_)}, ToServiceLoads(*load_)};
  AddTo(own, LoadReport{{}, doors});
  AddTo(own, LoadReport{{}, metrics.loads});
  const std::vector<CallLoad>* rates = calls_->Rates(ReadClocks().mono);
  own.nodes.front().counts_calls = rates != nullptr;
  if (rates != nullptr) own.calls = *rates;
  AddTo(own, LoadReport{{}, bus.TakeLoads()});
  box_.Feed(LoadMeasured{own, metrics.problems});
  // The controller knows all loads. Another node knows those that are reported to it, or only its own.
  const LoadReport known = box_.node().Loads(ReadClocks());
  const Now now = ClusterNow();
  const bool leads = box_.node().LeadsRegions();
  leads_since_ = leads ? std::min(leads_since_, now.mono) : kNever;
  KeepServices(history_, leads ? &recorder_ : nullptr, now,
               known.nodes.empty() ? own.services : known.services, box_.node().Levels());
}

Now LoadMeter::ClusterNow() const {
  const Now now = ReadClocks();
  return {now.mono, box_.node().MedianWall(now)};
}

void LoadMeter::RecordRequests(const std::vector<ServiceLoad>& doors) {
  const auto count = [this](float per_s) {
    return static_cast<std::uint32_t>(std::lround(per_s * telemetry_.traffic().interval_s()));
  };
  const WallMs now_ms = ClusterNow().wall_ms;
  for (const ServiceLoad& load : doors) {
    recorder_.AddRequests(now_ms, load.service, count(load.arrivals_s),
                          count(load.errors_s + load.refused_s));
    clients_[load.service] = {load.arrivals_s, load.abandoned_s};
  }
  for (const auto& [service, slow] : telemetry_.traffic().slow())
    recorder_.AddRequests(now_ms, service + std::string(record::kSlowSuffix), 0, slow);
}

ApiResult LoadMeter::ReadHistory(const ReadHistoryCommand& command) const {
  return AnswerHistory(command, history_, ClusterNow(),
                       {NameOf(box_.node().Members(), self_), started_at_, leads_since_});
}

void LoadMeter::LookAtCalls(Time now) {
  NamesProxy& proxy = proxies_.names().proxy();
  if (calls_ == nullptr) {
    CallTelemetry::Sources sources;
    sources.table = [&proxy]() -> const NamesTable& { return proxy.table(); };
    sources.callers = [this, &proxy] {
      return CallersAmong(box_.node().OwnReplicas(), box_.node().Services(), proxy.table().gateway);
    };
    sources.add_kernel_calls = [network = proxies_.names().network()](CallTotalsByPair& pairs) {
      network->call_meter().TakeTotals(pairs);
    };
    calls_ = std::make_unique<CallTelemetry>(box_.loop(), directory_.PathOf("names"), std::move(sources));
  }
  calls_->Look(now);
  call_totals_ = calls_->totals();
  if (!proxy.table().gateway.IsUnspecified())
    proxy.SetBusy(BusyServices(proxy.table().busy, ToServiceLoads(*load_), box_.node().Services()));
}

void LoadMeter::AddTotalsTo(NodeView& view) const {
  view.local_load = load_;
  view.door_totals = door_totals_;
  view.call_totals = call_totals_;
}

}  // namespace hs
