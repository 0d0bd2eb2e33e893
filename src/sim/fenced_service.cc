#include "sim/fenced_service.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "core/engines/life_cycle_status.h"
#include "core/intent/engine_notes.h"
#include "core/intent/keys.h"

namespace hs::sim {
namespace {

constexpr const char* kFencedStack = "ledger";
constexpr const char* kFencedName = "ledger-writer";
constexpr Duration kFencedLook = 250ms;
constexpr Duration kFencedWriteTime = 5s;  // until a write is in force on all boxes
constexpr std::uint64_t kLooksPerRound = 2;

}  // namespace

FencedService::FencedService(World& world, Ledger& ledger, Prng prng,
                             std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts), etcd_(world), boxes_(world.size()) {
  // Shorter than the faults last, so that members are replaced and generations end among them.
  rules_.replace_after = prng_.Between(3s, 20s);
  rules_.linger = prng_.Between(1s, 5s);
  lost_answers_ = prng_.Chance(0.5) ? 0.3 * prng_.Unit() : 0;
  if (prng_.Chance(0.6)) Write(0, true);
  EachLook();
}

bool FencedService::Suits(const World& world) {
  return world.size() >= 3 && static_cast<std::int64_t>(world.size()) < world.tunables().region_max;
}

void FencedService::Report(const std::string& what) {
  if (violations_.size() < 5)
    violations_.push_back(std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) + " s: " + what);
}

void FencedService::Write(HostIndex host, bool deploys) {
  Documents documents;
  for (const Document& document : world_.host(host).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  ServiceSpec spec{.name = kFencedName, .command = {"write"}, .replicas = 1};
  spec.singleton = Singleton::kFence;
  spec.environment = {{"VERSION", std::to_string(++version_)}};
  auto writes = deploys ? DeployWrites(documents, {kFencedStack, {spec}}, world_.tunables().revisions_kept)
                        : RemoveStackWrites(documents, kFencedStack);
  if (!writes.empty()) ledger_.Write(host, std::move(writes));
}

void FencedService::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(1s, 20s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    const double draw = prng_.Unit();
    if (draw < 0.3) {
      const double share = prng_.Unit();
      for (HostIndex host = 0; host < world_.size(); ++host) {
        if (prng_.Chance(share)) etcd_.LoseData(host);
      }
    } else if (const HostIndex host = prng_.Below(world_.size()); world_.host(host).Thinking()) {
      Write(host, draw < 0.85);
    }
    Schedule(end);
  });
}

void FencedService::EachLook() {
  running_ = 0;
  ++looks_;
  for (HostIndex host = 0; host < world_.size(); ++host) {
    const Host& at = world_.host(host);
    running_ += EndExpired(host);
    if (!at.Thinking()) continue;
    ids_.insert(at.disk.node);
    AgentPart& agent = boxes_[host].agent;
    if (agent.life != at.life) agent = {.life = at.life, .cycle = LifeCycle(rules_)};
    if (!agent.writing && (looks_ + host) % kLooksPerRound == 0) Govern(host);
    if (at.Thinking()) Lease(host);
  }
  if (running_ > 1) Report(std::string(kFencedName) + " runs " + std::to_string(running_) + " times");
  if (etcd_.Deciders() > 1) Report("two generations of etcd can decide");
  world_.At(world_.now() + kFencedLook, [this] { EachLook(); });
}

// A shim reads the file before the start, and again at the time that it has read.
std::size_t FencedService::EndExpired(HostIndex host) {
  BoxPart& box = boxes_[host];
  std::map<std::uint32_t, Time> watched;
  std::vector<ReplicaId> ending;
  for (const auto& [id, process] : world_.host(host).processes) {
    if (!process.alive || process.spec.singleton != Singleton::kFence) continue;
    const Time until = box.watched[process.pid] > world_.now() ? box.watched[process.pid] : box.until;
    if (until > world_.now()) {
      watched[process.pid] = until;
    } else {
      ending.push_back(id);
    }
  }
  box.watched = std::move(watched);
  for (const ReplicaId id : ending) world_.EndProcess(host, id, 0, SIGKILL);
  return box.watched.size();
}

