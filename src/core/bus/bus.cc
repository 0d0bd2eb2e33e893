#include "core/bus/bus.h"

#include <algorithm>
#include <tuple>

#include "base/rendezvous.h"
#include "core/engines/life_cycle_status.h"

namespace hs {
namespace {

// Nothing: the box is away. A box that has not reported on this member yet is about to start its server.
std::optional<EngineState> StateOfServer(const EngineFacts& facts, const EngineMember& member) {
  const EngineBox* box = BoxOf(facts, member.box);
  if (box == nullptr || !box->present) return std::nullopt;
  return !box->status || box->status->state == EngineState::kIdle ? EngineState::kStarting
                                                                  : box->status->state;
}

}  // namespace

bool HasListeners(const BusSettings& settings) {
  return std::ranges::any_of(settings.stacks, [](const BusStack& stack) {
    return std::ranges::any_of(stack.users, &BusUser::events);
  });
}

std::map<std::string, std::string> BusAccounts(const std::vector<BusStack>& stacks) {
  std::map<std::string, std::vector<const BusStack*>> on_network;
  std::vector<const BusStack*> by_age;
  for (const BusStack& stack : stacks) {
    by_age.push_back(&stack);
    for (const std::string& network : stack.networks) on_network[network].push_back(&stack);
  }
  std::ranges::sort(by_age, {}, [](const BusStack* stack) { return std::tie(stack->secret, stack->name); });
  std::map<std::string, std::string> accounts;
  for (const BusStack* oldest : by_age) {
    for (std::vector<const BusStack*> open{oldest}; !open.empty();) {
      const BusStack* stack = open.back();
      open.pop_back();
      if (!accounts.try_emplace(stack->name, oldest->name).second) continue;
      for (const std::string& network : stack->networks) {
        open.insert(open.end(), on_network[network].begin(), on_network[network].end());
        on_network[network].clear();
      }
    }
  }
  return accounts;
}

std::vector<NodeId> BusServersFor(const EngineFacts& facts) {
  const MemberList* live = LiveMemberList(facts.member_lists);
  if (live == nullptr) return {};
  std::vector<EngineMember> members = live->members;
  std::ranges::sort(members, {}, [&](const EngineMember& member) {
    return std::tuple(StateOfServer(facts, member) != EngineState::kServing, member.box != facts.self,
                      RendezvousDraw(facts.self.Prefix64(), member.box));
  });
  std::vector<NodeId> boxes;
  for (const EngineMember& member : members) boxes.push_back(member.box);
  return boxes;
}

NodeId BusReporter(const EngineFacts& facts) {
  const MemberList* live = LiveMemberList(facts.member_lists);
  if (live == nullptr) return {};
  for (const EngineMember& member : live->members) {
    // A server in another region counts as serving. Otherwise each region with a server would have a reporter.
    if (StateOfServer(facts, member) == EngineState::kServing || IsInAnotherRegion(facts, member.box))
      return member.box;
  }
  return {};
}

EngineState BusRouteJudge::Step(Time now, const EngineFacts& facts, std::size_t routes) {
  const MemberList& member_list = *LiveMemberList(facts.member_lists);
  const std::uint32_t own = MemberOn(member_list, facts.self)->number;
  std::size_t serving = 0, starting = 0;
  bool yields = false;
  for (const EngineMember& member : member_list.members) {
    if (member.number == own) continue;
    const auto state = StateOfServer(facts, member);
    serving += state == EngineState::kServing;
    starting += state == EngineState::kStarting;
    yields = yields || (state == EngineState::kServing && (member.number < own || !served_));
  }
  apart_since_ = routes < serving + (served_ ? 0 : starting) ? std::min(apart_since_, now) : kNever;
  if (apart_since_ != kNever) {
    if (now - apart_since_ < kBusRouteWait) return served_ ? EngineState::kServing : EngineState::kStarting;
    if (yields && routes < serving) {
      served_ = false;
      return EngineState::kStalled;
    }
  }
  served_ = true;
  return EngineState::kServing;
}

}  // namespace hs
