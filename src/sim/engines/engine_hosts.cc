#include "sim/engines/engine_hosts.h"

#include <utility>

#include "core/intent/engine_notes.h"

namespace hs::sim {

void EngineHosts::Add(const EngineRules& rules, Duration pause, Driver driver) {
  if (engines_.empty()) world_.Watch(this);
  const std::vector<AgentPart> agents(world_.size(), AgentPart{LifeCycle(rules)});
  Governed& engine = engines_[rules.engine] = {rules, pause, std::move(driver), agents};
  const Duration apart = pause / static_cast<std::int64_t>(world_.size());
  for (HostIndex host = 0; host < world_.size(); ++host) {
    world_.At(world_.now() + apart * static_cast<std::int64_t>(host),
              [this, &engine, host] { EachRound(engine, host); });
  }
}

const EngineFacts& EngineHosts::FactsOf(Engine engine, HostIndex host) const {
  return engines_.at(engine).agents[host].facts;
}

void EngineHosts::OnStarted(Time /*now*/, const Host& host) {
  for (auto& [kind, engine] : engines_) engine.agents[host.index] = {LifeCycle(engine.rules)};
}

void EngineHosts::OnResumed(Time /*now*/, const Host& host) {
  for (auto& [kind, engine] : engines_) Govern(engine, host.index);
}

void EngineHosts::EachRound(Governed& engine, HostIndex host) {
  Govern(engine, host);
  world_.At(world_.now() + engine.pause, [this, &engine, host] { EachRound(engine, host); });
}

void EngineHosts::Govern(Governed& engine, HostIndex host) {
  const Host& at = world_.host(host);
  AgentPart& agent = engine.agents[host];
  if (!at.Thinking() || agent.writing) return;
  const EngineFacts before = std::exchange(agent.facts, at.node->FactsOf(engine.rules.engine));
  if (before.rosters != agent.facts.rosters) agent.listed.reset();
  const Now now{world_.now(), at.node->MedianWall({world_.now(), world_.TrueWall() + ToMs(at.wall_skew)})};
  LifeCycle::Actions actions = agent.cycle.Step(now, agent.facts, std::exchange(agent.listed, std::nullopt));
  if (auto documents = RosterWrites(engine.rules.engine, actions.write, actions.forget); !documents.empty()) {
    agent.writing = true;
    world_.Write(host, std::move(documents), [&agent](const Result<Stamp>&) { agent.writing = false; });
  }
  for (Decision& decision : actions.decisions) {
    ++counts_[std::string(ToString(engine.rules.engine)) + ": " + decision.kind];
    world_.Feed(host, Happened{std::move(decision)});
  }
  Seen seen = engine.driver(host, agent.facts, actions.change);
  agent.listed = std::move(seen.listed);
  std::optional<EngineStatus> status;
  if (IsAtWork(agent.facts) || seen.status.generation != 0) status = std::move(seen.status);
  if (std::exchange(agent.status, status) == status) return;
  EnginesSeen all;
  for (const auto& [kind, other] : engines_) {
    if (const auto& own = other.agents[host].status) all.engines.push_back(*own);
  }
  world_.Feed(host, std::move(all));
}

}  // namespace hs::sim
