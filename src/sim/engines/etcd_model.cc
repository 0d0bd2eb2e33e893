#include "sim/engines/etcd_model.h"

#include <algorithm>

namespace hs::sim {

HeldMember EtcdModel::Held(HostIndex host) const {
  return disks_[host].box == world_.host(host).disk.node ? disks_[host].held : HeldMember{};
}

bool EtcdModel::Holds(HostIndex host, const EngineListing& listing, const EngineMember& member) const {
  return world_.host(host).disk.node == member.box &&
         Held(host) == HeldMember{listing.generation, member.number};
}

std::vector<bool> EtcdModel::Reached(HostIndex from) const {
  std::vector<bool> reached(world_.size());
  reached[from] = true;
  for (std::vector<HostIndex> next = {from}; !next.empty();) {
    const HostIndex at = next.back();
    next.pop_back();
    for (HostIndex to = 0; to < world_.size(); ++to) {
      if (reached[to] || !world_.host(to).powered || !world_.network().OpenBothWays(at, to)) continue;
      reached[to] = true;
      next.push_back(to);
    }
  }
  return reached;
}

bool EtcdModel::HasMajority(const EngineListing& listing, const std::vector<bool>& among) const {
  std::size_t voters = 0;
  std::size_t there = 0;
  for (const EngineMember& member : listing.members) {
    if (!member.votes) continue;
    ++voters;
    for (HostIndex host = 0; host < world_.size(); ++host)
      there += among[host] && Holds(host, listing, member);
  }
  return there * 2 > voters;
}

std::optional<EngineListing> EtcdModel::List(HostIndex from, std::uint64_t generation) const {
  const auto found = generations_.find(generation);
  if (found == generations_.end() || !HasMajority(found->second.listing, Reached(from))) return std::nullopt;
  return found->second.listing;
}

std::uint64_t EtcdModel::Known(HostIndex host) const {
  return files_[host].box == world_.host(host).disk.node ? files_[host].generation : 0;
}

bool EtcdModel::Answers(HostIndex from, std::uint64_t generation) const {
  const auto listing = List(from, generation);
  return listing && listing->gate == EngineListing::Gate::kOpen;
}

bool EtcdModel::Decides(std::uint64_t generation) const {
  for (HostIndex host = 0; host < world_.size(); ++host) {
    if (world_.host(host).powered && Held(host).generation == generation && Answers(host, generation))
      return true;
  }
  return false;
}

void EtcdModel::KeepMembersFile(HostIndex host, const EngineFacts& facts) {
  const MemberList* live = LiveMemberList(facts.member_lists);
  const std::uint64_t held = Held(host).generation;
  if (held != 0 && (live == nullptr || live->generation < held)) return;
  const MemberList* open = OpenMemberList(facts.member_lists);
  if (open != nullptr && world_.host(host).disk_full) return;
  files_[host] = {facts.self, open != nullptr ? open->generation : 0};
}

EngineStatus EtcdModel::Follow(HostIndex host, const EngineFacts& facts) {
  using Kind = MemberDuty::Kind;
  MemberDuty duty = DutyOf(facts.self, facts.member_lists, Held(host));
  if (duty.kind == Kind::kErase) {
    LoseData(host);
    duty = DutyOf(facts.self, facts.member_lists, {});
  }
  KeepMembersFile(host, facts);
  const std::uint64_t generation = duty.member.generation;
  EngineStatus status{
      .generation = generation, .member = duty.member.number, .knows = MemberListsMark(facts.member_lists)};
  if (duty.kind == Kind::kNone || duty.kind == Kind::kLost) {
    status.state = duty.kind == Kind::kNone ? EngineState::kIdle : EngineState::kLost;
    return status;
  }
  if (duty.kind == Kind::kFound) {
    generations_.try_emplace(
        generation, Generation{{generation, {}, LiveMemberList(facts.member_lists)->members}, {generation}});
  }
  const auto listing = List(host, generation);
  const auto lists = [&](bool votes) {
    return listing &&
           std::ranges::count(listing->members, EngineMember{duty.member.number, facts.self, votes}) > 0;
  };
  if (duty.kind != Kind::kRun) {
    if (world_.host(host).disk_full || (duty.kind == Kind::kJoin && !lists(false))) return status;
    disks_[host] = {facts.self, duty.member};
  }
  status.state = lists(true)    ? EngineState::kServing
                 : lists(false) ? EngineState::kStarting
                                : EngineState::kStalled;
  return status;
}

void EtcdModel::Change(HostIndex from, const EngineChange& change) {
  if (!List(from, change.generation)) return;
  EngineListing& listing = generations_.at(change.generation).listing;
  std::vector<EngineMember>& members = listing.members;
  const auto member = std::ranges::find(members, change.member.number, &EngineMember::number);
  switch (change.kind) {
    case EngineChange::Kind::kOpen:
      if (listing.gate == EngineListing::Gate::kNew) listing.gate = EngineListing::Gate::kOpen;
      return;
    case EngineChange::Kind::kClose:
      listing.gate = EngineListing::Gate::kClosed;
      return;
    case EngineChange::Kind::kAdd:  // etcd has one learner at a time
      if (member == members.end() && std::ranges::all_of(members, &EngineMember::votes))
        members.push_back(change.member);
      std::ranges::sort(members);
      return;
    case EngineChange::Kind::kPromote:
      for (HostIndex host = 0; host < world_.size() && member != members.end(); ++host)
        member->votes = member->votes || Holds(host, listing, *member);
      return;
    case EngineChange::Kind::kRemove:
      if (member != members.end()) members.erase(member);
      return;
  }
}

std::optional<FenceKey> EtcdModel::Call(HostIndex from, std::uint64_t generation,
                                        const FenceLease::Ask& ask) {
  if (!Answers(from, generation)) return std::nullopt;
  FenceKey& key = generations_.at(generation).key;
  if (!ask.expected) return key;
  if (ask.expected->generation != generation) return std::nullopt;
  if (ask.expected->revision == key.revision) key = {generation, key.revision + 1, ask.value};
  return key;
}

std::size_t EtcdModel::Deciders() const {
  const std::vector<bool> all(world_.size(), true);
  return static_cast<std::size_t>(std::ranges::count_if(generations_, [&](const auto& entry) {
    const EngineListing& listing = entry.second.listing;
    return listing.gate == EngineListing::Gate::kOpen && HasMajority(listing, all);
  }));
}

}  // namespace hs::sim
