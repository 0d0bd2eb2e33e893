// A service with three numbers that is deployed again and again during the faults.
//
// After the faults it checks that a deploy replaces one number at a time, and that each keeps its address.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/checkers.h"

namespace hs::sim {

class NumberedReplicas : public Watcher {
 public:
  // `counts`: what was exercised, by name.
  NumberedReplicas(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  void Schedule(Time end);
  void Settle(Duration limit);
  const std::vector<std::string>& violations() const { return violations_; }

  void OnOutput(Time now, const Host& host, const Output& output) override;

 private:
  void Deploy(HostIndex host);
  bool RollOut(Duration limit);
  // By number: those that answer, with any version or with the newest.
  std::map<std::string, IpAddress> Answering(bool newest) const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  int version_ = 0;
  std::uint32_t addresses_given_ = 0;
  bool calm_ = false;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
