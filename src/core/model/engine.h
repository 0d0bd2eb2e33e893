// Governed engines: programs of others whose members the cluster seeds, joins, replaces and removes.
//
// Plain values. core/engines/life_cycle.h decides.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/reason.h"

namespace hs {

enum class Engine : std::uint8_t { kEtcd = 0, kBus = 1 };

enum class EngineState : std::uint8_t {
  kUnable = 0,    // the box lacks the program, or it does not stay up
  kStarting = 1,  // it seeds, joins or catches up
  kServing = 2,
  kStalled = 3,  // it runs, and reaches too few of the other members to serve
  kIdle = 4,     // the box could run a member, and has none
  kLost = 5,     // the box has a seat, and the member's data is gone or unusable
};

// What a box says of an engine. Every box does so while the engine is needed or has members.
struct EngineStatus {
  Engine engine = Engine::kEtcd;
  std::uint64_t generation = 0;  // of its member; 0: it has no member, and no data of one
  EngineState state = EngineState::kUnable;
  std::string why;          // it does not serve, with the remedy; empty: it serves
  std::uint32_t seat = 0;   // of its member
  std::uint64_t knows = 0;  // RostersMark of the rosters that it has on its disk and has acted on
  ReasonCode why_code = ReasonCode::kNone;
  friend bool operator==(const EngineStatus&, const EngineStatus&) = default;
};

// One member. A box whose member lost its data gets a seat with a new number.
struct Seat {
  std::uint32_t number = 0;  // from 1; rises within a generation
  NodeId box;
  bool votes = true;  // false: it still catches up
  friend auto operator<=>(const Seat&, const Seat&) = default;
};

enum class RosterPhase : std::uint8_t {
  kSeeding = 0,  // the members start, and nobody may use them yet
  kOpen = 1,
  kEnding = 2,  // the members stop and erase their data; some may not know yet
  kOver = 3,    // it can decide nothing any more
};

// The members of an engine that were seeded together, and their successors. It is kept as a note (core/model/notes.h).
struct Roster {
  Engine engine = Engine::kEtcd;
  std::uint64_t generation = 0;  // greater for each set of members that is seeded anew, without data
  RosterPhase phase = RosterPhase::kSeeding;
  std::vector<Seat> seats;        // sorted
  std::uint32_t number_last = 0;  // of all seats that it has had
  bool rested = false;            // when it opened, no other generation had served for kEngineRest
  friend bool operator==(const Roster&, const Roster&) = default;
};

// What a box may do about a service with `x-singleton: fence` (core/fence/fence.h).
struct FenceHold {
  std::string service;
  bool allows_start = false;
  std::string why;  // it does not
  friend bool operator==(const FenceHold&, const FenceHold&) = default;
};

}  // namespace hs
