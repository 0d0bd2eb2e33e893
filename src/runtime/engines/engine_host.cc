#include "runtime/engines/engine_host.h"

#include <algorithm>

#include "core/intent/engine_notes.h"

namespace hs {
namespace {

constexpr Duration kRoundPauseBusy = 200ms;  // while members come or go
constexpr Duration kRoundPause = 1s;
constexpr Duration kFenceLook = 100ms;

}  // namespace

void EngineHost::Add(EngineRules rules, std::unique_ptr<EngineDriver> driver) {
  engines_.emplace_back(rules, std::move(driver));
}

bool EngineHost::IsActive(const Governed& engine) {
  return IsAtWork(engine.facts) || (engine.status && engine.status->generation != 0);
}

void EngineHost::BeginRound(Now now, Governed& engine) {
  const EngineFacts before = std::exchange(engine.facts, hands_.facts(engine.rules.engine));
  if (before.rosters != engine.facts.rosters) engine.listed.reset();  // it may be older than they are
  LifeCycle::Actions actions =
      engine.cycle.Step(now, engine.facts, std::exchange(engine.listed, std::nullopt));
  auto documents = RosterWrites(engine.rules.engine, actions.write, actions.forget);
  engine.changed = !documents.empty() || actions.change || before.rosters != engine.facts.rosters;
  if (!documents.empty()) {
    engine.writing = true;
    hands_.write(std::move(documents), [&engine] { engine.writing = false; });
  }
  for (Decision& decision : actions.decisions) hands_.feed(Happened{std::move(decision)});
  const std::uint64_t mark = RostersMark(engine.facts.rosters);
  if (std::exchange(engine.followed, mark) == mark && !IsActive(engine)) {
    engine.status.reset();
    return;
  }
  engine.call.Start([driver = engine.driver.get(), facts = engine.facts, change = actions.change] {
    return driver->Follow(facts, change);
  });
}

void EngineHost::EndRound(Time now, Governed& engine, EngineDriver::Seen seen) {
  seen.status.engine = engine.rules.engine;
  seen.status.knows = engine.followed;
  engine.status = std::move(seen.status);
  engine.listed = std::move(seen.listed);
  if (!IsActive(engine)) engine.status.reset();
  for (Decision& decision : seen.decisions) hands_.feed(Happened{std::move(decision)});
  const Roster* live = LiveRoster(engine.facts.rosters);
  const bool moves = live != nullptr && (live->phase == RosterPhase::kSeeding ||
                                         !std::ranges::all_of(live->seats, &Seat::votes));
  engine.next_round = now + (moves || engine.changed ? kRoundPauseBusy : kRoundPause);
}

void EngineHost::Step() {
  next_step_ = kNever;
  if (closed_) return;
  const Now now = hands_.now();
  std::vector<EngineStatus> statuses;
  for (Governed& engine : engines_) {
    if (auto seen = engine.call.Take()) EndRound(now.mono, engine, *std::move(seen));
    if (!engine.call.busy() && !engine.writing && (now.mono >= engine.next_round || !IsActive(engine)))
      BeginRound(now, engine);
    if (engine.call.busy() || engine.writing) {
      next_step_ = std::min(next_step_, now.mono + kSideCallLook);
    } else if (IsActive(engine)) {
      next_step_ = std::min(next_step_, engine.next_round);
    }
    if (engine.status) statuses.push_back(*engine.status);
  }
  if (statuses != told_) hands_.feed(EnginesSeen{told_ = std::move(statuses)});

  const std::vector<std::string> fenced = hands_.fenced();
  if (fenced.empty() && fences_.idle()) return;
  std::vector<Decision> decisions;
  std::vector<FenceHold> holds = fences_.Step(hands_.now().mono, fenced, engines_.front().facts, decisions);
  for (Decision& decision : decisions) hands_.feed(Happened{std::move(decision)});
  hands_.say_fences(std::move(holds));
  next_step_ = std::min(next_step_, now.mono + (fences_.busy() ? kSideCallLook : kFenceLook));
}

void EngineHost::Close() {
  closed_ = true;
  for (Governed& engine : engines_) {
    engine.call.Wait();
    engine.driver->Leave();
  }
}

}  // namespace hs
