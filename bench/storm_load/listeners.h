// Clients that each hold a long poll or a web socket. After a failure they connect again 1 s later.
#pragma once

#include <cstddef>
#include <deque>

#include "connection.h"

namespace storm {

class Listeners {
 public:
  explicit Listeners(Run& run);

 private:
  struct Listener {
    Listener(Run& run, std::size_t number) : connection(run, number) {}

    Connection connection;
    int step = 0;  // a timer is void once this has changed
  };

  void Ask(Listener& listener);
  void EndAttempt(Listener& listener, Outcome outcome);
  void After(double seconds, Listener& listener, Loop::Action action);

  Run& run_;
  std::deque<Listener> listeners_;
};

}  // namespace storm
