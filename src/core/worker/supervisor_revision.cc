// Replicas whose service changes while their version stays the same.
#include "core/worker/supervisor.h"

namespace hs {

void Supervisor::Apply(Now, const SpecRevised& input) {
  Own* own = Find(input.id);
  if (own == nullptr) return;
  own->spec = *input.spec;
  if (input.start_revised) own->fenced = own->spec.singleton == Singleton::kFence;
}

// Such a start is no failure: it is not counted, and follows without a pause.
void Supervisor::FollowFence(Now now, Own& own) {
  const bool ending = own.status.state == ReplicaState::kDraining || own.terminating;
  if (own.process != Process::kAlive || ending || own.fenced == (own.spec.singleton == Singleton::kFence))
    return;
  own.rejoins = true;
  own.status.health = Health::kUnknown;
  Terminate(now, own, own.fenced ? "x-singleton: fence was removed" : "x-singleton: fence was added");
}

}  // namespace hs
