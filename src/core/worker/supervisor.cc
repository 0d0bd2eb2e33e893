#include "core/worker/supervisor.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "core/model/mounts.h"
#include "core/worker/start_pace.h"

namespace hs {
namespace {

// A probe is answered within its check's timeout; an answer this much later than that was lost with its
// asker, and the probe is asked again without counting as a failure.
constexpr Duration kProbeLostAfter = 10s;
// SIGKILL is repeated until the end is told: a tree that forks faster than it is walked needs more than one
// pass.
constexpr Duration kKillAgainAfter = 1s;
// Those that an agent finds running are asked one after the other: all at once would make each answer late.
constexpr Duration kAdoptedPause = 2ms;
// Without a check, what has run for so long counts as healthy: a version that ends at once must not pass for
// one.
constexpr Duration kProofOfLife = 1s;
// An earlier exit is a failed start, as while a database is still starting. Its back-off shows as an outage.
constexpr Duration kCrashAfter = 5s;

std::string Seconds(Duration d) {
  if (d < 1s) return std::to_string(ToMs(d)) + " ms";
  const std::int64_t tenths = (ToMs(d) + 50) / 100;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string ExitWords(int exit_code, int term_signal) {
  return term_signal != 0 ? "killed by signal " + std::to_string(term_signal)
                          : "exited with code " + std::to_string(exit_code);
}

bool IsEnding(ReplicaState state) {
  return state == ReplicaState::kDraining || state == ReplicaState::kStopping;
}

bool Needs(const ServiceSpec& spec, const Digest& digest) {
  const std::vector<Digest> code = CodeOf(spec);
  return std::ranges::binary_search(code, digest);
}

std::string CodeWords(const ServiceSpec& spec, const std::vector<Digest>& missing) {
  if (!spec.container) return "bundle " + missing.front().Short();
  return std::to_string(missing.size()) + (missing.size() == 1 ? " layer" : " layers") + " of image " +
         spec.container->image;
}

}  // namespace

Supervisor::Supervisor(const Tunables& tunables, NodeId self, std::vector<AdoptedReplica> adopted, Prng prng,
                       Now now)
    : tunables_(tunables), self_(self), prng_(prng) {
  for (const AdoptedReplica& replica : adopted) Adopt(now, replica);
  for (auto& [id, own] : owns_) own.networks = NetworksFor(own);
}

void Supervisor::Adopt(Now now, const AdoptedReplica& adopted) {
  Own own;
  own.spec = adopted.spec;
  own.fenced = own.spec.singleton == Singleton::kFence;
  own.status.id = adopted.id;
  own.status.service = adopted.spec.name;
  own.status.spec = HashOf(adopted.spec);
  own.status.address = adopted.address;
  own.status.restarts = adopted.restarts;
  own.status.since_ms = now.wall_ms;
  if (own.spec.cron) ResumeRun(now, own, adopted);
  if (adopted.alive) {
    own.status.pid = adopted.pid;
    own.status.state = ReplicaState::kRunning;
    own.status.health = adopted.spec.health.kind == HealthKind::kNone ? Health::kHealthy : Health::kUnknown;
    own.process = Process::kAlive;
    // The calendar may have jumped since the start, so it is believed only as far as it can do no harm.
    const std::int64_t up_ms =
        std::clamp<std::int64_t>(now.wall_ms - adopted.started_ms, 0, ToMs(tunables_.backoff_reset));
    own.up_since = now.mono - std::chrono::milliseconds(up_ms);
    own.next_probe = now.mono + std::min<Duration>(kAdoptedPause * static_cast<std::int64_t>(owns_.size()),
                                                   adopted.spec.health.interval);
    own.unproven = true;
    if (AwaitsPort(own.spec) && now.wall_ms - adopted.started_ms < ToMs(PortPatience(tunables_))) {
      own.port_wait.emplace();
      own.status.health = Health::kUnknown;
    }
    own.cause = "found running by the restarted agent";
  } else {
    // One that ended with its box may have been asked to stop: only the documents say that it had succeeded.
    const std::string what = ExitWords(adopted.exit_code, adopted.term_signal);
    if (own.spec.cron && HasRunEndedForGood(own, adopted)) {
      FailRun(now, own, what);
    } else if (adopted.done || adopted.spec.restart.when == RestartWhen::kNo) {
      Finish(now, own, adopted.done || (adopted.exit_code == 0 && adopted.term_signal == 0), what);
    } else {
      own.booted = true;
      own.adopted_exit_code = adopted.term_signal == 0 ? adopted.exit_code : 0;
      BackOff(now, own, "its process ended while the agent was down: " + what);
    }
  }
  owns_.emplace(adopted.id, std::move(own));
}

std::vector<SupervisorOutput> Supervisor::Step(Now now, const SupervisorInput& input) {
  if (NextDeadline() != kNever && now.mono > NextDeadline() + tunables_.late_wake) AfterSleep(now);
  std::visit([&](const auto& what) { Apply(now, what); }, input);
  if (shutdown_) FindNeeded();
  for (auto& [id, own] : owns_) Advance(now, own);
  for (auto& [id, own] : owns_) FollowNetwork(now, own);
  Tell();
  return std::exchange(outputs_, {});
}

Time Supervisor::NextDeadline() const {
  Time next = kNever;
  for (const auto& [id, own] : owns_) {
    next = std::min({next, own.start_at, own.signal_at, own.kill_at, TimeoutAt(own)});
    if (own.image_wait.is_active) next = std::min({next, own.image_wait.until, own.image_wait.ask_at});
    if (!IsWatched(own)) continue;
    next = std::min(next, own.probe != 0 ? own.probe_lost_at : own.next_probe);
  }
  return next;
}

std::vector<ReplicaStatus> Supervisor::statuses() const {
  std::vector<ReplicaStatus> result;
  result.reserve(owns_.size());
  for (const auto& [id, own] : owns_) result.push_back(own.status);
  return result;
}

const ServiceSpec* Supervisor::SpecOf(ReplicaId id) const {
  const auto it = owns_.find(id);
  return it == owns_.end() ? nullptr : &it->second.spec;
}

Duration Supervisor::StartTimeOf(ReplicaId id) const {
  return owns_.contains(id) ? owns_.at(id).start_time : Duration{};
}

Supervisor::Own* Supervisor::Find(ReplicaId id) {
  const auto it = owns_.find(id);
  return it == owns_.end() ? nullptr : &it->second;
}

// ---------------------------------------------------------------------------------------------------- inputs

void Supervisor::Apply(Now now, const SliceReceived& input) {
  if (input.slice.node != self_ || StopsAll()) return;
  std::map<ReplicaId, const Assignment*> orders;
  for (const Assignment& assignment : input.slice.assignments) orders[assignment.replica] = &assignment;
  for (auto& [id, own] : owns_) {
    const auto order = orders.find(id);
    if (order != orders.end()) {
      own.stop_survivor = order->second->stop_survivor;
      own.stop_cause = order->second->cause;
      if (own.stops_for != order->second->stops_for) own.stops_for_since = now.mono;
      own.stops_for = order->second->stops_for;
    } else if (own.status.state != ReplicaState::kStopping) {
      own.stop_survivor = {};  // whoever governs now did not ask for it
    }
  }
  for (const auto& [id, order] : orders) {
    if (!id || order->stop_survivor || owns_.contains(id)) continue;
    const auto spec = input.specs.find(id);
    if (spec == input.specs.end() || HashOf(spec->second) != order->spec) continue;
    Own own;
    own.spec = spec->second;
    own.status.id = id;
    own.status.service = own.spec.name;
    own.status.spec = order->spec;
    if (input.crash_loops.contains(order->spec)) own.status.crashes = input.crash_loops.at(order->spec);
    own.status.since_ms = now.wall_ms;
    own.cause = order->cause;
    own.start_at = now.mono;
    FindPredecessor(now, own);
    owns_.emplace(id, std::move(own));
  }
}

void Supervisor::Apply(Now, const SurvivorHealth& input) { healthy_ = input.healthy; }

void Supervisor::Apply(Now now, const ReplicaStarted& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->process != Process::kAsked) return;
  own->process = Process::kAlive;
  if (std::exchange(own->end_code, ReasonCode::kNone) == ReasonCode::kServiceWaits) own->attempts = 0;
  own->up_since = now.mono;
  own->run_began = std::min(own->run_began, now.mono);
  own->status.pid = input.pid;
  own->status.address = input.address;
  own->failures = 0;
  own->port_wait = AwaitsPort(own->spec) ? std::optional(PortWait{}) : std::nullopt;
  own->probe = 0;
  own->next_probe = now.mono;
  own->next_counted = now.mono + std::max(own->spec.health.start_period, own->spec.health.interval);
  if (IsEnding(own->status.state)) {
    Terminate(now, *own, own->stop_cause);
    return;
  }
  if (own->spec.health.kind == HealthKind::kNone) own->next_probe = now.mono + kProofOfLife;
  Enter(now, *own, ReplicaState::kStarting, "started as pid " + std::to_string(input.pid));
}

void Supervisor::Apply(Now now, const ReplicaStartFailed& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->process != Process::kAsked) return;
  own->up_since = now.mono;
  own->end_code = input.code;
  const std::string what = "could not be started: " + input.reason;
  const bool wanted = !own->terminating && !IsEnding(own->status.state);
  // Nothing ran that `restart: no` could leave ended, but attempts that are counted come to an end. A wait for a disk is none.
  const bool waits = input.code == ReasonCode::kServiceWaits;
  if (!wanted || waits || own->spec.restart.max_attempts == 0 || !StaysEnded(*own, false))
    return Ended(now, *own, what);
  own->process = Process::kNone;
  Finish(now, *own, false, what);
}

