// What happened in each second of a run. The fields are the keys of the printed rows.
#pragma once

#include <cstddef>
#include <deque>

namespace storm {

// An attempt is one try at a whole visit, one long poll, or the opening of one web socket.
struct Second {
  // By the time of the visitor's arrival:
  int arrived = 0;
  int first_try = 0;      // served without a reload
  double slowest_ms = 0;  // of those visits
  double late_ms = 0;     // the most that the generator delayed an arrival

  // By the time at which an attempt ended:
  int served = 0;
  int refused = 0;  // status 429 or 503
  int broken = 0;   // the connection was refused, reset or closed
  int wrong = 0;    // another status, or a wrong body
  int gave_up = 0;

  int pages = 0;        // right pages, even if an asset failed afterwards
  int connections = 0;  // opened
  double cpu = 0;       // of the generator, in cores
};

class Tally {
 public:
  Second& At(double time) {
    const auto index = static_cast<std::size_t>(time);
    if (index >= seconds_.size()) seconds_.resize(index + 1);
    return seconds_[index];
  }

  const std::deque<Second>& Seconds() const { return seconds_; }

 private:
  std::deque<Second> seconds_;
};

// The counter for the way in which an attempt ended.
using Outcome = int Second::*;

}  // namespace storm
