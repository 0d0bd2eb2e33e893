#include "core/box/box_pools.h"

#include <algorithm>
#include <bit>

#include "core/box/pool_scene.h"
#include "core/controller/counts.h"

namespace hs {
namespace {

constexpr Duration kPoolRound = 500ms;
constexpr Duration kPoolRoundPerMember = 2ms;
constexpr Duration kActorSettles = 3s;  // the last writes of the actor before arrive meanwhile
constexpr Duration kActorStall = 5s;    // after so late a round, another box may have acted
constexpr Duration kQueueLasts = 10s;
constexpr Duration kQueueWritePause = 10s, kQueueWritePauseMin = 1s;

struct DrivenPool {
  PoolSpec spec;
  PoolDriver driver;
  Stamp stored;                   // of the ledger that the driver goes on from
  std::uint64_t write = 0;        // under way
  PoolDriver::Actions held = {};  // until it is stored
};

Stamp LedgerStamp(const Turn& turn, const std::string& pool) {
  const Document* document = turn.node.FindDocument(LedgerNote(pool).Key());
  return document == nullptr ? Stamp{} : document->stamp;
}

Writes WritesOfPool(const Turn& turn, const PoolDriver::Actions& actions) {
  std::map<std::string, DocumentBody> writes;
  for (const NodeId& box : actions.drain) writes[DrainKey(box)] = DrainOrder{box};
  for (const NodeId& box : actions.undrain) writes[DrainKey(box)] = std::monostate{};
  for (const NodeId& box : actions.admit) {
    const auto note = LabelNote(box);
    GivenLabels given =
        note.In(turn.node.AllDocuments()).value_or(GivenLabels{NameOf(turn.node.Members(), box)});
    given.labels[kPoolDataLabel] = "yes";
    writes.insert(note.Write(given));
  }
  for (const NodeId& box : actions.remove) {
    writes[NodeKey(box)] = std::monostate{};
    for (const std::string& key : {DrainKey(box), StartNoteOf(box).Key(), LabelNote(box).Key(),
                                   HoldingsNoteOf(box).Key(), JobQueuesNote(box).Key()}) {
      const Document* document = turn.node.FindDocument(key);
      if (document != nullptr && !document->IsTombstone()) writes[key] = std::monostate{};
    }
  }
  return {writes.begin(), writes.end()};
}

// Tells the events, and makes the calls.
void ReleaseHeld(const Turn& turn, DrivenPool& pool) {
  PoolDriver::Actions actions = std::exchange(pool.held, {});
  const WallMs now_ms = turn.MedianNow().wall_ms;
  for (Decision& event : actions.events) turn.Tell(std::move(event));
  for (CallPool& call : actions.calls) {
    const SecretDoc* sealed = turn.Secret(PoolProgramName(call.pool));
    auto program = sealed != nullptr
                       ? turn.facts.Open(*sealed)
                       : Fail(Reaction::kRetryLater, "this box has not received the pool's script yet");
    if (!program) {
      pool.driver.Called(now_ms, {call.id, program.error().message});
      continue;
    }
    call.program = *std::move(program);
    turn.Do(std::move(call));
  }
  for (JoinMachine& join : actions.joins) {
    const SecretDoc* sealed = turn.Secret(PoolLoginName(join.pool));
    auto login = sealed != nullptr ? turn.facts.Open(*sealed) : std::string();
    if (!login) {
      pool.driver.Joined(now_ms, {join.id, login.error().message});
      continue;
    }
    join.login = *std::move(login);
    turn.Do(std::move(join));
  }
}

// What of a queue changes a decision at once. The rest can wait.
auto GistOfQueue(const JobQueue& job) {
  return std::tuple(job.job, job.tasks > job.running, std::bit_width(job.left_s));
}

}  // namespace

struct BoxPools::State {
  void WriteQueues(const Turn& turn, bool has_pools);
  void NoteLevels(const Sight& sight);
  void KeepDrivers(const Turn& turn, const std::vector<PoolSpec>& specs);
  void Drive(const Turn& turn, const Sight& sight, DrivenPool& pool);

