#include "sim/door/answers.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <tuple>
#include <utility>

#include "core/door/door_table.h"
#include "core/door/request_outcome.h"
#include "core/model/comparison.h"

namespace hs::sim {
namespace {

constexpr Duration kSampleEvery = 300ms;
constexpr Duration kQueuedAtMost = 3s, kOverdueAfter = 5s;

Duration SpanOfSeconds(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

}  // namespace

Answers::Answers(World& world, Prng prng, AnswersOptions options)
    : world_(world), prng_(prng), options_(std::move(options)) {
  world.Watch(this);
}

void Answers::RunUntil(Time end) {
  end_ = end;
  Arrive();
  for (HostIndex i = 0; i < world_.size(); ++i)
    world_.At(world_.now() + prng_.Between(1ms, kSampleEvery), [this, i] { Sample(i); });
}

std::uint64_t Answers::errors() const {
  std::uint64_t sum = 0;
  for (const auto& [id, of] : served_) sum += of.errors;
  return sum;
}

void Answers::OnOutput(Time /*now*/, const Host& host, const Output& output) {
  const auto* apply = std::get_if<ApplyDoor>(&output);
  if (apply == nullptr) return;
  std::vector<ReplicaId>& ready = ready_[host.index];
  ready.clear();
  const DoorService* service = FindInDoor(*apply->table, options_.service);
  if (service == nullptr) return;
  for (const DoorServer& server : service->local) {
    if (const auto id = ReplicaOf(server.name); id && server.state == ServerState::kReady)
      ready.push_back(*id);
  }
}

void Answers::Arrive() {
  if (world_.now() >= end_) return;
  queue_.push_back(world_.now());
  ServeQueue();
  world_.At(world_.now() + SpanOfSeconds(-std::log(1 - prng_.Unit()) / options_.rate), [this] { Arrive(); });
}

void Answers::ServeQueue() {
  while (!queue_.empty() && (world_.now() - queue_.front() > kQueuedAtMost || Dispatch())) queue_.pop_front();
}

bool Answers::Dispatch() {
  std::optional<std::tuple<std::uint32_t, Time, ReplicaId, HostIndex>> best;
  for (const auto& [host, ids] : ready_) {
    const Host& box = world_.host(host);
    for (const ReplicaId id : ids) {
      const auto process = box.processes.find(id);
      if (!box.powered || process == box.processes.end() || !process->second.Answers(world_.now())) continue;
      const std::tuple key(targets_[id].open, served_[id].last, id, host);
      if (!best || key < *best) best = key;
    }
  }
  if (!best) return true;
  const Target& target = targets_[std::get<ReplicaId>(*best)];
  if (limit_ > 0 && target.open - target.lasting >= limit_) return false;
  Send(std::get<ReplicaId>(*best), std::get<3>(*best));
  return true;
}

void Answers::Send(ReplicaId id, HostIndex host) {
  const Behaviour behaviour = behave_(host, id, world_.host(host).processes.at(id));
  const Duration time = SpanOfSeconds(behaviour.seconds * std::exp2(2 * prng_.Unit() - 1));
  const bool fails = prng_.Chance(behaviour.error_share);
  targets_[id].host = host;
  ++targets_[id].open;
  Served& served = served_[id];
  served = {served.requests + 1, served.errors + (fails ? 1 : 0), world_.now()};
  EndedRequest request{.status = !fails ? 200 : behaviour.unavailable ? 503 : 500, .lasted = time};
  if (time > options_.patience)
    request = {EndedRequest::By::kClient, EndedRequest::Phase::kHeaders, 0, options_.patience};
  const bool overdue = !behaviour.lasting && request.lasted > kOverdueAfter;
  if (overdue) world_.At(world_.now() + kOverdueAfter, [this, id] { ++targets_[id].overdue; });
  if (behaviour.lasting) ++targets_[id].lasting;
  world_.At(world_.now() + request.lasted, [this, id, request, overdue, behaviour] {
    Target& target = targets_[id];
    --target.open;
    if (overdue) --target.overdue;
    if (behaviour.lasting) --target.lasting;
    CountRequest(request, target.counts);
    if (request.status != 0 && !behaviour.lasting) {
      ++target.counts.timed[TimeClassOf(request.lasted)];
      if (request.status < 500) CountKind(target.kinds, behaviour.kind, request.lasted);
    }
    ServeQueue();
  });
}

void Answers::Sample(HostIndex host) {
  AnswersMeasured measured;
  for (auto& [id, target] : targets_) {
    if (target.host != host || (target.counts.requests == 0 && target.open == 0)) continue;
    measured.samples.push_back({.replica = id,
                                .counts = std::exchange(target.counts, {}),
                                .waiting = target.open,
                                .crowded = !queue_.empty(),
                                .lasting = target.lasting,
                                .overdue = target.overdue,
                                .kinds = std::exchange(target.kinds, {})});
  }
  if (!measured.samples.empty() && world_.host(host).Thinking()) world_.Feed(host, std::move(measured));
  if (world_.now() < end_) world_.At(world_.now() + kSampleEvery, [this, host] { Sample(host); });
}

}  // namespace hs::sim
