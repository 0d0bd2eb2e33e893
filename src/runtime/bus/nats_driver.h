// This box's part in the bus as a governed engine: its server if it has a member, the routes, and the fronts.
#pragma once

#include <memory>
#include <mutex>
#include <optional>

#include "runtime/bus/bus_fronts.h"
#include "runtime/bus/nats_server.h"
#include "runtime/engines/engine_driver.h"

namespace hs {

inline constexpr const char* kNatsMissing = "nats-server is not installed: apt-get install nats-server";

// What the agent's loop and the driver's thread share.
struct BusShared {
  BusShared(const std::string& data_dir, NodeId self) : fronts(data_dir, self) {}
  BusFronts fronts;
  std::mutex mutex;
  std::optional<BusSettings> settings;  // nothing: not known yet
};

class NatsDriver : public EngineDriver {
 public:
  // `data_dir` is absolute.
  NatsDriver(std::string data_dir, NodeId self, std::shared_ptr<BusShared> shared);

  Seen Follow(const EngineFacts& facts, const std::optional<EngineChange>& change) override;
  void Leave() override;

 private:
  Result<void> KeepTunnels(const std::vector<NodeId>& peers) const;
  Result<void> KeepRunning(const BusSettings& settings, const std::vector<NodeId>& peers);
  void Keep(const EngineFacts& facts, const std::vector<NodeId>& peers, Seen& seen);
  void Remove();

  const std::string data_dir_;
  const NodeId self_;
  const std::shared_ptr<BusShared> shared_;
  NatsServer server_;
  bool offered_ = false;  // clients are led to it
  BusRouteJudge judge_;
  std::string failure_;  // why it ended last
};

}  // namespace hs
