// The part of HAProxy's configuration that decides who may ask a door for SERVICE.internal.
//
//   a process of this box         every service
//   a process of another box      every service, by plain HTTP at the door's advertised address, while that box has work
//   a container of this box       those that it reaches by name (core/door/door_reach.h)
//   all others                    none; a container of another box is told by its port (core/network/container_ports.h)
//
// Callers and their services are in maps, which change without a reload.
#pragma once

#include <map>
#include <string>

#include "runtime/door/config.h"

namespace hs {

// By path.
std::map<std::string, Routes> CallerMapsOf(const DoorTable& table, const DoorConfig& config);

// Lines of a door, after txn.way is set by the host. They extend the condition `this_box`, and define `internal`.
// `secure`: it speaks HTTPS.
std::string RenderInternalNames(const DoorTable& table, const DoorConfig& config, bool secure);

// Lines of a door, after txn.way is final: routes are no way out of an `internal` network.
std::string RenderConfinement(const DoorTable& table, const DoorConfig& config);

}  // namespace hs
