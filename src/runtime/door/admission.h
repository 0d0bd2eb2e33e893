// Lines of a backend of replicas that decide whether a request may wait for a place, and in which order.
//
// - While the agent calls a service plain, a request that finds no queue and states no urgency passes one rule.
// - Every other request gets a kind (core/control/request_kinds.h), and is counted in the table kOpenTable until it ends.
// - The queue serves by class: urgent requests; visits that have begun; assets and quick kinds; all others; less urgent ones.
//   A client that floods has the same classes behind all of these (ranks.h).
// - A request that finds no room in the queue is refused at once, before any replica hears of it: a less urgent one when the
//   queue is half full, one of the first three classes only at 8 or 16 times the room (core/control/queue_room.h).
// - While the room is short, the newest request of a class is served first, since its client still waits.
// - Requests that came before the room became short take none of it. They wait behind all new ones until the deadline, also when their clients
//   have left. If they counted, no new request would get in, and replicas would work only on old ones.
//
// With an empty `service` the lines are for a defaults section that many backends share. That has no variable for each
// service, so there all waiting requests take room.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "runtime/door/config.h"

namespace hs {

struct KindOrder;

// Its keys are BACKEND/KIND.
inline constexpr std::string_view kOpenTable = "open";
std::string RenderOpenTable();

// A map that only the agent fills, at run time: BACKEND/KIND -> KindValue(). The key BACKEND makes a service plain.
std::string KindsPath(const DoorConfig& config);
std::int64_t KindValue(const KindOrder& order);

// The last request rules of in_SERVICE: later ones are skipped. They define the ACL `crowded`, which holds while requests
// wait, and the variable txn.kind.
std::string RenderAdmission(const std::string& service, const DoorConfig& config);

// A request that reaches the queue's deadline in an overload is refused with 503, which no door tries again. Its client has
// probably left, and elsewhere it would count as the newest.
std::string RenderDeadline(const std::string& service, const DoorConfig& config);

// Response rules of the same backend, for each final answer while requests wait.
std::string RenderDeparture(const std::string& service);

}  // namespace hs
