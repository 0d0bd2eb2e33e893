// The parts of Explain(), one file for each kind of thing. For why*.cc.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/find.h"
#include "api/why/why.h"

namespace hs {

Why WhyNode(const NodeView& view, const Member& member);
// Of one that runs, is planned, or is gone and remembered.
std::optional<Why> WhyReplica(const NodeView& view, std::string_view name);
Why WhyService(const NodeView& view, const DesiredService& service);
// Replicas that run though no stack here asks for them.
Why WhyUnasked(const NodeView& view, const std::string& name);
Why WhyStack(const NodeView& view, const std::string& stack);

// Which members have it, and why they and not others.
Why WhyRole(const NodeView& view, Role role);
std::optional<Role> RoleNamed(std::string_view word);

// Its state in one sentence, and what a person could look at when it is not well.
std::string ReplicaCause(const NodeView& view, const ReplicaRow& row);
void ReplicaAdvice(const NodeView& view, const ReplicaRow& row, Why& why);
// Nobody said that its service listens anywhere, and its port, which refuses, is what the health check asks.
bool MayServeNothing(const NodeView& view, const ReplicaStatus& status);

struct Finding {
  std::string cause;
  std::vector<std::string> advice;
  bool well = false;  // it is as asked
  ReasonCode code = ReasonCode::kNone;
};
// Of a service whose replicas are all healthy: requests that it loses, or replicas that end again and again.
std::optional<Finding> Ailment(const NodeView& view, const DesiredService& service);

inline constexpr std::size_t kEventsShown = 8;
void AddEvents(const NodeView& view, const std::vector<std::string>& subjects, Why& why);
// About any of `subjects`, of a kind that begins so; null: none is remembered.
const Event* NewestEvent(const NodeView& view, const std::vector<std::string>& subjects,
                         std::string_view kind_prefix);
std::string Because(const Event* event);                            // ": CAUSE", or nothing
std::string CountText(std::uint64_t count, std::string_view noun);  // 1 replica, 3 replicas
std::string AgoText(const NodeView& view, Time since);              // 90 s, 15 min, 3 h

}  // namespace hs
