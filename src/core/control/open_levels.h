// The counts of open requests over time, as far as needed to tell how many have stayed. Times are in seconds.
#pragma once

#include <vector>

namespace hs {

class OpenLevels {
 public:
  void Record(double now, double open);
  // Returns the least number that was open in the last `seconds`.
  double Standing(double now, double seconds) const;

 private:
  struct Level {
    double since = 0;
    double open = 0;
  };
  std::vector<Level> levels_;  // Both fields rise.
};

}  // namespace hs
