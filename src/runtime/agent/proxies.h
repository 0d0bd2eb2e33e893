// The two HAProxies of this box: the door, and the proxy between services.
//
// Invariants: both get the node's newest table, with tunnels in place of the boxes that are not reached directly. Both trust
// the same CAs, and each has a key of its own.
#pragma once

#include "runtime/agent/connection_meter.h"
#include "runtime/agent/door_guard.h"
#include "runtime/agent/options.h"
#include "runtime/agent/transport.h"
#include "runtime/door/door.h"
#include "runtime/door/use_meter.h"
#include "runtime/network/service_names.h"
#include "runtime/process/pacer.h"

namespace hs {

class Proxies {
 public:
  Proxies(BoxDriver& box, Transport& transport, const DataDir& directory, const Identity& identity)
      : box_(box), transport_(transport), directory_(directory), identity_(identity) {}

  // Once each, in this order. They return the ports that other boxes connect to.
  Result<DoorPorts> PrepareDoor(const AgentOptions& options, const Endpoint& door, const Endpoint& listen,
                                const IpAddress& advertised);
  Result<std::uint16_t> PrepareNames(const DoorPorts& ports, const AgentOptions& options);

  void Do(ApplyDoor& output);
  void Do(const ReleaseRequests& output);
  // The last table again, with the present tunnels.
  void Apply();
  void FollowMembers();  // once a second
  void MeasureUse();     // once a second
  // Once, when the node runs. `changed` is called when DoorTrouble() changes.
  void GuardDoor(std::string box_name, std::function<void()> changed);
  std::optional<Condition> DoorTrouble() const { return guard_ ? guard_->trouble() : std::nullopt; }
  bool HaveReadAuthorities() const;
  // Ends both for good.
  void Shutdown(std::function<void()> done);

  HaproxyDoor& door() { return *door_; }
  ServiceNames& names() { return *names_; }
  const DoorConfig& door_config() const { return config_; }
  const DoorTable& table() const { return table_; }
  bool door_has_services() const { return has_services_; }

 private:
  std::string ReadKinds(const std::string& name) const;
  void WriteKinds(const std::string& name, std::string text);
  void TellWays();
  Result<void> WriteCarrierKeys() const;
  WakeGate& GateOf(GateProxy proxy);
  void ConnectGate(GateProxy proxy);
  Result<void> MakeDoorKey(const std::string& file, bool below);
  std::string TrustedFile() const;
  Result<void> WriteTrustedFile() const;

  BoxDriver& box_;
  Transport& transport_;
  const DataDir& directory_;
  const Identity& identity_;
  DoorConfig config_;
  DoorTable table_;          // as the node gave it
  std::set<NodeId> absent_;  // as of the last Apply
  bool has_services_ = false;
  bool is_conntrack_sized_ = false;
  Pacer idle_{box_.loop(), 8, 5ms};  // drained replicas that have nothing left to do
  std::unique_ptr<UseMeter> use_;
  ConnectionMeter connections_{box_.loop(), [this](std::vector<ReplicaSample> samples) {
                                 box_.Feed(AnswersMeasured{std::move(samples)});
                               }};
  std::unique_ptr<ServiceNames> names_;
  std::unique_ptr<HaproxyDoor> door_;  // calls `names_`, and so ends first
  std::unique_ptr<DoorGuard> guard_;   // calls `door_`
};

}  // namespace hs
