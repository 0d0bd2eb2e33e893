// Protects a published TCP port that answers HTTP. The proxy counts the connections that still wait for their first answer.
// When these are too many, it hands new connections to the door as HTTP, where they meet the limit and the queue of the
// service's routes. docs/decisions/ports-overflow-into-the-door.md has the reasons.
//
// Invariants:
//  1. A port that has never answered with an HTTP/1 status line is left alone, and so is a connection that does not
//     begin with an HTTP/1 method within 1 s.
//  2. A connection that is not handed over passes as plain bytes for as long as it lasts.
//  3. The rules need no agent. They hand connections over until none has overflowed or been refused for 5 to 10 s.
//
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "runtime/door/config.h"

namespace hs {

// The number that the door learns with each connection.
struct PortReport {
  static constexpr std::uint32_t kEighth = 5000;
  std::uint32_t value = 0;  // 0: nothing

  // What the connection's path has taken in calm. For a path without a known time, the usual time of the port's first answers.
  std::uint32_t milliseconds() const { return value % kEighth; }
  bool is_of_path() const { return value % 2 == 0; }
  // As in KindsTick.
  double calm_share() const { return (value - milliseconds()) / (8.0 * kEighth); }
};

// Where the proxy with this folder hands connections over. The door listens there.
std::string OverflowSocketPath(const std::string& proxy_dir);
// The folder of the proxy between services. It must exist before the door starts.
std::string NamesFolderBeside(const DoorConfig& door);

// Sections of the proxy that has the ports.
std::string RenderOverflowSections(const DoorConfig& config);
// Lines of a port's frontend, before its other content rules. They use all three sticky counters.
std::string RenderOverflowChoice(const std::string& service);
// The frontend's first `use_backend`.
std::string RenderOverflowWay();
// Lines of the port's usual backend, behind kConnectionRules.
std::string RenderFirstAnswers();

// The first lines of the door's frontend for these connections. They set txn.way. Empty: no service can overflow.
std::string RenderOverflowEntrance(const DoorTable& table, const DoorConfig& config);

}  // namespace hs
