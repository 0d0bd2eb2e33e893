// Holds back replicas with `x-singleton: fence` while this box lacks their lease (core/fence/fence.h).
#include <algorithm>
#include <utility>

#include "core/node/node_impl.h"

namespace hs {

std::vector<std::string> Node::FencedServices() const { return impl_->FencedServices(); }

std::vector<std::string> Node::Impl::FencedServices() const {
  std::set<std::string> names;
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    const ServiceSpec* spec = supervisor_.SpecOf(status.id);
    if (spec != nullptr && spec->singleton == Singleton::kFence) names.insert(spec->name);
  }
  return {names.begin(), names.end()};
}

void Node::Impl::Apply(const FencesSeen& input) {
  fences_ = input.holds;
  dirty_.statuses = true;
}

// Empty: nothing of the fence keeps it from starting. The lease is the box's, so its replicas take turns.
std::string Node::Impl::WhyFenced(const StartReplica& start) const {
  if (start.spec->singleton != Singleton::kFence) return {};
  const auto hold = std::ranges::find(fences_, start.spec->name, &FenceHold::service);
  if (hold == fences_.end()) return "x-singleton: fence waits for its lease";
  if (!hold->allows_start) return hold->why;
  const auto is_rival = [&](const ReplicaStatus& other) {
    if (other.id == start.id || other.service != start.spec->name) return false;
    const bool may_be_asked =
        other.state == ReplicaState::kPreparing || other.state == ReplicaState::kStopping;
    return other.pid != 0 || (may_be_asked && !held_back_.contains(other.id));
  };
  return std::ranges::any_of(supervisor_.statuses(), is_rival)
             ? "x-singleton: fence waits for the end of another replica on this box"
             : "";
}

}  // namespace hs
