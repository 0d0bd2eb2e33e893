// Replicas that use the network of another service on this box (`network_mode: service:NAME`).
//
// That network belongs to one replica of the other service and goes with it. Its users then start again, in the network of
// the replica that has taken over. Such a start is no failure: it is not counted, and follows without a pause.
#include <algorithm>

#include "core/model/mounts.h"
#include "core/worker/supervisor.h"

namespace hs {

// The replicas that may have the network which `user` needs.
std::set<ReplicaId> Supervisor::NetworksFor(const Own& user) const {
  std::set<ReplicaId> owners;
  const std::string service = NetworkOwnerOf(user.spec);
  if (service.empty()) return owners;
  for (const auto& [id, own] : owns_) {
    const bool has_network = own.process == Process::kAlive || own.up_since != Time{} || own.status.address;
    if (own.spec.name == service && !own.gone && has_network) owners.insert(id);
  }
  return owners;
}

void Supervisor::FollowNetwork(Now now, Own& own) {
  if (own.gone || NetworkOwnerOf(own.spec).empty()) return;
  const std::set<ReplicaId> owners = NetworksFor(own);
  if (own.awaits_network && !owners.empty()) return Start(now, own);
  const bool ending = own.status.state == ReplicaState::kDraining || own.terminating;
  if (own.process != Process::kAlive || ending || std::ranges::includes(owners, own.networks)) return;
  own.rejoins = true;
  own.status.health = Health::kUnknown;
  Terminate(now, own, "the replica of " + NetworkOwnerOf(own.spec) + " whose network it uses is gone");
}

}  // namespace hs
