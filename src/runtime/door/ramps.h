// Keeps the limits of a door's servers for other boxes, as core/door/connection_ramp.h decides them. Pure text.
//
// Only services with many requests, or many open ones, are watched. The others keep kRampAtRest. The caller sends the questions and the orders to HAProxy's master.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/door/connection_ramp.h"

namespace hs {

// Words of such a server. With a queue of its own, a full server is still chosen by least connections. Otherwise a dead
// box, which refuses at once and so is never full, would get every request and every retry.
std::string RampWords();
// A line of its backend. Requests wait there only for handshakes.
inline constexpr std::string_view kRampQueueTimeout = "  timeout queue 10s\n";

class DoorRamps {
 public:
  static std::string RatesQuestion();
  // Reads the answer to RatesQuestion(), and returns the questions about servers.
  std::vector<std::string> ServerQuestions(Time now, std::string_view rates);
  // Reads the answer to one of those questions, and returns the orders.
  std::vector<std::string> Orders(Time now, std::string_view servers);
  // A reload has replaced that worker. Returns the orders that lift its limits.
  std::vector<std::string> Retire(int worker);

  // Some limits differ from kRampAtRest, or an earlier agent may have left such ones.
  bool HasLimits() const { return !ramps_.empty() || !knows_all_; }
  bool IsBusy() const { return is_busy_; }  // A service was busy, or requests waited, at the last look.

 private:
  struct Watch {
    Time until{}, busy_until{};
  };

  std::map<std::string, Watch, std::less<>> watched_;  // by backend
  std::map<std::string, ConnectionRamp> ramps_;        // by BACKEND/SERVER
  bool knows_all_ = false;
  bool is_busy_ = false;
};

}  // namespace hs