void Supervisor::Apply(Now now, const ReplicaExited& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->process != Process::kAlive) return;
  CloseWayBackIfProven(now, *own);
  const std::string what = ExitWords(input.exit_code, input.term_signal) + " after " +
                           Seconds(now.mono - own->up_since) +
                           (input.reason.empty() ? "" : ": " + input.reason);
  const bool clean = input.exit_code == 0 && input.term_signal == 0;
  if (own->spec.cron && (!clean || own->terminating)) own->end_code = ReasonCode::kRunFailed;
  const Duration window = own->spec.restart.window;
  if (window > 0s && now.mono - own->up_since >= window) own->attempts = 0;
  own->excused = own->spec.restart.max_attempts != 0 && AbsentFor(*own) != nullptr;
  if (own->excused) own->attempts = 0;
  // One that ends by itself while it drains for a shutdown has its result.
  const bool told_to_go = IsEnding(own->status.state) && (own->stop_survivor || !StopsAll());
  const bool crashed = own->terminating ? !own->rejoins : !clean;
  const bool has_worked = now.mono - own->up_since >= kCrashAfter || own->status.crashes.count > 0;
  if (crashed && has_worked && own->status.state == ReplicaState::kRunning)
    own->status.crashes.Record(now.wall_ms);
  const bool stays_ended = StaysEnded(*own, clean) || RestsAfter(*own, input);
  if (own->terminating || told_to_go || !stays_ended) return Ended(now, *own, what);
  own->signal_at = kNever;
  own->process = Process::kNone;
  own->probe = 0;
  own->status.pid = 0;
  Finish(now, *own, clean, what);
}

