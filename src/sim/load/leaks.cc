#include "sim/load/leaks.h"

#include <algorithm>
#include <utility>

namespace hs::sim {
namespace {

constexpr const char* kLeakStack = "leaks";
constexpr const char* kLeakDatabase = "leaks-db";
constexpr const char* kLeakApp = "leaks-app";
constexpr const char* kLeaksEvicted = "leaks evicted";
constexpr Duration kLeakTick = 250ms;
constexpr Duration kLeakWatchedLong = 5s;  // the agent then knows the database to be stable
constexpr std::uint64_t kLeakDatabaseBytes = 600 << 20;
constexpr std::uint64_t kLeakAppBytes = 5 << 20;
constexpr std::uint64_t kLeakOutsideLeavesBytes = 15 << 20;
constexpr std::uint64_t kLeakFastestBytes = 20 << 20;  // in a tick

std::map<std::string, int> ReplicasByService(const Host& host) {
  std::map<std::string, int> replicas;
  for (const auto& [id, process] : host.processes) replicas[process.spec.name] += process.alive ? 1 : 0;
  return replicas;
}

}  // namespace

Leaks::Leaks(World& world, Ledger& ledger, MemoryModel& model, Prng prng,
             std::map<std::string, std::uint64_t>& counts)
    : world_(world),
      ledger_(ledger),
      model_(model),
      prng_(prng),
      counts_(counts),
      reserves_(prng_.Chance(0.5)) {
  world.Watch(this);
  model.SetSize(kLeakDatabase, [](const Host&, const Process&) { return kLeakDatabaseBytes; });
  model.SetSize(kLeakApp, [this](const Host& host, const Process&) {
    return kLeakAppBytes + boxes_[host.index].leaked_bytes;
  });
}

Documents Leaks::DocumentsOn(HostIndex host) const {
  Documents documents;
  for (const Document& document : world_.host(host).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  return documents;
}

void Leaks::Drill() {
  StackSpec stack{kLeakStack, {}};
  for (const char* name : {kLeakApp, kLeakDatabase})
    stack.services.push_back({.name = name, .command = {"serve"}, .global = true});
  if (reserves_) stack.services.back().reserve.memory_bytes = kLeakDatabaseBytes;
  ledger_.Write(0, DeployWrites(DocumentsOn(0), stack, world_.tunables().revisions_kept));
  boxes_[prng_.Below(world_.size())].leaks_bytes = kLeakFastestBytes;
  Tick();
  world_.RunUntilTrue(120s, [this] { return counts_.contains(kLeaksEvicted); });
}

void Leaks::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(1s, 10s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    HostMemory& memory = boxes_[prng_.Below(world_.size())];
    if (memory.leaks_bytes == 0 && memory.outside_bytes == 0) {
      if (prng_.Chance(0.25)) {
        memory.outside_until = world_.now() + 15s;
      } else if (memory.outside_until < world_.now()) {
        memory.leaks_bytes = kLeakFastestBytes / (1 + prng_.Below(4));
      }
    }
    Schedule(end);
  });
}

void Leaks::Settle(HostIndex host) {
  settled_ = true;
  boxes_.clear();
  for (HostIndex i = 0; i < world_.size(); ++i) model_.SetOutside(i, 0);
  ledger_.Write(host, RemoveStackWrites(DocumentsOn(host), kLeakStack));
}

