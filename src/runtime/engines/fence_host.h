// Carries out the leases of this box's fenced services (core/fence/fence.h): calls etcd, and tells the shims (fence_file.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/fence/fence.h"
#include "runtime/engines/side_call.h"
#include "runtime/etcd/client.h"

namespace hs {

class FenceHost {
 public:
  FenceHost(std::string data_directory, NodeId self, BootId boot)
      : data_directory_(std::move(data_directory)), self_(self), boot_(boot) {}

  // `services`: Node::FencedServices(). `facts`: etcd's. Adds its events to `decisions`.
  std::vector<FenceHold> Step(Time now, const std::vector<std::string>& services, const EngineFacts& facts,
                              std::vector<Decision>& decisions);
  bool idle() const { return entries_.empty(); }
  bool busy() const;

 private:
  struct Entry {
    Entry(const std::string& data_directory, NodeId self, BootId boot)
        : lease(self, boot), client(data_directory, 750ms) {}
    FenceLease lease;
    EtcdClient client;
    SideCall<std::optional<FenceKey>> call;  // after `client`, which it uses
    std::optional<Time> written;
    std::string write_error;
  };

  bool TellShims(const std::string& service, Entry& entry) const;

  std::string data_directory_;
  NodeId self_;
  BootId boot_;
  std::map<std::string, Entry> entries_;
};

}  // namespace hs