void Supervisor::Apply(Now now, const ProbeResult& input) {
  Own* own = Find(input.id);
  if (own != nullptr && own->data_probe != 0 && own->data_probe == input.probe)
    return RecordDataComparison(*own, input.healthy);
  if (own == nullptr || own->probe == 0 || own->probe != input.probe) return;
  own->probe = 0;
  if (own->process != Process::kAlive || own->terminating) return;
  if (own->port_wait) return PortLookedAt(now, *own, input);
  if (input.address) own->status.address = input.address;
  if (input.healthy) {
    ProbeSucceeded(now, *own);
    if (input.code == ReasonCode::kListensElsewhere) own->status.SetError(input.detail, input.code);
  } else {
    ProbeFailed(now, *own, input.detail, input.code);
  }
}

void Supervisor::Apply(Now now, const BundleReady& input) {
  bundles_.insert(input.digest);
  fetching_.erase(input.digest);
  for (auto& [id, own] : owns_) {
    const bool waits = own.status.state == ReplicaState::kPreparing && own.process == Process::kNone;
    if (waits && Needs(own.spec, input.digest)) own.start_at = now.mono;
  }
}

void Supervisor::Apply(Now now, const BundleFailed& input) {
  bundles_.erase(input.digest);
  fetching_.erase(input.digest);
  if (input.lacks_room) StopAwaitingBundle(now, input.digest);
  for (auto& [id, own] : owns_) {
    const bool waits = own.status.state == ReplicaState::kPreparing && own.process == Process::kNone;
    if (!waits || !Needs(own.spec, input.digest)) continue;
    own.status.SetError("bundle " + input.digest.Short() + ": " + input.reason);
    own.cause = own.status.last_error;
    own.start_at = now.mono + BackOffWait(own.attempts++);
  }
}

