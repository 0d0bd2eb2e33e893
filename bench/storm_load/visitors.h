// Visitors who arrive on a schedule, load a page and its assets, give up, and reload.
#pragma once

#include <cstddef>
#include <deque>
#include <random>
#include <unordered_map>

#include "connection.h"

namespace storm {

class Visitors {
 public:
  explicit Visitors(Run& run);

  bool AllLeft() const { return present_.empty(); }

  // The share of arrivals that the generator delayed by more than kLate.
  double LateShare() const;
  static constexpr double kLate = 0.1;  // seconds

 private:
  struct Visitor {
    std::size_t number = 0;
    double arrived_at = 0;
    int failures = 0;
    std::size_t assets_asked = 0;
    std::size_t assets_loaded = 0;
    std::deque<Connection> connections;
  };

  void ScheduleArrival(double after);
  void Arrive(double due);
  void LoadPage(Visitor& visitor);
  void LoadAssets(Visitor& visitor);
  void EndAttempt(Visitor& visitor, Outcome outcome);

  Run& run_;
  std::mt19937_64 random_;
  std::size_t arrivals_ = 0;
  std::size_t late_arrivals_ = 0;
  std::unordered_map<std::size_t, Visitor> present_;  // by number
};

}  // namespace storm
