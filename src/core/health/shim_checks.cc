#include "core/health/shim_checks.h"

#include <algorithm>

#include "core/model/shim_port.h"

namespace hs {

bool ShimChecks::Check::IsOf(const Member& member) const {
  return boot_id == member.boot_id && address == Endpoint{member.meta->address.ip, ShimPortOf(*member.meta)};
}

std::vector<TryConnect> ShimChecks::Watch(Time now, const MemberTable& members, NodeId self) {
  std::erase_if(checks_, [&](const auto& entry) {
    const auto member = members.find(entry.first);
    return member == members.end() || !entry.second.IsOf(member->second);
  });
  const bool due = now >= next_round_;
  bool any = false;
  std::vector<TryConnect> attempts;
  for (const auto& [node, member] : members) {
    if (node == self || !IsPresent(member.state) || member.meta->dials_out) continue;
    const Endpoint address{member.meta->address.ip, ShimPortOf(*member.meta)};
    if (address.port == 0) continue;
    any = true;
    const auto [entry, fresh] = checks_.try_emplace(node, Check{address, member.boot_id});
    if (!fresh && (!due || entry->second.attempt != 0)) continue;
    entry->second.attempt = kAttemptBit | ++attempts_;
    attempts.push_back({entry->second.attempt, address, kTimeout});
  }
  if (due || next_round_ == kNever) next_round_ = any ? now + kInterval : kNever;
  return attempts;
}

void ShimChecks::Take(Time now, const ConnectOutcome& outcome) {
  for (auto& [node, check] : checks_) {
    if (check.attempt != outcome.attempt) continue;
    check.attempt = 0;
    if (outcome.result == ConnectResult::kRefused) check.refused_at = std::min(check.refused_at, now);
    if (outcome.result != ConnectResult::kAccepted) return;
    check.accepted_at = now;
    check.refused_at = kNever;
    return;
  }
}

void ShimChecks::Clear() {
  checks_.clear();
  next_round_ = kNever;
}

Endpoint ShimChecks::TrustedPortOf(const Member& member) const {
  const auto found = checks_.find(member.id);
  if (found == checks_.end() || !found->second.IsOf(member)) return {};
  const Check& check = found->second;
  const bool accepted = check.accepted_at != kNever && member.state_since - check.accepted_at <= kValidFor;
  const bool walled = check.refused_at < member.state_since - kNewsDelay;
  return accepted && !walled ? check.address : Endpoint{};
}

}  // namespace hs