// ----------------------------------------------------------------------------------------------- what is due

void Supervisor::Advance(Now now, Own& own) {
  WeighStop(now, own);
  if (own.gone) return;
  FollowFence(now, own);
  CompareData(now, own);
  KeepMigrationAtRest(now, own);
  LimitRun(now, own);
  if (own.start_at <= now.mono && own.process == Process::kNone) Start(now, own);
  if (own.signal_at <= now.mono)
    Terminate(now, own,
              (own.idle ? "drained until no request or connection was left: "
                        : "drained for " + Seconds(DrainWait(own)) + ": ") +
                  own.stop_cause);
  if (own.kill_at <= now.mono && own.process == Process::kAlive) {
    own.kill_at = now.mono + kKillAgainAfter;
    ++own.kills;
    outputs_.push_back(KillReplica{own.status.id});
  }
  Probe(now, own);
}

void Supervisor::WeighStop(Now now, Own& own) {
  own.image_wait.is_active = !shutdown_ && AwaitsNewImage(now, own);
  if (own.image_wait.is_active || (shutdown_ && WeighShutdown(now, own))) return;
  const bool allowed =
      own.stop_survivor && (own.stop_survivor == own.status.id || healthy_.contains(own.stop_survivor));
  if (allowed && !IsEnding(own.status.state)) {
    BeginStop(now, own);
  } else if (!allowed && own.status.state == ReplicaState::kDraining) {
    own.signal_at = kNever;
    Enter(now, own, ReplicaState::kRunning,
          own.stop_survivor ? "this box no longer sees its replacement as healthy: the drain is cancelled"
                            : "the replica no longer has to stop: the drain is cancelled");
  }
}

void Supervisor::BeginStop(Now now, Own& own) {
  if (own.process == Process::kNone) {
    own.cause = own.stop_cause;
    own.gone = true;
    outputs_.push_back(ForgetReplica{own.status.id});
  } else if (own.process == Process::kAsked || own.terminating) {
    Enter(now, own, ReplicaState::kStopping, own.stop_cause);  // signalled once it has a process, or already
  } else if (own.status.state == ReplicaState::kRunning) {
    own.idle = own.busy = false;
    own.signal_at = now.mono + DrainWait(own);
    own.served_until_stop = true;
    Enter(now, own, ReplicaState::kDraining, own.stop_cause);
  } else {
    Terminate(now, own, own.stop_cause);  // it was never healthy: no request can be on it
    Enter(now, own, ReplicaState::kStopping, own.stop_cause);
  }
}

// Asks the process to stop: for good when a stop was ordered, otherwise to be started afresh.
void Supervisor::Terminate(Now now, Own& own, std::string cause) {
  own.signal_at = kNever;
  own.terminating = true;
  own.probe = 0;
  own.kill_at = now.mono + own.spec.stop_grace;
  outputs_.push_back(SignalReplica{own.status.id, own.spec.stop_signal});
  if (IsEnding(own.status.state)) {
    Enter(now, own, ReplicaState::kStopping, std::move(cause));
  } else {
    own.cause = std::move(cause);
  }
}

void Supervisor::Start(Now now, Own& own) {
  own.start_at = kNever;
  own.awaits_network = false;
  own.data_probe = 0;
  own.status.data_unchanged = false;
  if (StopsAll()) return;
  std::vector<Digest> missing = CodeOf(own.spec);
  std::erase_if(missing, [&](const Digest& digest) { return bundles_.contains(digest); });
  if (!missing.empty()) {
    Enter(now, own, ReplicaState::kPreparing, "waits for " + CodeWords(own.spec, missing));
    for (const Digest& digest : missing) {
      if (fetching_.insert(digest).second) outputs_.push_back(NeedBundle{digest});
    }
    return;
  }
  if (AwaitsDependency(now, own)) return;
  own.networks = NetworksFor(own);
  if (const std::string owner = NetworkOwnerOf(own.spec); !owner.empty() && own.networks.empty()) {
    own.awaits_network = true;
    own.status.SetError("it uses the network of " + owner + ", which does not run on this box yet");
    return Enter(now, own, ReplicaState::kPreparing, own.status.last_error);
  }
  if (own.status.state == ReplicaState::kBackoff) ++own.status.restarts;
  own.process = Process::kAsked;
  own.fenced = own.spec.singleton == Singleton::kFence;
  Enter(now, own, ReplicaState::kPreparing, own.cause);
  StartReplica start{own.status.id, std::make_shared<const ServiceSpec>(own.spec), own.status.restarts};
  start.records_data = !std::exchange(own.was_started, true) && own.status.replaced;
  outputs_.emplace_back(std::move(start));
}

