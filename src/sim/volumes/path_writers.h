// One service that writes a path of its box and is deployed again and again, also under other names, and its checker.
//
//  1. No replica starts on a box while another one that writes the path lives there.
//  2. After the faults, new versions and new names start only on a box where the path was written before.
//  3. After the faults, the last version does start there, if that is one box and it has kept its disk.
//
// During the faults both sides of a cut may begin the path, as they may begin a volume.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"

namespace hs::sim {

inline constexpr const char* kPathWritersStack = "rows";

class PathWriters : public Watcher {
 public:
  // Watches the world from now on. `counts`: what was exercised, by name.
  PathWriters(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  void Schedule(Time end);
  // Deploys a few more versions through `host`. Then removes the stack, so that the cluster comes to rest.
  void Settle(HostIndex host);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  Documents DocumentsOn(HostIndex host) const;
  void Deploy(HostIndex host);
  bool HasLostDisk(NodeId box) const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  std::uint64_t version_ = 0;
  std::uint64_t last_started_ = 0;  // the highest version
  bool calm_ = false;
  std::set<NodeId> written_on_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
