// A floating address (address_boxes.h) under faults, and its checker. With a provider's command or without.
//
//  1. The address is not taken from a box whose door answers, that stays, and that the taker reaches.
//  2. In a cut, the greater part gets the address, and the command does not run in the other part once that has noticed.
//  3. After the faults exactly one box has it, its door answers, and the provider was last told of that box.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/address/address_boxes.h"
#include "sim/checkers.h"

namespace hs::sim {

class Addresses {
 public:
  // Adds the address. `counts`: what was exercised, by name.
  Addresses(World& world, Ledger& ledger, Prng prng, bool has_command,
            std::map<std::string, std::uint64_t>& counts);

  // In a world without other faults: restarts the holder's agent, reboots another box, and cuts the holder off.
  void Drill();
  // Doors fail until `end`, mostly the holder's.
  void Schedule(Time end);
  // Runs the world until rule 3 holds, and checks that it goes on holding.
  void Settle();

  const std::vector<std::string>& violations() const { return violations_; }

 private:
  void Look();
  void CheckTake(HostIndex taker, const std::string& cause);
  void CutHolderOff(HostIndex holder);
  std::vector<HostIndex> Holders() const;
  bool IsSettled() const;
  bool AwaitSettled(const std::string& when);
  void Violate(const std::string& what);

  World& world_;
  Prng prng_;
  const bool has_command_;
  std::map<std::string, std::uint64_t>& counts_;
  AddressBoxes boxes_;
  std::vector<Time> unfit_at_;    // by box: when it last lacked the address, a door or the wish to stay
  std::vector<Time> thought_at_;  // by box: when its agent last ran
  std::vector<Time> cut_at_;      // by pair of boxes: when a wire between them was last cut
  std::set<HostIndex> lesser_;    // of the cut that Drill makes
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
