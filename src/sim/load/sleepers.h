// A service that sleeps, the one that it depends on, and visitors at random doors, also during faults.
//
// Before the faults and after them it checks the processes: both end when idle, nothing starts unasked, a visitor is served
// also in the instant of falling asleep, a new version runs once, and a stopped service does not wake.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/checkers.h"

namespace hs::sim {

class Sleepers : public Watcher {
 public:
  // Watches the world from now on. `counts`: what was exercised, by name.
  Sleepers(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  void Drill();  // runs the world
  void Schedule(Time end);
  // Runs the world, and removes the stack through `host`.
  void Settle(HostIndex host, Duration limit);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  void Deploy(const std::string& version);
  void Measure();
  bool DoorServes(HostIndex host) const;
  bool AllSleep() const;
  void Expect(Duration limit, const std::string& what, const std::function<bool()>& holds);
  void Visit(Duration limit);

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  const Duration idle_;
  std::vector<std::shared_ptr<const DoorTable>> doors_;  // by host
  std::vector<Time> visited_until_;                      // by host
  int starts_ = 0;
  bool removed_ = false;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
