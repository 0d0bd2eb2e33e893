// Lines of a backend of replicas that decide whether a request may wait for a place, and in which order.
//
// - A request that finds no queue and states no urgency passes one rule.
// - A request that finds no room in the queue is refused at once, before any replica hears of it: a less urgent one when the
//   queue is half full, a more urgent one only at eight times the room (core/control/queue_room.h).
// - Among requests of the same urgency the newest is served first, since its client still waits.
// - Requests that came before the room became short take none of it. Behind an upper floor they wait until the deadline, also
//   when their clients have left. If they counted, no new request would get in, and replicas would work only on old ones.
//
// With an empty `service` the lines are for a defaults section that many backends share. That has no variable for each
// service, so there all waiting requests take room.
//
// Pure.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

// The last request rules of in_SERVICE: later ones are skipped. They define the ACL `crowded`: requests wait.
std::string RenderAdmission(const std::string& service, const DoorConfig& config);

// A request that reaches the queue's deadline in an overload is refused with 503, which no door tries again. Its client has
// probably left, and elsewhere it would count as the newest.
std::string RenderDeadline(const std::string& service, const DoorConfig& config);

// Response rules of the same backend, for each final answer while requests wait.
std::string RenderDeparture(const std::string& service);

}  // namespace hs
