#include "api/why/why.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/address/addresses.h"
#include "api/mirror/mirror_views.h"
#include "api/pool/pool_views.h"
#include "api/stacks/numbered_sets.h"
#include "api/why/why_parts.h"

namespace hs {

std::string AgoText(const NodeView& view, Time since) {
  const auto seconds = since < view.now ? ToMs(view.now - since) / 1000 : 0;
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 7200) return fmt::format("{} min", seconds / 60);
  return fmt::format("{} h", seconds / 3600);
}

std::string CountText(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

const Event* NewestEvent(const NodeView& view, const std::vector<std::string>& subjects,
                         std::string_view kind_prefix) {
  for (const auto* event : EventsAbout(view, subjects, 200)) {
    if (event->kind.starts_with(kind_prefix)) return event;
  }
  return nullptr;
}

std::string Because(const Event* event) { return event == nullptr ? "" : ": " + event->cause; }

void AddEvents(const NodeView& view, const std::vector<std::string>& subjects, Why& why) {
  for (const auto* event : EventsAbout(view, subjects, kEventsShown)) why.events.push_back(*event);
}

namespace {

// The first number that lacks its replica speaks for all.
Why WhyNumbers(const NodeView& view, const std::string& set) {
  Why why{.subject = set, .cause = {}, .advice = {}, .events = {}};
  why.well = true;
  for (const DesiredService* number : NumbersIn(view, set)) {
    Why own = WhyService(view, *number);
    why.well = why.well && own.well;
    if (CountService(view, *number).healthy < number->replicas) return own;
    why.cause += (why.cause.empty() ? "" : "; ") + own.cause;
  }
  AddEvents(view, NameAndNumbers(view, set), why);
  return why;
}

Why WhyCluster(const NodeView& view) {
  Why why{.subject = "cluster", .cause = {}, .advice = {}, .events = {}};
  const auto& steady = view.steady;
  if (!steady.steady) {
    why.cause = fmt::format("the cluster has not been steady for {}: {}", AgoText(view, steady.since),
                            steady.pending.empty() ? "no reason is known" : steady.pending.front().message);
    for (std::size_t i = 1; i < steady.pending.size(); ++i)
      why.advice.push_back("also pending: " + steady.pending[i].message);
  } else if (!steady.shortages.empty()) {
    const auto& first = steady.shortages.front();
    const std::string what =
        first.of == ShortOf::kVersion
            ? first.service + " does not run the requested version: "
            : fmt::format("{} replica(s) of {} cannot be placed: ", first.missing, first.service);
    why.cause = fmt::format("the cluster has been steady for {}, but {}{}", AgoText(view, steady.since), what,
                            first.reason);
    why.advice = {fmt::format("homeostat why {}  says what can be done", first.service)};
  } else {
    why.cause = fmt::format("the cluster has been steady for {}: everything is in the desired state",
                            AgoText(view, steady.since));
    why.well = true;
  }
  for (auto it = view.events.rbegin(); it != view.events.rend() && why.events.size() < kEventsShown; ++it) {
    if (const auto* event = *it == nullptr ? nullptr : std::get_if<Event>(it->get()))
      why.events.push_back(*event);
  }
  return why;
}

}  // namespace

Result<Why> Explain(const NodeView& view, std::string_view subject) {
  if (const auto* service = FindService(view, subject)) return WhyService(view, *service);
  if (!NumbersIn(view, subject).empty()) return WhyNumbers(view, std::string(subject));
  if (FindReplica(view, subject)) return *WhyReplica(view, subject);
  if (auto address = WhyAddress(view, subject)) return *std::move(address);
  if (auto machine = WhyMachine(view, subject)) return *std::move(machine);
  const auto node = FindNode(view, subject);
  if (node) return WhyNode(view, **node);
  if (FindStack(view, subject) != nullptr) return WhyStack(view, std::string(subject));
  if (subject.empty() || subject == "cluster") return WhyCluster(view);
  if (!subject.empty() && !ReplicasOf(view, std::string(subject)).empty())
    return WhyUnasked(view, std::string(subject));
  if (const auto role = RoleNamed(subject)) return WhyRole(view, *role);
  if (auto volume = WhyVolume(view, subject)) return *std::move(volume);
  if (auto pool = WhyPool(view, subject)) return *std::move(pool);
  if (auto gone = WhyReplica(view, subject)) return *std::move(gone);
  return BadInput(fmt::format(
      "'{}' was not found: give the name of a service, replica, node, stack, volume or role, or 'cluster'",
      subject));
}

Result<Why> ExplainWith(const NodeView& view, const std::vector<OpenCondition>& conditions,
                        std::string_view subject) {
  Result<Why> why = Explain(view, subject);
  const std::string name = why ? why->subject : std::string(subject);
  const auto open = std::ranges::find_if(conditions, [&](const OpenCondition& condition) {
    // A service is not unwell because its box or its volume has a condition. A door that sheds refuses its clients.
    const bool is_own = condition.subject == name || condition.type == ConditionType::kDoorSheds ||
                        FindService(view, name) == nullptr;
    return (name == "cluster" || (is_own && condition.Concerns(name))) &&
           (!why || condition.severity > Severity::kInfo);
  });
  if (open == conditions.end() || (why && !why->well)) return why;
  if (!why) {
    why = Why{.subject = name, .cause = {}, .advice = {}, .events = {}};
    AddEvents(view, {name}, *why);
  }
  why->well = false;
  why->cause = open->message + (open->cause.empty() ? "" : ": " + open->cause);
  if (name == "cluster")
    why->cause.insert(
        0, fmt::format("the cluster has been steady for {}, but ", AgoText(view, view.steady.since)));
  if (!open->advice.empty()) why->advice.insert(why->advice.begin(), open->advice);
  return why;
}

}  // namespace hs
