// Services that call each other in a simulated cluster, and the judge of where they run.
//
// `api` calls one of two databases that may not move. `ping` and `pong` call only each other. `torn` calls both databases
// with shares and a rate that are drawn near the thresholds of a pull. All loads are noisy.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/checkers.h"
#include "sim/load/measurements.h"

namespace hs::sim {

class Callers : public Watcher {
 public:
  // `pinned`: db0 runs on n0 and db1 on n1; else they run where they are placed first.
  Callers(World& world, Ledger& ledger, Prng prng, std::uint32_t replicas, bool pinned);

  // Deploys the services, and runs until they have had the time to follow their calls.
  void Begin();
  // From now on `api` calls the other database.
  void Switch();
  // Runs for as long as following may take, and until the cluster is steady. Then `api` must be near its database.
  void AwaitFollowing();
  // Runs for `span` with the same load. Answers how many replicas of these services started, which must be none.
  std::uint64_t HoldStill(Duration span);

  Measurements& measurements() { return measurements_; }
  double BytesBetweenZones() const { return measurements_.BytesBetweenZones(); }
  // Without the noisy neighbours of `api`; before Begin.
  void OnlyApi() { others_.clear(); }
  const std::vector<std::string>& violations() const { return violations_; }

  void OnOutput(Time now, const Host& host, const Output& output) override;

 private:
  void Call();
  void CheckNear();

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::uint32_t replicas_;  // of `api`
  bool pinned_;
  Measurements measurements_;
  std::vector<Flow> others_;
  int database_ = 0;
  bool still_ = false;
  bool excused_ = false;  // a move or a start failed, and moves are held back for ten minutes or more
  std::uint64_t starts_ = 0;
  std::vector<std::string> violations_;
};

// The figures of `homeostat sim --calls`. Both use timers for a quiet network, so that an hour takes a fraction of a second.
struct CallsFigure {
  std::uint64_t moves = 0;
  double zone_bytes_s = 0;
  std::vector<std::string> violations;
};
// Moves in one hour of a constant load, after the services have followed it.
CallsFigure RunConstantCalls(std::uint64_t seed);
// Bytes between zones 5 minutes after `api` went over to a database in another zone: 6 replicas, 6 boxes, 3 zones.
CallsFigure RunSwitchedCalls(std::uint64_t seed, bool with_moves);

}  // namespace hs::sim
