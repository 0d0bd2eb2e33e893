// When a replica that is not healthy is restarted.
#include "core/model/comparison.h"
#include "core/model/remedy.h"
#include "core/worker/start_pace.h"
#include "core/worker/supervisor.h"

namespace hs {
namespace {

// A database that is locked for 15 s blocks all workers of an app, and its health check waits behind them.
constexpr Duration kBlockedPatience = 20s;

}  // namespace

void Supervisor::RecordAnswers(Time now, const ReplicaSample& sample) {
  Own* own = Find(sample.replica);
  if (own == nullptr) return;
  const AnswerCounts& counts = sample.counts;
  // A response whose client has left is timed, although its request was counted earlier.
  const std::uint32_t timed = SlowOf(counts, 0).all - counts.abandoned;
  if (counts.requests > counts.errors + counts.abandoned || timed > counts.errors) own->served_at = now;
  if (sample.waiting > sample.lasting || counts.abandoned > 0) own->awaited_at = now;
}

// The check waits in the replica's queue like any request. In a storm it times out while the replica works.
bool Supervisor::IsOnlyBusy(const Own& own) {
  return own.probe_timed_out && own.status.state == ReplicaState::kRunning &&
         own.served_at > (own.failures == 0 ? own.probed_at : own.ailing_since);
}

// It failed twice as many checks in a row as make it unhealthy.
void Supervisor::WeighRestart(Now now, Own& own, const std::string& detail) {
  const HealthCheck& check = own.spec.health;
  if (rules_.on_hold.contains(own.spec.name)) return;
  const bool starting = own.status.state == ReplicaState::kStarting;
  const bool blocked = !starting && own.probe_timed_out && own.awaited_at > own.ailing_since;
  if (blocked && now.mono - own.ailing_since < kBlockedPatience) return;
  if (starting && now.mono - own.up_since < StartPatience(check, tunables_.rollout_deadline, own.slow_starts))
    return;
  if (others_ && others_->needed_by.contains(own.spec.name) &&
      now.mono - own.ailing_since < PatienceForOthers(check)) {
    own.failures = Retries(check);  // once the others are back, it has time to become healthy
    return;
  }
  own.slow_starts += starting ? 1 : 0;
  std::string futile;
  if (starting && own.status.restarts > 0) {
    futile = "; the last restart did not help, so the next process gets " +
             SuspensionText(StartPatience(check, tunables_.rollout_deadline, own.slow_starts)) +
             " to become healthy";
  }
  Terminate(now, own,
            "stopped by its node: " + std::to_string(own.failures) +
                " health checks in a row failed, the last: " + detail + futile);
}

void Supervisor::Apply(Now now, const ReplicaHangs& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->terminating || own->status.state != ReplicaState::kRunning) return;
  Terminate(now, *own, "killed by its node: it hung, and did not respond to any request");
}

}  // namespace hs
