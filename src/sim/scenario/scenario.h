// A scenario: a text that says what happens to a simulated cluster, and the transcript of what it did.
//
// One command a line, # for comments. Times are written 250ms, 5s, 2min, 1h; boxes are n0, n1, ...
//
//   boxes 5
//   start all
//   deploy shop web=3
//   converge 30s
//   kill-box n2
//
// docs/internals/SIMULATION.md lists all commands. A box that was powered on has its agent started too.
// The transcript repeats each command and, below it, what the nodes said about it: events are gathered per
// (kind, subject), with the time of the first, how many nodes said it, and the first one's cause.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace hs::sim {

struct ScenarioResult {
  std::string transcript;
  bool passed = false;  // every `converge` held and no invariant was violated
};

// Errors name the line.
Result<ScenarioResult> RunScenario(std::string_view text);

}  // namespace hs::sim
