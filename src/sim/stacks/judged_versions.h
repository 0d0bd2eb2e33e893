// Good and bad versions of one service under requests, in an ordinary seed, and their checker.
//  1. No good version is found worse than the one before it, whatever faults there are.
//  2. Without faults a version that fails all requests gives way to the old one, after fewer than 50 failed requests.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/stacks/versioned_service.h"

namespace hs::sim {

class JudgedVersions {
 public:
  // `counts`: what was exercised, by name.
  JudgedVersions(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  // Runs the world: deploys a good version, then a bad one. `strict`: one controller sees all replicas, so rule 2 holds.
  void Drill(bool strict);
  void Schedule(Time end);
  // Removes the stack through `host`.
  void Settle(HostIndex host);
  std::vector<std::string> violations() const;

 private:
  void ScheduleDeploy(Time end);

  World& world_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  VersionedService service_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
