// The nats-server of this box, in DATA/bus/: starts it, adopts it, and makes it load its configuration.
//
// A server drops for good what another one tells it about subscriptions in an account that it does not have yet. So a new
// account gets its users only after the other servers have it too. A server that finds it came too late starts again.
//
// The calls block for up to a few seconds, and are for one thread at a time.
#pragma once

#include <string>
#include <vector>

#include "runtime/bus/nats_config.h"
#include "runtime/helper/helper.h"

namespace hs {

class NatsServer {
 public:
  // `folder` is absolute.
  NatsServer(std::string folder, NodeId self)
      : folder_(std::move(folder)),
        self_(self),
        process_({.log = folder_ + "/log", .pid_lock = folder_ + "/lock", .renews = true}) {}

  Helper& process() { return process_; }
  // As the user `nats` or the door's user, where the agent is root.
  Result<void> Start(const std::string& program, const BusSettings& settings,
                     const std::vector<NodeId>& peers);
  // For a server that runs. The result is its number of routes. kReconnect: it must be started again.
  Result<std::size_t> Follow(const BusSettings& settings, const std::vector<NodeId>& peers);
  // Also removes its folder.
  void Remove();

 private:
  Result<void> Store(const NatsConfig& config) const;
  Result<NatsClient> Load(const NatsConfig& config);
  Result<void> AddAccounts(const NatsConfig& config, const std::set<std::string>& fresh);

  const std::string folder_;
  const NodeId self_;
  Helper process_;
};

}  // namespace hs
