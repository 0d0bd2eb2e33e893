// All agents are short of CPU together: each runs only for an instant, at random moments.
//
// The checker allows no start, stop or move of a replica meanwhile, nor in the 15 s after it. The runs of a schedule
// start and stop by the clock.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"
#include "sim/world.h"

namespace hs::sim {

class Starvation : public Watcher {
 public:
  Starvation(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  // Deploys a service, starves the agents, and removes the service. No other fault may be under way.
  void Drill();
  const std::vector<std::string>& violations() const { return violations_; }

  void OnOutput(Time now, const Host& host, const Output& output) override;

 private:
  void RunInstant(HostIndex host, Duration longest, Time end);
  Documents DocumentsOnFirst() const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  bool judging_ = false;
  Time changed_at_{};  // the last start, stop, move or recovery
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
