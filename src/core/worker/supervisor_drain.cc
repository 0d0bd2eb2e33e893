// How long a replica drains: what the door says of it while it does.
#include <algorithm>

#include "core/worker/supervisor.h"

namespace hs {

void Supervisor::Apply(Now now, const ReplicaIdle& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->signal_at == kNever || own->terminating) return;
  own->signal_at = now.mono;
  own->idle = true;
}

// What runs has as long to end as the process itself. One that pauses in a cut cluster does not: the others count on
// drain_wait (PauseWait).
void Supervisor::Apply(Now, const ReplicaBusy& input) {
  Own* own = Find(input.id);
  if (own == nullptr || own->signal_at == kNever || own->terminating || own->busy) return;
  if (own->spec.singleton == Singleton::kPause) return;
  own->busy = true;
  own->signal_at += DrainWait(*own) - tunables_.drain_wait;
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

Duration Supervisor::DrainWait(const Own& own) const {
  return own.busy ? std::max(tunables_.drain_wait, own.spec.stop_grace) : tunables_.drain_wait;
}

}  // namespace hs
