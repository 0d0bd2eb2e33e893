// Runs the repairs and the probes of this box's network: on a timer, and when the kernel reports a change.
//
// Each has a thread, because both block. The threads start in the network namespace of the caller.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "runtime/network/network_host.h"

namespace hs {

class NetworkWatch {
 public:
  NetworkWatch(std::shared_ptr<NetworkHost> network, NodeId node);
  ~NetworkWatch();

  // See NetworkHost::Probe.
  void SetSelfFiltering(std::set<std::string> services);

 private:
  void RunRepairs(NodeId node, const std::stop_token& stop) const;
  void RunProbes(const std::stop_token& stop);

  const std::shared_ptr<NetworkHost> network_;
  const Fd stop_;
  std::mutex mutex_;  // guards the next member
  std::set<std::string> self_filtering_;
  std::jthread repairs_;
  std::jthread probes_;
};

}  // namespace hs
