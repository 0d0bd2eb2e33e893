// Lines by which a door answers with a service's own page: for its errors, and during maintenance. Pure.
//
// HAProxy chooses the page of an error by the backend, so a service has one page. Its requests always pass b_SERVICE, where a
// refusal of any box is a response that a rule can replace.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

bool HasPages(const DoorService& service);

// The last response rules of b_SERVICE.
std::string RenderErrorPages(const DoorService& service);

// Of a public frontend, before requests are counted, so that these answers are no failures. `condition` must hold too.
std::string RenderMaintenance(const DoorTable& table, const DoorConfig& config, std::string_view condition);

// The first request rules of the door: the answer to a load balancer's health check.
std::string RenderDoorHealth(const DoorTable& table, const DoorConfig& config);

}  // namespace hs