void FencedService::Govern(HostIndex host) {
  const Host& at = world_.host(host);
  AgentPart& agent = boxes_[host].agent;
  const EngineFacts before = std::exchange(agent.facts, at.node->FactsOf(Engine::kEtcd));
  if (before.rosters != agent.facts.rosters) agent.listed.reset();
  const Now now{world_.now(), at.node->MedianWall({world_.now(), world_.TrueWall() + ToMs(at.wall_skew)})};
  LifeCycle::Actions actions = agent.cycle->Step(now, agent.facts, std::exchange(agent.listed, std::nullopt));
  if (auto documents = RosterWrites(Engine::kEtcd, actions.write, actions.forget); !documents.empty()) {
    agent.writing = true;
    world_.Write(host, std::move(documents), [&agent, life = at.life](const Result<Stamp>&) {
      if (agent.life == life) agent.writing = false;
    });
  }
  for (Decision& decision : actions.decisions) {
    ++counts_["etcd: " + decision.kind];
    world_.Feed(host, Happened{std::move(decision)});
  }
  std::vector<EngineStatus> statuses = {etcd_.Follow(host, agent.facts)};
  if (!IsAtWork(agent.facts) && statuses[0].generation == 0) statuses.clear();
  if (actions.change && !prng_.Chance(lost_answers_)) etcd_.Change(host, *actions.change);
  const Roster* open = OpenRoster(agent.facts.rosters);
  if (open != nullptr && agent.facts.decides) agent.listed = etcd_.List(host, open->generation);
  if (statuses != agent.told) world_.Feed(host, EnginesSeen{agent.told = std::move(statuses)});
}

void FencedService::Lease(HostIndex host) {
  Host& at = world_.host(host);
  AgentPart& agent = boxes_[host].agent;
  const bool wanted = !at.node->FencedServices().empty();
  if (!agent.lease && !wanted) return;
  if (!agent.lease) agent.lease.emplace(at.disk.node, BootId{at.life});
  const Roster* open = OpenRoster(agent.facts.rosters);
  if (auto ask = agent.lease->Step(world_.now(), wanted, open)) {
    const Duration there = prng_.Chance(lost_answers_) ? prng_.Between(1ms, 2s) : Duration(2ms);
    const Duration back = prng_.Chance(lost_answers_) ? prng_.Between(1ms, 2s) : Duration(2ms);
    world_.At(world_.now() + there, [this, host, &agent, life = at.life, back, ask = *std::move(ask),
                                     generation = open != nullptr ? open->generation : 0] {
      std::optional<FenceKey> key = etcd_.Call(host, generation, ask);
      if (prng_.Chance(lost_answers_)) key.reset();
      world_.At(world_.now() + back, [this, &agent, life, key] {
        if (agent.life == life) agent.lease->Answered(world_.now(), key);
      });
    });
  }
  boxes_[host].until = agent.lease->until().value_or(boxes_[host].until);
  if (auto news = agent.lease->TakeNews(world_.now(), kFencedName, agent.facts)) {
    ++counts_["etcd: " + news->kind];
    world_.Feed(host, Happened{*std::move(news)});
  }
  std::vector<FenceHold> holds;
  if (wanted) holds.push_back(agent.lease->HoldOf(world_.now(), kFencedName, agent.facts));
  if (agent.lease->IsDone()) agent.lease.reset();
  if (at.Thinking() && at.node->SayFences(std::move(holds))) world_.Feed(host, Tick{});
}

std::string FencedService::WhyUnwell(HostIndex host) const {
  const EngineHealth standing = StandingOf(rules_, boxes_[host].agent.facts);
  if (!standing.serves) return "etcd does not serve: " + standing.why;
  if (!standing.warning.empty() || standing.members.size() != rules_.members)
    return "etcd is not whole: " + standing.warning;
  return running_ == 1 ? "" : std::string(kFencedName) + " does not run";
}

void FencedService::Settle(HostIndex host, Duration limit) {
  lost_answers_ = 0;
  Write(host, true);
  for (HostIndex i = 0; i < world_.size(); ++i) ids_.erase(world_.host(i).disk.node);
  for (const NodeId gone : ids_) ledger_.Write(host, {{NodeKey(gone), std::monostate{}}});
  world_.RunFor(kFencedWriteTime);
  if (!world_.RunUntilTrue(
          limit, [&] { return WhyUnwell(host).empty(); }, 500ms))
    Report("after the faults " + WhyUnwell(host));
  Write(host, false);
  const auto none_has_data = [this] {
    for (HostIndex i = 0; i < world_.size(); ++i) {
      if (etcd_.Held(i).generation != 0 || IsAtWork(boxes_[i].agent.facts)) return false;
    }
    return true;
  };
  if (!world_.RunUntilTrue(limit, none_has_data, 500ms)) Report("etcd has members though nothing needs it");
}

}  // namespace hs::sim
