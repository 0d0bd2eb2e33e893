// Releases of one stack where one box has a disk for three of them, and a disk that fills. With their checker.
//
// Knows only what is on the disks, what runs, and which documents there are. Violations are sentences; empty is good.
//  1. Without faults every release comes to run on the small box too, and the revision before it stays, with its bundle.
//  2. No box drops the bundle or layer of a process that runs there.
//  3. A bundle that cannot fit deletes no revision. Every revision that is deleted has a note.
//  4. Noise, a sawtooth and one upload raise no warning. A steady fill is named a day before the disk is full.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"

namespace hs::sim {

class SmallDisks : public Watcher {
 public:
  // Watches the world from now on. `counts`: what was exercised, by name.
  SmallDisks(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  // Runs the world without faults.
  void Drill();
  void Schedule(Time end);
  // Removes the stack through `host`.
  void Settle(HostIndex host);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  Digest Release(HostIndex through);
  bool RunsOnSmallBox(const Digest& bundle) const;
  std::uint64_t FreeBytes() const;
  // False: the node is asked to make room.
  bool Fits(RoomPurpose purpose, const Digest& digest, std::uint64_t bytes);
  void CheckRevisions(std::uint64_t newest);
  void CheckForecast();

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  const HostIndex small_;
  std::uint64_t releases_ = 0;
  std::set<Digest> unpacked_;  // on the small box
  std::map<std::uint64_t, RoomNeeded> asked_;
  std::uint64_t next_id_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
