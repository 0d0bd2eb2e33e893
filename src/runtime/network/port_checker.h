// Refuses a call that the proxy would accept although no replica listens on its port.
//
// The first call to a port waits (held_handshakes.h) while the replicas are probed (core/network/port_probe.h). A probe ends
// before its handshake is complete, so the app sees no connection. A refusal is never remembered. An accepted port is
// remembered until the service's plan changes.
//
// It has a thread of its own, which sleeps while no call waits.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "core/network/port_probe.h"
#include "runtime/network/held_handshakes.h"
#include "runtime/network/own_table.h"

namespace hs {

class PortChecker {
 public:
  struct View {
    std::map<IpAddress, PortProbePlan> plans;     // by virtual address
    std::map<IpAddress, std::string> namespaces;  // paths, for the callers that reach replicas on other boxes
  };

  // Creates the nftables table `table` for the proxy that listens on `proxy`.
  static Result<std::unique_ptr<PortChecker>> Start(const std::string& table, const Endpoint& proxy);
  ~PortChecker();  // removes the table

  void Update(View view);
  // Restores the table after a reload of the firewall.
  void Repair();

 private:
  struct Probe {
    std::size_t replica = 0;  // index into Check::answers
    Fd socket;
  };
  struct Check {
    HeldHandshake held;
    PortProbePlan plan;  // empty: the call is accepted
    std::string netns;
    std::vector<PortAnswer> answers;  // for plan.here, and then for plan.far
    std::vector<Probe> probes;
    std::chrono::steady_clock::time_point began;
    Duration next_round{};  // counted from `began`
  };

  PortChecker(OwnTable table, const Endpoint& proxy, HeldHandshakes handshakes, Fd stop);
  void Run();
  Check BeginCheck(HeldHandshake held);
  static void SendProbes(Check& check);
  // Returns whether the caller has its answer.
  bool Advance(Check& check);
  void ReportRefusal(const Endpoint& service);

  OwnTable table_;
  const Endpoint proxy_;
  const HeldHandshakes handshakes_;
  const Fd stop_;
  std::mutex mutex_;  // guards the next two
  View view_;
  std::set<Endpoint> accepted_;
  // The ports at which a replica has listened, with the earliest time for ReportRefusal. Only the thread uses them.
  std::map<Endpoint, std::chrono::steady_clock::time_point> once_open_;
  std::map<std::chrono::steady_clock::time_point, Fd> reports_;  // the calls of ReportRefusal, by their end
  std::thread thread_;
};

}  // namespace hs
