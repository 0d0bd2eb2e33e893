// What the agents of a simulated cluster measure once a second or less often: their box, requests, and calls between services.
//
// Real agents always measure, and their load reports carry news that others wait for. A call goes to the nearest replica
// that answers. Each report's bytes are off by a random share, as those of a real load are.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/prng.h"
#include "sim/world.h"

namespace hs::sim {

struct Flow {
  std::string from;
  std::string to;
  double bytes_s = 0;  // of all replicas of `from` together
  double noise = 0;    // 0.5: each report has from half to one and a half times as much
};

class Measurements {
 public:
  // Reports from now on, until the world ends. Must outlive the world's run.
  Measurements(World& world, Prng prng, Duration interval);

  void SetFlows(std::vector<Flow> flows) { flows_ = std::move(flows); }
  // Goes into the box's next report, which replaces all that it reported before. Reports with requests are a second apart.
  void Add(HostIndex host, ServiceLoad load);
  // What the flows send between zones as the replicas stand now, without noise.
  double BytesBetweenZones() const;

 private:
  void Report();
  // Of one flow: what each box's replicas make of it, by box.
  std::vector<CallLoad> CallsOf(const Flow& flow, double bytes_s) const;

  World& world_;
  Prng prng_;
  Duration interval_;
  std::vector<Flow> flows_;
  std::map<HostIndex, std::map<std::string, ServiceLoad>> services_;
};

// Replicas of the service that answer, by box.
std::vector<std::uint32_t> Answering(const World& world, const std::string& service);
std::string ZoneOf(const Host& host);

}  // namespace hs::sim
