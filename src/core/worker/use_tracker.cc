#include "core/worker/use_tracker.h"

#include "core/model/sleep.h"

namespace hs {

bool UseTracker::Step(Time now, const ServicesUsed& input, const std::vector<DesiredService>& asked) {
  const auto idle_of = [&](const std::string& name) {
    const DesiredService* service = FindDesired(asked, name);
    return service != nullptr && MaySleep(service->spec) ? IdleOf(*service->spec.scale) : Duration{};
  };
  bool changed = false;
  for (const std::string& name : input.services) {
    if (idle_of(name) > 0s && used_at_.insert_or_assign(name, now).second) changed = true;
  }
  if (!input.measured) return changed;
  const auto is_idle = [&](const auto& entry) { return now - entry.second >= idle_of(entry.first); };
  return std::erase_if(used_at_, is_idle) > 0 || changed;
}

UseTracker::UseTracker(Time now, const std::vector<AdoptedReplica>& replicas) {
  for (const AdoptedReplica& replica : replicas) {
    if (replica.alive && MaySleep(replica.spec)) used_at_[replica.spec.name] = now;
  }
}

std::vector<std::string> UseTracker::InUse() const {
  std::vector<std::string> names;
  for (const auto& [name, at] : used_at_) names.push_back(name);
  return names;
}

}  // namespace hs