// Nothing grows while the database or the app is away, so the culprit is never in doubt.
void Leaks::Grow(const Host& host, HostMemory& memory) {
  int databases = 0, apps = 0;
  std::uint64_t run = 0;
  for (const auto& [id, process] : host.processes) {
    if (!process.alive) continue;
    if (process.spec.name == kLeakDatabase) ++databases;
    if (process.spec.name == kLeakApp) {
      ++apps;
    } else if (model_.BytesOf(host, process) > kLeakAppBytes) {
      run = std::max<std::uint64_t>(run, process.pid);
    }
  }
  if (std::exchange(memory.large_run, run) != run)
    memory.watched = memory.awake = memory.outside_watched = {};
  const bool both_run = databases == 1 && apps == 1;
  if (!both_run) memory.leaked_bytes = 0;
  if (!both_run || world_.now() >= memory.outside_until) {
    memory.outside_bytes = 0;
    memory.outside_watched = {};
  } else {
    if (memory.outside_bytes == 0) memory.replicas_before_outside = ReplicasByService(host);
    model_.SetOutside(host.index, 0);
    const std::uint64_t left =
        std::max(model_.FreeBytes(host), kLeakOutsideLeavesBytes) - kLeakOutsideLeavesBytes;
    memory.outside_bytes = std::min(left, memory.outside_bytes + kLeakFastestBytes);
  }
  model_.SetOutside(host.index, memory.outside_bytes);
  if (both_run && (memory.leaked_bytes > 0 || memory.watched >= kLeakWatchedLong))
    memory.leaked_bytes += memory.leaks_bytes;
}

void Leaks::CheckKill(const Host& host, HostMemory& memory, const MemoryUser& victim, const std::string& by) {
  if (victim.priority < kPriorityDefault || (victim.is_surplus && !victim.service.starts_with(kLeakStack)))
    return;
  const bool leaks = victim.service == kLeakApp && memory.leaked_bytes > 0;
  if (!leaks && memory.watched >= kLeakWatchedLong)
    violations_.push_back(by + " of " + host.meta.name + " kills " + victim.service +
                          ", which does not leak");
  memory.leaks_bytes = memory.leaked_bytes = 0;
}

bool Leaks::IsAddedBesideOutside(const Host& host, const MemoryUser& victim) {
  HostMemory& memory = boxes_[host.index];
  return memory.outside_bytes > 0 &&
         model_.FreeBytes(host) < MemoryFloorOf(host.meta.capacity.memory_bytes) &&
         ReplicasByService(host)[victim.service] > memory.replicas_before_outside[victim.service];
}

void Leaks::OnEffect(Time /*now*/, const Host& host, const BoxOutput& output) {
  if (std::holds_alternative<SetKernelScores>(output))
    boxes_[host.index].surplus = host.box->memory().surplus();
  const auto* evict = std::get_if<EvictWork>(&output);
  if (evict == nullptr) return;
  ++counts_[kLeaksEvicted];
  if (!IsAddedBesideOutside(host, evict->eviction.user))
    CheckKill(host, boxes_[host.index], evict->eviction.user, "the agent");
}

void Leaks::CheckOutsideNamed(const Host& host, HostMemory& memory) {
  if (memory.outside_bytes == 0 || model_.FreeBytes(host) > kLeakOutsideLeavesBytes) return;
  memory.outside_watched += kLeakTick;
  if (memory.outside_watched != kLeakWatchedLong) return;
  ++counts_["processes outside that filled a box"];
  if (host.box->memory().troubles().empty())
    violations_.push_back(host.meta.name + " does not say that it is short of memory");
}

void Leaks::Tick() {
  if (settled_) return;
  for (HostIndex index = 0; index < world_.size(); ++index) {
    const Host& host = world_.host(index);
    HostMemory& memory = boxes_[index];
    Grow(host, memory);
    if (!host.Thinking()) memory.awake = {};
    if (std::optional<MemoryUser> victim = model_.KillIfFull(index)) {
      victim->is_surplus = memory.surplus.contains(victim->id);
      ++counts_["leaks killed by the kernel"];
      if (memory.awake >= kLeakWatchedLong)
        violations_.push_back(host.meta.name + " runs out of memory while its agent runs");
      CheckKill(host, memory, *victim, "the kernel");
    } else if (host.Thinking()) {
      if (std::exchange(memory.life, host.life) != host.life)
        memory.watched = memory.awake = memory.outside_watched = {};
      memory.watched += kLeakTick;
      memory.awake += kLeakTick;
      CheckOutsideNamed(host, memory);
    }
  }
  world_.At(world_.now() + kLeakTick, [this] { Tick(); });
}

}  // namespace hs::sim
