// When requests that wait for a sleeping service go on, and when they wake it.
//
// Invariants:
//  1. A backend counts as closed from before the proxy loses its last server until after it has a new one.
//  2. Waiting requests go on in the order and at about the pace of their arrival, so a slow start makes no burst of them.
//  3. A request waits at most kWakePatience. Then it goes on, and the proxy refuses it.
//  4. The first request for a backend always waits, so a crowd at one service keeps no other asleep.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"

namespace hs {

// Backends without a server for which requests wait -> the service that they wake. Empty: another box has sent them, since
// it heard of a replica here before this proxy did. They wait briefly, and wake nothing.
using GateTable = std::map<std::string, std::string>;

class WakeQueue {
 public:
  // The proxy is about to get this table.
  void Expect(GateTable table);
  // The proxy has all servers of this table.
  void Reached(Time now, GateTable table);
  bool IsAnyClosed() const { return !closed_.empty(); }

  // False: the request goes on at once. `waiting_max`: of all backends together.
  bool Hold(Time now, const std::string& backend, std::uint64_t request, std::size_t waiting_max);

  struct Outputs {
    std::vector<std::uint64_t> released;
    std::vector<std::string> needed;  // services: at their first request, and twice a second while any waits
  };
  Outputs Step(Time now);
  Time NextDeadline() const { return queues_.empty() ? kNever : due_; }

 private:
  struct Waiter {
    std::uint64_t request = 0;
    Time came;
  };
  struct Queue {
    std::deque<Waiter> waiters;
    Time tell_at{};
    Time next{};  // the first waiter goes on then, if the backend is open
  };

  GateTable expected_;
  GateTable closed_;
  std::map<std::string, Queue> queues_;  // by backend; none is empty
  std::size_t waiting_ = 0;
  Time due_ = kNever;
};

}  // namespace hs
