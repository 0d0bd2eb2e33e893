// The region leader's part in following traffic: it takes the means of the load, asks placement/pull_rule.h, and writes the notes.
#pragma once

#include <vector>

#include "core/intent/desired.h"
#include "core/placement/pull_rule.h"
#include "core/worker/sight.h"

namespace hs {

class PullWriter {
 public:
  struct Outcome {
    Writes writes;
    std::vector<Decision> events;
  };
  // `load`: of all regions.
  Outcome Step(const Sight& sight, const LoadReport& load);

 private:
  LoadMinute minute_;
  PullRule rule_;
};

}  // namespace hs
