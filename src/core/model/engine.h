// Governed engines: programs of others whose members the cluster seeds, joins, replaces and removes.
//
// Plain values. core/engines/life_cycle.h decides.
#pragma once

#include <cstdint>
#include <string>

namespace hs {

enum class Engine : std::uint8_t { kEtcd = 0, kBus = 1 };

enum class EngineState : std::uint8_t {
  kUnable = 0,    // the box lacks the program, or it does not stay up
  kStarting = 1,  // it seeds, joins or catches up
  kServing = 2,
  kStalled = 3,  // it runs, and reaches too few of the other members to serve
};

// What a box says of its member of an engine.
struct EngineStatus {
  Engine engine = Engine::kEtcd;
  std::uint64_t generation = 0;  // differs for each set of members that was seeded anew
  EngineState state = EngineState::kUnable;
  std::string why;  // it does not serve, with the remedy; empty: it serves
  friend bool operator==(const EngineStatus&, const EngineStatus&) = default;
};

}  // namespace hs
