// Why is this node as it is?
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/nodes/still_there.h"
#include "api/why/why_parts.h"
#include "core/model/shutdown_label.h"
#include "core/model/stall_label.h"

namespace hs {
namespace {

std::vector<std::string> NamesOf(const Member& member) {
  return {member.meta->name, member.id.Hex(), member.id.Short()};
}

// Of the highest role that this node has and others have not: why it and not another. Of one without such a
// role: what keeps it from having one.
std::string RoleCause(const NodeView& view, const Member& member) {
  for (const Role role : RolesOf(view, member)) {
    if (role == Role::kDoor || role == Role::kWorker) continue;
    const RoleHeld* held = HeldBy(view, member.id, role);
    if (held == nullptr) return {};  // its report is still on its way
    return fmt::format("; {} since {}: {}", ToString(role), WhenText(held->since_ms), held->cause);
  }
  if (member.meta->roles.disk != DiskFault::kNone)
    return "; it gets no cluster role and no new replicas while another node can take them";
  if (member.meta->roles.strained)
    return "; it is overloaded and gets no cluster role (such as controller) that another node can take";
  std::vector<const char*> barred;
  for (const RoleRow& row : RoleTable()) {
    if (IsBarred(member.meta->labels, row.role)) barred.push_back(ToString(row.role));
  }
  return barred.empty()
             ? ""
             : fmt::format("; its labels exclude it from these roles: {}", fmt::join(barred, ", "));
}

// Boxes that reach it only over others; empty: all reach it directly.
std::string DetourCause(const NodeView& view, const Member& member) {
  std::vector<const LinkView*> cut;
  for (const LinkView& link : view.links) {
    if (link.to == member.id && !link.relays.empty()) cut.push_back(&link);
  }
  if (cut.empty()) return {};
  const std::string relay = NodeName(view, cut.front()->relays.front());
  if (cut.size() == 1) {
    return fmt::format("; {} does not reach it directly, so their traffic is relayed through {}",
                       NodeName(view, cut.front()->from), relay);
  }
  return fmt::format(
      "; {} boxes do not reach it directly: for example, traffic from {} is relayed through {}", cut.size(),
      NodeName(view, cut.front()->from), relay);
}

std::string NamesText(const std::vector<const Member*>& members) {
  constexpr std::size_t kNamesMax = 10;
  std::string names;
  for (std::size_t i = 0; i < members.size() && i < kNamesMax; ++i)
    names += (i == 0 ? "" : ", ") + members[i]->meta->name;
  return members.size() > kNamesMax ? names + fmt::format(" and {} more", members.size() - kNamesMax) : names;
}

std::string AliveCause(const NodeView& view, const Member& member) {
  if (IsDrained(view, member.id))
    return member.meta->name + " is drained at an operator's request and " + OffText(StillOn(view, member));
  if (view.now < member.quarantined_until) {
    return fmt::format(
        "{} is alive but in quarantine for another {} s because it disconnected too often; until then new "
        "replicas are normally placed on other boxes",
        member.meta->name, ToMs(member.quarantined_until - view.now) / 1000 + 1);
  }
  const auto it = view.reports.find(member.id);
  const auto* report = it == view.reports.end() ? nullptr : std::get_if<NodeReport>(it->second.get());
  const bool troubled = report != nullptr && !report->door_error.empty();
  std::string cause =
      troubled
          ? fmt::format("{} is alive, but its door does not work: {}", member.meta->name, report->door_error)
          : fmt::format("{} has been alive for {}", member.meta->name, AgoText(view, member.alive_since));
  for (std::size_t i = 0; report != nullptr && i < report->troubles.size(); ++i) {
    const auto& [message, reason] = report->troubles[i];
    if (i == 0 || reason.code == ReasonCode::kDiskFault || reason.code == ReasonCode::kDiskLow ||
        reason.code == ReasonCode::kDiskFills || reason.code == ReasonCode::kMemoryShort ||
        reason.code == ReasonCode::kDoorSheds)
      cause += "; " + message;
  }
  if (report != nullptr && report->use.is_memory_tight) cause += "; its memory is nearly full";
  return cause + DetourCause(view, member) + RoleCause(view, member);
}

}  // namespace

std::optional<Role> RoleNamed(std::string_view word) {
  for (const RoleRow& row : RoleTable()) {
    if (word == ToString(row.role)) return row.role;
  }
  return std::nullopt;
}

Why WhyRole(const NodeView& view, Role role) {
  Why why{.subject = ToString(role), .cause = {}, .advice = {}, .events = {}};
  std::vector<const Member*> holders;
  for (const Member& member : view.members) {
    if (IsPresent(member.state) && std::ranges::count(RolesOf(view, member), role) > 0)
      holders.push_back(&member);
  }
  const auto reason = [&](const Member& member) {
    const RoleHeld* held = HeldBy(view, member.id, role);
    return held == nullptr ? "" : fmt::format(" since {}: {}", WhenText(held->since_ms), held->cause);
  };
  if (holders.empty()) {
    why.cause = fmt::format("no box has the role {} now", why.subject);
    why.advice = {"homeostat nodes  lists the nodes; another node takes the role over within seconds"};
  } else if (holders.size() == 1) {
    why.cause = fmt::format("{} has the role {}{}", holders.front()->meta->name, why.subject,
                            reason(*holders.front()));
  } else {
    why.cause = fmt::format("{} boxes have the role {}: {}", holders.size(), why.subject, NamesText(holders));
    for (const Member* member : holders) {
      if (const std::string words = reason(*member); !words.empty() && why.advice.size() < kEventsShown)
        why.advice.push_back(member->meta->name + words);
    }
  }
  const std::string kind = fmt::format("role.{}", why.subject);
  for (auto it = view.events.rbegin(); it != view.events.rend() && why.events.size() < kEventsShown; ++it) {
    const auto* event = *it == nullptr ? nullptr : std::get_if<Event>(it->get());
    if (event != nullptr && (event->kind == kind || event->kind == kind + "-ended"))
      why.events.push_back(*event);
  }
  return why;
}

Why WhyNode(const NodeView& view, const Member& member) {
  Why why{.subject = member.meta->name, .cause = {}, .advice = {}, .events = {}};
  const auto& name = member.meta->name;
  const auto* event = NewestEvent(view, NamesOf(member), "member.");
  const std::string since = AgoText(view, member.state_since);
  switch (member.state) {
    case MemberState::kAlive:
      why.cause = AliveCause(view, member);
      if (IsDrained(view, member.id))
        why.advice = {"homeostat drain --undo " + name + "  lets the box run replicas again"};
      if (member.meta->roles.disk == DiskFault::kFull)
        why.advice.push_back(
            "free space on the disk of its data directory: the node detects free space within seconds");
      if (member.meta->roles.disk == DiskFault::kReadOnly || member.meta->roles.disk == DiskFault::kFailing)
        why.advice.push_back(
            "check that disk (dmesg, mount) and replace it if necessary: the other boxes have the cluster's "
            "configuration too");
      break;
    case MemberState::kSuspect:
      why.cause = fmt::format("{} did not answer and has been suspect for {}{}", name, since, Because(event));
      why.advice = {"wait: within seconds the node either answers or is declared unreachable"};
      break;
    case MemberState::kAgentDown:
      why.cause =
          fmt::format("the agent on {} has been down for {}; the box's replicas may still be running{}", name,
                      since, Because(event));
      why.advice = {"start it again on that box: homeostat up", "look at its log on that box"};
      break;
    case MemberState::kUnreachable:
      why.cause = fmt::format("{} has not answered for {}: the box is dead or cut off{}", name, since,
                              Because(event));
      why.advice = {"check the box's power and network",
                    "its replicas have been rescheduled on other boxes, as far as capacity allows"};
      break;
    case MemberState::kDead:
      why.cause = fmt::format("{} has been dead for {}{}", name, since, Because(event));
      why.advice = {"repair or replace the box; it rejoins by itself when it returns"};
      break;
    case MemberState::kLeft:
      why.cause = fmt::format("{} left the cluster {} ago{}", name, since, Because(event));
      why.advice = {"homeostat up on that box brings it back"};
      if (!IsRemoved(view, member.id)) break;
      why.cause =
          fmt::format("{} was removed from the cluster {} ago: its key is no longer trusted", name, since);
      why.advice = {"to use that box again, empty its data directory and join with a token"};
      break;
  }
  if (HasHungDisk(member)) {
    why.cause = fmt::format(
        "the disk of {} hangs: it completes no writes{}. The box's cluster roles, stateless replicas and "
        "copies of mirrored volumes move to other boxes where possible",
        name, IsPresent(member.state) ? "" : ", so the agent on that box hangs too");
    why.advice = {"check that disk and its storage with dmesg on " + name,
                  "the box accepts replicas again automatically when the disk responds"};
  }
  if (HasStalled(member)) {
    why.cause = fmt::format(
        "{} makes no progress: its timers have stopped, so the box is effectively frozen. The other boxes "
        "treat it as unreachable",
        name);
    why.advice = {fmt::format("hard-reset {}, and check its kernel's clock source with dmesg", name),
                  "the box rejoins by itself once it is no longer frozen"};
  }
  if (IsShuttingDown(*member.meta) && !IsPresent(member.state) && member.state != MemberState::kLeft) {
    why.cause = fmt::format("{} has shut down cleanly", name);
    why.advice = {"the box accepts replicas again after it boots"};
  }
  AddEvents(view, NamesOf(member), why);
  return why;
}

}  // namespace hs
