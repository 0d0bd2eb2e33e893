// Which troubles people are told of: each once, with its end.
//
// Like a night porter who knows the house. A noise that stops by itself wakes nobody; a pipe that still leaks after a
// minute does, once, and in the morning he says since when it is dry again.
//
// Invariants:
//  1. Nothing is told that did not last for its patience, as this node saw it. What comes again within kAllClear goes on:
//     a service that ends seconds after each start is never away for long.
//  2. Step gives the same message again until `told` says that somebody has it, and never afterwards.
//  3. An end is told only of what was told, and after kAllClear without it.
//
// What was told is kept by whoever sends, where the next controller finds it. The tracker itself remembers only since when it
// has seen or missed what it sees. What a new controller finds at its first look has lasted since it began, as the trouble
// itself says, or for as long as this node is awake: after a power cut all has been down for hours, and heals in seconds.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/time.h"

namespace hs {

inline constexpr Duration kAllClear = 60s;

// A trouble that there is now, and that only a person can end.
struct Alert {
  std::string key;     // the same as long as it is the same trouble: service/web
  std::string title;   // web: 0 of 3 replicas are healthy
  std::string cause;   // one sentence
  std::string advice;  // what a person can do; may be empty
  WallMs since_ms = 0;
  Duration patience = 60s;  // how long it may take to end by itself
};

struct ToldAlert {
  std::string key;
  std::string title;
  WallMs since_ms = 0;
  friend bool operator==(const ToldAlert&, const ToldAlert&) = default;
};

struct AlertMessage {
  enum class Kind : std::uint8_t { kBegun, kEnded, kTest };
  Kind kind = Kind::kBegun;
  ToldAlert alert;
  std::string cause;   // kBegun
  std::string advice;  // kBegun
  WallMs at_ms = 0;    // kEnded: when it was last seen, as far as this tracker knows
};

class AlertTracker {
 public:
  // `awake_since`: this node has watched the cluster from then on.
  explicit AlertTracker(Time awake_since) : awake_since_(awake_since) {}

  // Messages that somebody should get now. `alerts`: keys differ.
  std::vector<AlertMessage> Step(Time now, WallMs wall_ms, const std::vector<Alert>& alerts,
                                 const std::vector<ToldAlert>& told);

 private:
  struct Seen {
    Time at;            // when it was last looked at; not there: since when
    Duration lasted{};  // without the breaks
    bool there = true;
  };
  Time awake_since_;
  bool opened_ = false;               // there was a look
  std::map<std::string, Seen> seen_;  // by key
  std::map<std::string, std::pair<Time, WallMs>>
      missed_;  // of those that were told: since when they are not there
};

}  // namespace hs
