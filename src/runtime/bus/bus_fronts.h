// Where the replicas of this box reach the bus: reaches of the tunnel that lead to any of the servers.
//
// A front listens on the box's loopback, and on that of each container with x-bus. So no rule of a network is involved.
// Each front has two ports, and the server's greeting names both. Clients such as nats.go and nats.c pause for 2 s before
// they try their only address again, and try a second one at once.
//
// The tunnel's files are the state. Safe from any thread.
#pragma once

#include <filesystem>
#include <mutex>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace hs {

inline constexpr const char* kBusClientOffer = "bus.server.clients";

class BusFronts {
 public:
  BusFronts(std::string data_dir, NodeId self) : data_dir_(std::move(data_dir)), self_(self) {}

  // Leads all fronts to these boxes, and removes those whose container is gone. With no box they stay as they are.
  Result<void> Follow(std::vector<NodeId> servers);
  // Success once the front listens; ask again until then. `netns`: of a container; empty: the box's own.
  Result<void> Open(const std::filesystem::path& netns);
  Result<void> RemoveAll();

 private:
  const std::string data_dir_;
  const NodeId self_;
  std::mutex mutex_;
  std::vector<NodeId> servers_;
};

}  // namespace hs
