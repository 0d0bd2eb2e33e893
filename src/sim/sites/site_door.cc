#include "sim/sites/site_door.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/door/door_table.h"
#include "core/door/request_outcome.h"
#include "core/model/comparison.h"
#include "sim/load/memory_model.h"
#include "sim/sites/site.h"

namespace hs::sim {
namespace {

// These follow runtime/door.
constexpr Duration kProxySamplePause = 300ms;
constexpr Duration kProxyOverdueLeast = 5s;
constexpr std::uint32_t kProxyKindAnswers = 5;
constexpr Duration kProxyTcpLateness = 5s;  // An abandoned TCP connection is noticed this much later.
constexpr Duration kProxyServerTimeout = 5min;
constexpr std::size_t kProxyAttempts = 4;

bool HasReadyServer(const DoorService& service) {
  return std::ranges::count(service.servers, ServerState::kReady, &DoorServer::state) > 0;
}

}  // namespace

SiteDoor::SiteDoor(World& world, Backend backend, bool samples)
    : world_(world), backend_(std::move(backend)), samples_(samples), proxies_(world.size()) {
  world.Watch(this);
  for (HostIndex i = 0; i < world.size(); ++i)
    world.At(world.now() + 1s + 170ms * static_cast<int>(i), [this, i] { ReportLoad(i); });
}

void SiteDoor::OnOutput(Time, const Host& host, const Output& output) {
  if (const auto* apply = std::get_if<ApplyDoor>(&output)) proxies_[host.index].table = apply->table;
}

void SiteDoor::OnInput(Time now, const Host&, const Input& input) {
  const auto* exited = std::get_if<ReplicaExited>(&input);
  if (exited == nullptr) return;
  for (const auto& entry : exchanges_) {
    if (entry.second.server != nullptr && entry.second.server->id == exited->id)
      world_.At(now, [this, number = entry.first, id = exited->id] { RecordResponse(number, id, {}); });
  }
}

void SiteDoor::Send(HostIndex door, const std::string& service, const SiteRequest& request, SiteReply reply) {
  const std::uint64_t number = ++requests_;
  exchanges_.emplace(number, Exchange{door, service, request, std::move(reply)});
  world_.At(request.gives_up_at, [this, number] { GiveUp(number); });
  const DoorService* entry = FindInDoor(*proxies_[door].table, service);
  if (entry != nullptr && (entry->http || !entry->ports.empty())) ++proxies_[door].loads[service].arrivals_s;
  if (entry != nullptr && entry->holds && !HasReadyServer(*entry))
    return world_.AwaitService(
        door, service, [this, number] { world_.At(world_.now(), [this, number] { Dispatch(number); }); });
  Dispatch(number);
}

SiteDoor::Server* SiteDoor::ChooseServer(const Exchange& exchange) {
  const auto rank = [&](const Server& server) {
    return std::tuple(server.id != exchange.request.cookie, server.open, server.turn);
  };
  Server* best = nullptr;
  for (HostIndex host = 0; host < proxies_.size(); ++host) {
    const DoorService* service = FindInDoor(*proxies_[host].table, exchange.service);
    if (service == nullptr) continue;
    for (const DoorServer& local : service->local) {
      const ReplicaId id = ReplicaOf(local.name).value_or(ReplicaId{});
      if (local.state != ServerState::kReady || std::ranges::count(exchange.tried, id) > 0) continue;
      Server& server = servers_[id];
      if (!server.id) server = {.id = id, .host = host, .service = service->name, .tcp = !service->http};
      if (best == nullptr || rank(server) < rank(*best)) best = &server;
    }
  }
  return best;
}

void SiteDoor::Dispatch(std::uint64_t number) {
  const auto found = exchanges_.find(number);
  if (found == exchanges_.end()) return;
  Exchange& exchange = found->second;
  Server* server = exchange.tried.size() < kProxyAttempts ? ChooseServer(exchange) : nullptr;
  if (server == nullptr) return Finish(number, {.status = exchange.tried.empty() ? 503 : 502});
  exchange.server = server;
  exchange.sent_at = world_.now();
  exchange.tried.push_back(server->id);
  ++server->open;
  server->turn = number;
  server->used = true;
  if (!server->tcp) ApplyKind(number);
  ScheduleSample(server->host);
  const auto& processes = world_.host(server->host).processes;
  const auto process = processes.find(server->id);
  if (process == processes.end() || !process->second.Answers(world_.now())) return RecordBroken(number, true);
  backend_.serve(
      server->host, server->id, SiteRequest(exchange.request),
      [this, number, id = server->id](SiteResponse response) { RecordResponse(number, id, response); });
}

void SiteDoor::ApplyKind(std::uint64_t number) {
  Exchange& exchange = exchanges_.at(number);
  const Kinds& kinds = kinds_[exchange.service];
  exchange.lasting = exchange.request.polls && kinds.polls_last;
  if (exchange.lasting) ++exchange.server->lasting;
  if (exchange.request.polls || kinds.answers < kProxyKindAnswers) return;
  world_.At(world_.now() + std::max(kProxyOverdueLeast, 10 * kinds.usual),
            [this, number, server = exchange.server] {
              const auto found = exchanges_.find(number);
              if (found == exchanges_.end() || found->second.server != server) return;
              found->second.overdue = true;
              ++server->overdue;
            });
}

void SiteDoor::ForgetKind(Exchange& exchange) {
  if (std::exchange(exchange.lasting, false)) --exchange.server->lasting;
  if (std::exchange(exchange.overdue, false)) --exchange.server->overdue;
}

void SiteDoor::RecordResponse(std::uint64_t number, ReplicaId from, SiteResponse response) {
  const auto found = exchanges_.find(number);
  if (found == exchanges_.end() || found->second.server == nullptr || found->second.server->id != from)
    return;
  Exchange& exchange = found->second;
  Server& server = *exchange.server;
  if (response.status == kConnectionClosed)
    return RecordBroken(number, !server.tcp && exchange.request.repeatable);
  --server.open;
  ForgetKind(exchange);
  const Duration took = world_.now() - exchange.sent_at;
  Kinds& kinds = kinds_[exchange.service];
  if (exchange.request.polls) {
    // The proxy counts open requests by kind, so the polls that are already open last too.
    if (took >= kPollWaited && !std::exchange(kinds.polls_last, true)) {
      for (auto& [other, open] : exchanges_) {
        if (other != number && open.service == exchange.service && open.request.polls &&
            open.server != nullptr && !open.server->tcp)
          ApplyKind(other);
      }
    }
  } else if (took < kProxyOverdueLeast) {
    kinds.usual += (took - kinds.usual) / std::min(++kinds.answers, 20U);
  }
  AnswerCounts& counts = server.counts;
  CountRequest({.status = response.status}, counts);
  const bool lasted = !server.tcp && exchange.request.polls && kinds.polls_last && took >= kProxyOverdueLeast;
  if (!lasted) ++counts.timed[server.tcp ? 0 : TimeClassOf(took)];
  if (!lasted && !server.tcp && response.status < 500)
    CountKind(server.kinds, exchange.request.polls ? 2 : 1, took);
  if (server.tcp && response.status < 500) ++counts.connections;
  Finish(number, response);
}

void SiteDoor::RecordBroken(std::uint64_t number, bool retries) {
  ForgetKind(exchanges_.at(number));
  Server& server = *std::exchange(exchanges_.at(number).server, nullptr);
  --server.open;
  using Phase = EndedRequest::Phase;
  CountRequest({EndedRequest::By::kFault, retries ? Phase::kConnect : Phase::kHeaders}, server.counts);
  retries ? Dispatch(number) : Finish(number, {});
}

void SiteDoor::GiveUp(std::uint64_t number) {
  const auto found = exchanges_.find(number);
  if (found == exchanges_.end()) return;
  Server* server = found->second.server;
  const EndedRequest left{EndedRequest::By::kClient, EndedRequest::Phase::kHeaders, 0,
                          world_.now() - found->second.sent_at};
  if (server != nullptr && !server->tcp && ClassifyRequest(left) == RequestOutcome::kAbandoned &&
      left.lasted < kPollWaited)
    ++proxies_[found->second.door].loads[found->second.service].abandoned_s;
  // HAProxy does not notice an HTTP client that closes without a reset. The request stays open at the replica.
  if (server != nullptr && !server->tcp && !found->second.request.resets) {
    found->second.request.repeatable = false;
    world_.At(found->second.sent_at + kProxyServerTimeout,
              [this, number, id = server->id] { RecordResponse(number, id, {}); });
    return std::exchange(found->second.reply, [](SiteResponse) {})({.status = kUserGaveUp});
  }
  if (server != nullptr) {
    ForgetKind(found->second);
    world_.At(world_.now() + (server->tcp ? kProxyTcpLateness : 0s), [server, left] {
      --server->open;
      CountRequest(left, server->counts);
    });
  }
  Finish(number, {.status = kUserGaveUp});
}

// A door's rates leave out calls by name, and the statuses within TCP connections.
void SiteDoor::Finish(std::uint64_t number, SiteResponse response) {
  const Exchange exchange = std::move(exchanges_.extract(number).mapped());
  Proxy& proxy = proxies_[exchange.door];
  const DoorService* service = FindInDoor(*proxy.table, exchange.service);
  if (service != nullptr && (service->http || !service->ports.empty())) {
    ServiceLoad& load = proxy.loads[exchange.service];
    if (exchange.tried.empty()) {
      ++(service->http ? load.refused_s : load.errors_s);
    } else if (response.status != kUserGaveUp) {
      ++load.completions_s;
      if (service->http && (response.status >= 500 || response.status == kConnectionClosed)) ++load.errors_s;
    }
  }
  exchange.reply(response);
}

void SiteDoor::ScheduleSample(HostIndex host) {
  if (samples_ && !std::exchange(proxies_[host].sample_due, true))
    world_.At(world_.now() + kProxySamplePause, [this, host] { ReportSample(host); });
}

void SiteDoor::ReportSample(HostIndex host) {
  proxies_[host].sample_due = false;
  AnswersMeasured measured;
  for (auto& [id, server] : servers_) {
    if (server.host != host) continue;
    const bool waited = std::exchange(server.reported_waiting, server.open > 0);
    if (server.counts.requests > 0 || server.open > 0 || waited)
      measured.samples.push_back({.replica = id,
                                  .counts = std::exchange(server.counts, {}),
                                  .waiting = server.open,
                                  .speaks_http = server.service != kSiteDatabase,
                                  .lasting = server.lasting,
                                  .overdue = server.overdue,
                                  .kinds = std::exchange(server.kinds, {})});
  }
  if (measured.samples.empty()) return;
  ScheduleSample(host);
  world_.Feed(host, std::move(measured));
}

void SiteDoor::ReportDrains(HostIndex host) {
  const std::shared_ptr<const DoorTable> table = proxies_[host].table;
  for (const DoorService& service : table->services) {
    for (const DoorServer& local : service.local) {
      if (local.state != ServerState::kDrain || local.ejected) continue;
      const ReplicaId id = ReplicaOf(local.name).value_or(ReplicaId{});
      const auto server = servers_.find(id);
      if (server == servers_.end() || (server->second.open == 0 && !server->second.used)) {
        world_.Feed(host, ReplicaIdle{id});
      } else if (server->second.open > 0 && HasReadyServer(service)) {
        world_.Feed(host, ReplicaBusy{id});
      }
    }
  }
}

void SiteDoor::ReportLoad(HostIndex host) {
  world_.At(world_.now() + 1s, [this, host] { ReportLoad(host); });
  ReportDrains(host);
  ServicesUsed used{.services = {}, .measured = true};
  std::map<std::string, ServiceLoad> loads = std::exchange(proxies_[host].loads, {});
  for (const auto& [id, process] : world_.host(host).processes) {
    if (!process.alive) continue;
    ++loads[process.spec.name].replicas;
    loads[process.spec.name].cpu += backend_.cores_used(process);
    used.replicas.push_back(
        {.id = id, .service = process.spec.name, .used_cores = backend_.cores_used(process)});
  }
  LoadReport report;
  report.nodes.push_back({.node = world_.host(host).disk.node, .cores = 4});
  for (auto& [name, load] : loads) {
    load.service = name;
    report.services.push_back(std::move(load));
  }
  world_.Feed(host, UseMeasured{MeasureUse(world_.host(host))});
  world_.Feed(host, LoadMeasured{std::move(report)});

  const DoorTable& table = *proxies_[host].table;
  for (auto& [id, server] : servers_) {
    if (server.host != host || !std::exchange(server.used, server.open > 0)) continue;
    const DoorService* service = FindInDoor(table, server.service);
    if (service != nullptr && service->may_sleep) used.services.push_back(server.service);
  }
  if (std::ranges::any_of(table.services, &DoorService::may_sleep)) world_.Feed(host, std::move(used));
}

}  // namespace hs::sim
