// One service without a port on boxes that name a shim port, and its checker: no replica that has run without a break is
// taken for lost by that port. On a third of the boxes a firewall refuses the port all the time.
// A container beside it has no health check and opens its port late. It must not count as running before that.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"

namespace hs::sim {

// The only shim port that firewalls of the world let through.
inline constexpr std::uint16_t kOpenShimPort = 9999;

class PortlessWorkers : public Watcher {
 public:
  // Watches the world from now on. `counts`: what was exercised, by name.
  PortlessWorkers(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  // Runs the world: deploys the service, restarts the agents of two boxes, and kills a box.
  void Drill();
  // Removes the stack through `host`.
  void Settle(HostIndex host);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct LatePort {
    Time opens_at{};
    std::uint32_t life = 0;  // of the agent that started it
  };

  Documents DocumentsOn(HostIndex host) const;
  void WatchLatePort(Time now, const Host& host, const Output& output);

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  std::map<std::pair<HostIndex, ReplicaId>, int> starts_;
  std::map<std::pair<HostIndex, ReplicaId>, LatePort> late_ports_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