// Its process is gone, or there never was one.
void Supervisor::Ended(Now now, Own& own, const std::string& what) {
  const bool stopped = IsEnding(own.status.state);
  const bool ours = own.terminating;
  const bool rejoins = std::exchange(own.rejoins, false);
  own.process = Process::kNone;
  own.terminating = false;
  own.signal_at = own.kill_at = kNever;
  own.kills = 0;
  own.probe = 0;
  own.status.pid = 0;
  own.status.health = Health::kUnknown;
  if (stopped && own.stop_survivor) {
    if (own.served_until_stop) predecessors_[own.spec.name] = {own.spec, now.mono};
    own.cause = own.stop_cause + "; " + what;
    own.gone = true;
    outputs_.push_back(ForgetReplica{own.status.id});
  } else if (stopped && StopsAll()) {
    EndWithBox(own, what);
  } else if (own.reached_timeout ||
             (own.spec.cron && ours && !stopped && !rejoins && StaysEnded(own, false))) {
    FailRun(now, own, own.reached_timeout ? what : own.cause);
  } else if (rejoins) {
    own.start_at = now.mono;
    Enter(now, own, ReplicaState::kPreparing, own.cause);
  } else {
    // Where this node ended it, that is the cause, and not the signal.
    if (stopped) own.cause = "stopped (" + own.cause + "), but the replica is now needed again";
    BackOff(now, own, ours ? own.cause : what);
  }
}

bool Supervisor::StaysEnded(const Own& own, bool clean) {
  const RestartPolicy& policy = own.spec.restart;
  if (policy.when == RestartWhen::kNo || (policy.when == RestartWhen::kOnFailure && clean)) return true;
  return policy.max_attempts != 0 && own.attempts >= policy.max_attempts;
}

void Supervisor::Finish(Now now, Own& own, bool clean, const std::string& what) {
  own.status.health = clean ? Health::kHealthy : Health::kUnhealthy;
  own.status.SetError(clean ? "" : what + ", and its restart policy does not restart it", own.end_code);
  Enter(now, own, ReplicaState::kDone, what);
}

void Supervisor::BackOff(Now now, Own& own, const std::string& what) {
  // A scheduled run has not recovered by running long.
  if (!own.spec.cron && now.mono - own.up_since >= tunables_.backoff_reset) own.attempts = 0;
  const Duration wait = std::max(BackOffWait(own.attempts++), own.spec.restart.delay);
  own.start_at = now.mono + wait;
  own.status.SetError(what, own.end_code);
  Enter(now, own, ReplicaState::kBackoff, what + "; started again in " + Seconds(wait));
}

// Doubles with each attempt up to backoff_max; the upper half is drawn, so that replicas that fell together
// do not rise together.
Duration Supervisor::BackOffWait(std::uint32_t attempts) {
  const Duration wait = BackoffDelay(tunables_.backoff_first, tunables_.backoff_max, attempts);
  return prng_.Between(wait / 2, wait);
}

// ---------------------------------------------------------------------------------------------------- health

bool Supervisor::IsWatched(const Own& own) {
  if (own.process != Process::kAlive || own.terminating) return false;
  return own.spec.health.kind != HealthKind::kNone || own.port_wait ||
         own.status.state == ReplicaState::kStarting;
}

void Supervisor::Probe(Now now, Own& own) {
  if (!IsWatched(own)) return;
  if (own.probe != 0 && own.probe_lost_at <= now.mono) {
    own.probe = 0;
    own.next_probe = now.mono;
  }
  if (own.probe != 0 || own.next_probe > now.mono) return;
  if (own.spec.health.kind == HealthKind::kNone && !own.port_wait) {
    own.status.health = Health::kHealthy;
    own.status.SetError("");
    return Enter(now, own, ReplicaState::kRunning,
                 "it has no health check, and has run for " + Seconds(now.mono - own.up_since));
  }
  own.probe = next_probe_number_++;
  own.probed_at = now.mono;
  own.probe_lost_at = now.mono + own.spec.health.timeout + kProbeLostAfter;
  outputs_.push_back(ProbeReplica{own.status.id, own.probe, own.spec.health, own.status.address});
}