  Time acts_since = kNever;
  Time due_at = kNever;  // of the next round by the timer
  std::uint64_t drivers_made = 0;
  std::map<std::string, DrivenPool> pools;
  std::map<std::string, LevelTrend> trends;
  std::map<std::string, std::pair<JobQueue, Time>> queues;  // by job, and when it was last told
  Time queues_written{};
};

void BoxPools::State::WriteQueues(const Turn& turn, bool has_pools) {
  const Time now = turn.now.mono;
  std::erase_if(queues, [&](const auto& entry) {
    return !has_pools || entry.second.first.tasks == 0 || now > entry.second.second + kQueueLasts;
  });
  JobQueues own{turn.self};
  for (const auto& [job, told] : queues) own.jobs.push_back(told.first);
  const auto note = JobQueuesNote(turn.self);
  const JobQueues stored = note.In(turn.node.AllDocuments()).value_or(JobQueues{turn.self});
  const bool is_news = !std::ranges::equal(own.jobs, stored.jobs, {}, GistOfQueue, GistOfQueue);
  if (own == stored ||
      (has_pools && now < queues_written + (is_news ? kQueueWritePauseMin : kQueueWritePause)))
    return;
  queues_written = now;
  turn.Store({own.jobs.empty() ? note.Remove() : note.Write(own)});
}

void BoxPools::State::NoteLevels(const Sight& sight) {
  const auto levels = PublishedLevels(sight);
  auto before = std::exchange(trends, {});
  for (const DesiredService& service : sight.wanted.asked()) {
    const auto level = levels.find(service.spec.name);
    if (service.fixed) continue;
    std::uint32_t wanted = service.spec.scale->min;
    // A service that waits for room to wake has the level 0.
    if (level != levels.end()) wanted = level->second.sleep == SleepState::kQueued ? 1 : level->second.wanted;
    LevelTrend& trend = trends[service.spec.name] = std::move(before[service.spec.name]);
    trend.Note(sight.now, wanted, level == levels.end() ? ReasonCode::kNone : level->second.reason.code);
  }
}

// A driver whose ledger another box has written begins again from that one.
void BoxPools::State::KeepDrivers(const Turn& turn, const std::vector<PoolSpec>& specs) {
  std::erase_if(pools, [&](const auto& entry) {
    const auto& [name, pool] = entry;
    return pool.write == 0 &&
           (std::ranges::count(specs, name, &PoolSpec::name) == 0 || pool.stored != LedgerStamp(turn, name));
  });
  for (const PoolSpec& spec : specs) {
    if (const auto known = pools.find(spec.name); known != pools.end()) {
      known->second.spec = spec;
      continue;
    }
    PoolLedger ledger = LedgerNote(spec.name).In(turn.node.AllDocuments()).value_or(PoolLedger{spec.name});
    ledger.actor = turn.self;
    pools.emplace(spec.name, DrivenPool{spec, PoolDriver(std::move(ledger), ++drivers_made << 32),
                                        LedgerStamp(turn, spec.name)});
  }
}

void BoxPools::State::Drive(const Turn& turn, const Sight& sight, DrivenPool& pool) {
  ReleaseHeld(turn, pool);
  std::vector<PoolAtWork> all;
  for (const auto& [name, each] : pools) all.push_back({each.spec, each.driver.ledger()});
  const PoolLedger& ledger = pool.driver.ledger();
  pool.held = pool.driver.Step(SceneOfPool(sight, {pool.spec, ledger}, all, trends));
  Writes writes = WritesOfPool(turn, pool.held);
  const auto note = LedgerNote(ledger.pool);
  const SecretDoc* stored = turn.Secret(note.name);
  if (writes.empty() && !pool.held.ends && stored != nullptr && *stored == note.Body(ledger))
    return ReleaseHeld(turn, pool);
  writes.push_back(note.Write(ledger));
  pool.write = turn.Store(pool.held.ends ? ForgetPoolWrites(ledger.pool) : std::move(writes));
}

BoxPools::BoxPools() : state_(std::make_unique<State>()) {}
BoxPools::~BoxPools() = default;

void BoxPools::Wake(Time now, const Node& node) {
  if (next_round_ == kNever && !TypedNote<PoolSpec>::All(node.AllDocuments()).empty()) next_round_ = now;
}

void BoxPools::Step(const Turn& turn) {
  State& state = *state_;
  const Time now = turn.now.mono;
  const std::vector<PoolSpec> specs = TypedNote<PoolSpec>::All(turn.node.AllDocuments());
  Sight sight = turn.node.See();
  sight.now = now;
  sight.wall_ms = turn.MedianNow().wall_ms;
  const bool has_stalled = now - kActorStall > state.due_at;
  const Duration pause =
      std::max(kPoolRound, kPoolRoundPerMember * static_cast<std::int64_t>(sight.members.size()));
  next_round_ = state.due_at = specs.empty() && state.pools.empty() ? kNever : now + pause;
  state.WriteQueues(turn, !specs.empty());
  if (next_round_ == kNever || has_stalled || PoolActor(sight) != turn.self || !turn.node.InGreaterPart() ||
      !sight.intent_known) {
    state.acts_since = kNever;
    state.pools.clear();
    state.trends.clear();
    return;
  }
  state.acts_since = std::min(state.acts_since, now);
  if (now < state.acts_since + kActorSettles || !sight.KnowsWhatRuns()) return;
  state.NoteLevels(sight);
  state.KeepDrivers(turn, specs);
  for (auto& [name, pool] : state.pools) {
    if (pool.write == 0) state.Drive(turn, sight, pool);
  }
}

void BoxPools::Called(const Turn& turn, const PoolCalled& called) {
  for (auto& [name, pool] : state_->pools) {
    if (pool.driver.Called(turn.MedianNow().wall_ms, called)) next_round_ = turn.now.mono;
  }
}

void BoxPools::Joined(const Turn& turn, const MachineJoined& joined) {
  for (auto& [name, pool] : state_->pools) pool.driver.Joined(turn.MedianNow().wall_ms, joined);
}

// The calls wait for the next round, which checks that this box still acts.
void BoxPools::Stored(const Turn& turn, const DocumentsStored& stored) {
  const auto found =
      std::ranges::find(state_->pools, stored.id, [](const auto& entry) { return entry.second.write; });
  if (found == state_->pools.end()) return;
  DrivenPool& pool = found->second;
  pool.write = 0;
  pool.stored = LedgerStamp(turn, found->first);
  const bool has_failed = !stored.error.empty() || pool.stored.node != turn.self;
  if (!has_failed && pool.held.ends) ReleaseHeld(turn, pool);
  if (has_failed || turn.Secret(LedgerNote(found->first).name) == nullptr) {
    state_->pools.erase(found);
  } else if (!pool.held.calls.empty() || !pool.held.joins.empty() || !pool.held.events.empty()) {
    next_round_ = turn.now.mono;
  }
}

bool BoxPools::TakeQueue(const Turn& turn, const Input& input) {
  const auto* news = std::get_if<Happened>(&input);
  if (news == nullptr || news->decision.kind != kJobQueueNews) return false;
  const auto queue = ParseJobQueue(news->decision.cause);
  if (queue && next_round_ != kNever) state_->queues[queue->job] = {*queue, turn.now.mono};
  return true;
}

}  // namespace hs
