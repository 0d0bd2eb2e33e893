#include "core/box/box_engines.h"

#include <algorithm>
#include <utility>

#include "core/model/notes.h"

namespace hs {
namespace {

constexpr Duration kEngineNewsPause = 200ms;
constexpr Duration kRoundPauseBusy = 200ms;  // while members come or go
constexpr Duration kRoundPause = 1s;
constexpr Duration kPauseAfterWrite = 20ms;  // the next round repeats one that failed

}  // namespace

void BoxEngines::Wake(Time now) { next_step_ = std::min(next_step_, now + kEngineNewsPause); }

void BoxEngines::Step(const Turn& turn, const std::string& bus_need) {
  next_step_ = kNever;
  for (Governed& engine : engines_) {
    if (engine.following || engine.write != 0) continue;
    if (engine.IsActive() && turn.now.mono < engine.next_round) {
      next_step_ = std::min(next_step_, engine.next_round);
      continue;
    }
    EngineFacts facts = turn.node.FactsOf(engine.engine);
    if (engine.engine == Engine::kBus && facts.need.empty()) facts.need = bus_need;
    BeginRound(turn, engine, std::move(facts));
  }
  TellStatuses(turn);
}

void BoxEngines::BeginRound(const Turn& turn, Governed& engine, EngineFacts facts) {
  const bool moved = facts.member_lists != engine.facts.member_lists;
  engine.facts = std::move(facts);
  if (moved) engine.listed.reset();  // it may be older than the member lists
  LifeCycle::Actions actions =
      engine.cycle.Step(turn.MedianNow(), engine.facts, std::exchange(engine.listed, std::nullopt));
  Writes documents;
  for (const MemberList& member_list : actions.write)
    documents.push_back(MemberListNote(engine.engine, member_list.generation).Write(member_list));
  for (const std::uint64_t generation : actions.forget)
    documents.push_back(MemberListNote(engine.engine, generation).Remove());
  engine.changed = !documents.empty() || actions.change || moved;
  if (!documents.empty()) engine.write = turn.Store(std::move(documents));
  for (Decision& decision : actions.decisions) turn.Tell(std::move(decision));
  const std::uint64_t mark = MemberListsMark(engine.facts.member_lists);
  if (std::exchange(engine.followed, mark) == mark && !engine.IsActive()) return engine.status.reset();
  engine.following = true;
  turn.Do(FollowEngine{engine.engine, engine.facts, actions.change});
}

void BoxEngines::Followed(const Turn& turn, EngineFollowed followed) {
  Governed& engine = engines_.at(static_cast<std::size_t>(followed.engine));
  engine.following = false;
  followed.status.engine = engine.engine;
  followed.status.knows = engine.followed;
  engine.status = std::move(followed.status);
  engine.listed = std::move(followed.listed);
  if (!engine.IsActive()) engine.status.reset();
  for (Decision& decision : followed.decisions) turn.Tell(std::move(decision));
  const MemberList* live = LiveMemberList(engine.facts.member_lists);
  const bool moves = live != nullptr && (live->phase == MemberListPhase::kBootstrapping ||
                                         !std::ranges::all_of(live->members, &EngineMember::votes));
  engine.next_round = turn.now.mono + (moves || engine.changed ? kRoundPauseBusy : kRoundPause);
  // The documents may have changed during the round.
  next_step_ = std::min(next_step_, engine.IsActive() ? engine.next_round : turn.now.mono);
  TellStatuses(turn);
}

void BoxEngines::Stored(Time now, std::uint64_t id) {
  for (Governed& engine : engines_) {
    if (engine.write != id) continue;
    engine.write = 0;
    next_step_ = std::min(next_step_, now + kPauseAfterWrite);
  }
}

void BoxEngines::TellStatuses(const Turn& turn) {
  std::vector<EngineStatus> statuses;
  for (const Governed& engine : engines_) {
    if (engine.status) statuses.push_back(*engine.status);
  }
  if (statuses != told_) turn.news.emplace_back(EnginesSeen{told_ = std::move(statuses)});
}

}  // namespace hs
