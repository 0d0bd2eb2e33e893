#include "core/worker/wanted.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace hs {

bool Wanted::Read(const Documents& documents) {
  if (!std::exchange(stacks_moved_, false)) return false;
  Asked asked = WhatIsAsked(documents);
  NoteRemoved(asked.services);
  asked_ = std::move(asked.services);
  specs_ = std::move(asked.specs);
  has_global_ =
      std::ranges::any_of(asked_, [](const DesiredService& service) { return service.spec.global; });
  asked_changed_ = true;
  return true;
}

void Wanted::NoteRemoved(const std::vector<DesiredService>& asked) {
  std::set<std::string_view> stacks;
  std::set<std::string_view> names;
  for (const DesiredService& service : asked) {
    stacks.insert(service.stack);
    names.insert(service.spec.name);
  }
  const auto is_asked = [&](const DesiredService& service) {
    return stacks.contains(service.stack) || names.contains(service.spec.name);
  };
  std::erase_if(removed_, is_asked);
  for (DesiredService& service : asked_)
    if (!is_asked(service)) removed_.push_back(std::move(service));
}

void Wanted::ForgetRemoved(const std::function<bool(const std::string&)>& has_replica) {
  std::erase_if(removed_, [&](const DesiredService& service) { return !has_replica(service.spec.name); });
}

bool Wanted::SetReplicas(const std::vector<std::uint32_t>& replicas) {
  if (std::exchange(asked_changed_, false)) {
    const std::vector<DesiredService> before = std::exchange(services_, asked_);
    for (std::size_t i = 0; i < services_.size(); ++i) services_[i].replicas = replicas[i];
    return services_ != before;
  }
  bool changed = false;
  for (std::size_t i = 0; i < services_.size(); ++i)
    changed = std::exchange(services_[i].replicas, replicas[i]) != replicas[i] || changed;
  return changed;
}

}  // namespace hs
