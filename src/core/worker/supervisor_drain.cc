// How long a replica drains: what the door says of it while it does.
#include <algorithm>

#include "core/model/sleep.h"
#include "core/worker/supervisor.h"

namespace hs {
namespace {

// Boxes measure use once a second. A connection that came just before its service fell asleep cancels the drain that late.
constexpr Duration kSleeperDrainLeast = 3s;

}  // namespace

void Supervisor::Apply(Now now, const ReplicaIdle& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->signal_at == kNever || own->terminating) return;
  own->signal_at = now.mono;
  own->idle = true;
}

void Supervisor::Apply(Now, const ReplicaBusy& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->signal_at == kNever || own->terminating || own->busy) return;
  const Duration before = DrainWait(*own);
  own->busy = true;
  own->signal_at += DrainWait(*own) - before;
}

// There is no drain: doors have dropped it already, and another box may wait for the volume.
void Supervisor::Apply(Now now, const VolumesWithdrawn& input) {
  for (const VolumesWithdrawn::End& end : input.ends) {
    Own* own = Find(end.id);
    if (own == nullptr || own->process != Process::kAlive) continue;
    if (!own->terminating) {
      own->rejoins = true;
      own->status.health = Health::kUnknown;
      Terminate(now, *own, end.cause);
    }
    if (end.kill && own->kills == 0) own->kill_at = now.mono;
  }
}

// What runs has as long to end as the process itself. One that pauses in a cut cluster does not: the others count on
// drain_wait (PauseWait).
Duration Supervisor::DrainWait(const Own& own) const {
  if (own.spec.singleton == Singleton::kPause) return tunables_.drain_wait;
  return std::max({tunables_.drain_wait, own.busy ? own.spec.stop_grace : Duration{},
                   MaySleep(own.spec) ? kSleeperDrainLeast : Duration{}});
}

}  // namespace hs