void Supervisor::ProbeSucceeded(Now now, Own& own) {
  own.failures = 0;
  own.slow_starts = 0;
  own.unproven = false;
  own.next_probe = now.mono + own.spec.health.interval;
  own.status.SetError("");
  if (own.status.health != Health::kHealthy) {
    own.status.health = Health::kHealthy;
    own.cause = "its health check passes";
  }
  if (own.status.state == ReplicaState::kStarting) {
    Enter(now, own, ReplicaState::kRunning,
          "healthy " + Seconds(now.mono - own.up_since) + " after its start");
  }
}

void Supervisor::ProbeFailed(Now now, Own& own, const std::string& detail, ReasonCode code) {
  const HealthCheck& check = own.spec.health;
  own.probe_timed_out = now.mono - own.probed_at >= check.timeout;
  if (IsOnlyBusy(own)) {
    own.failures = 0;
    own.next_probe = now.mono + check.interval;
    return;
  }
  if (own.failures == 0) own.ailing_since = now.mono;
  if (own.unproven && own.status.state == ReplicaState::kRunning) {
    // It may well have been healthy, and one answer may just be late. But nobody knows that it ever was: it
    // is asked again soon, and gets no requests until it answers once.
    if (++own.failures < Retries(check)) {
      own.next_probe =
          now.mono + StartingPause(check, now.mono - own.up_since, tunables_.starting_probe_interval);
      return;
    }
    own.unproven = false;
    own.failures = 0;
    Enter(now, own, ReplicaState::kStarting,
          "failed the first health checks run by the restarted agent: " + detail);
    own.next_counted = std::max(now.mono, own.up_since + check.start_period) + check.interval;
  }
  const bool starting = own.status.state == ReplicaState::kStarting;
  own.next_probe =
      now.mono + (starting ? StartingPause(check, now.mono - own.up_since, tunables_.starting_probe_interval)
                           : check.interval);
  // Starting replicas are asked more often than the check says; only one failure per interval counts, as if
  // they were not.
  if (!starting) {
    ++own.failures;
  } else if (now.mono >= own.next_counted) {
    ++own.failures;
    own.next_counted = now.mono + check.interval;
  }
  // What has just started does not listen yet, or has ended already, which is told in a moment: no error so far.
  const bool young = starting && now.mono - own.up_since < kProofOfLife;
  if (own.status.health != Health::kHealthy && !young) own.status.SetError(detail, code);
  if (own.failures < Retries(check)) return;
  if (own.status.health != Health::kUnhealthy) {
    own.status.health = Health::kUnhealthy;
    own.status.SetError(detail, code);
    own.cause = std::to_string(own.failures) + " health checks in a row failed, the last: " + detail;
  }
  if (own.failures >= 2 * Retries(check) && !IsEnding(own.status.state)) WeighRestart(now, own, detail);
  if (own.terminating) own.end_code = code;
}

// --------------------------------------------------------------------------------------------------- telling

void Supervisor::Enter(Now now, Own& own, ReplicaState state, std::string cause) {
  if (own.status.state == ReplicaState::kStarting && state == ReplicaState::kRunning)
    own.start_time = now.mono - own.up_since;
  if (own.status.state != state) own.status.since_ms = now.wall_ms;
  own.status.state = state;
  own.cause = std::move(cause);
}

// What it knew of the survivors when it fell asleep may be long untrue: every drain waits its whole time again.
// What passed while this agent slept counts for nothing: neither a drain nor a proof of life.
void Supervisor::AfterSleep(Now now) {
  for (auto& [id, own] : owns_) {
    if (own.signal_at != kNever && !own.terminating) own.signal_at = now.mono + DrainWait(own);
    if (own.spec.health.kind == HealthKind::kNone) own.next_probe = now.mono + kProofOfLife;
    DelayTimeout(now, own);
  }
}

void Supervisor::Tell() {
  for (auto it = owns_.begin(); it != owns_.end();) {
    Own& own = it->second;
    if (own.gone) {
      if (own.told) outputs_.push_back(ReplicaChanged{own.told, std::nullopt, own.cause});
      it = owns_.erase(it);
      continue;
    }
    if (own.told != own.status) {
      outputs_.push_back(ReplicaChanged{own.told, own.status, own.cause});
      own.told = own.status;
    }
    ++it;
  }
}

}  // namespace hs
