// The inside of NetworkHost; for the files of this folder.
#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/network/replica_addresses.h"
#include "runtime/helper/helper.h"
#include "runtime/network/attached.h"
#include "runtime/network/box_firewall.h"
#include "runtime/network/ipv6.h"
#include "runtime/network/kernel_calls.h"
#include "runtime/network/lines.h"
#include "runtime/network/network_host.h"
#include "runtime/network/path_probe.h"
#include "runtime/network/port_checker.h"
#include "runtime/network/reset_filter.h"
#include "runtime/network/rules.h"

namespace hs {

// The box's end of a replica's wire.
inline std::string WireOf(ReplicaId id) { return "hsv" + IdText(id).substr(0, 12); }

inline bool Serves(const DoorServer& server) { return server.state == ServerState::kReady; }

// For this long after the agent last relayed a datagram, the carrier relays packets.
inline constexpr std::chrono::seconds kRelayLinger{60};

struct NetworkHost::Impl {
  explicit Impl(NetworkOptions the_options);

  // Where `ip netns` looks; a replica's id completes it.
  std::string NamespacePrefix() const { return "/run/netns/hs-" + tag + "-"; }
  std::filesystem::path NamespaceOf(ReplicaId id) const { return NamespacePrefix() + IdText(id); }
  IpAddress AddressIn(const Attached& one) const {
    return one.kept.IsUnspecified() ? AddressOf(rules.plan.first + one.place) : one.kept;
  }

  Result<void> Prepare();
  Result<void> TakeRange();
  Result<std::string> WhyAddressClashes(std::uint32_t address) const;  // empty: it does not
  std::vector<std::string> AddressTroubles() const;
  Result<void> TakeIdentityAddress(const ServiceSpec& spec, bool closed, Attached& fresh);
  void AddIdentityRules();
  bool HasAskedRange() const { return !options.range || options.range->Overlaps(rules.plan.Range()); }
  Result<void> TakeFreeRange(std::uint64_t seed);
  Result<void> Connect(ReplicaId id, const Attached& attached, int mtu);
  Wire WireFor(ReplicaId id, const Attached& attached, int mtu) const;
  Result<void> PlugInWire(ReplicaId id, const Attached& attached, int mtu);
  // Gives it another address in the namespace that it has.
  Result<void> Renumber(ReplicaId id, const ServiceSpec& spec);
  // `before`: the place that it had until the box lost power; 0: none.
  Result<Attached> Place(ReplicaId id, const ServiceSpec& spec, std::uint32_t before);
  IpAddress TakeKept(const std::string& service);
  Result<Attachment> AttachProcess(ReplicaId id, const ServiceSpec& spec);
  void Detach(ReplicaId id);

  // ---- names (network_names.cc)
  IpAddress AddressOfService(const std::string& service) const;
  // The services that it may call; writes down by which names.
  const std::set<std::string>& NameTableOf(const std::string& service, bool one_off);
  // What `name`, which means `called`, gives to `caller`. `by_address`: the caller reaches the addresses of replicas.
  std::string AddressesOfName(const DoorService& caller, const std::string& name, const DoorService& called,
                              bool by_address) const;
  void FindCallers();
  void FindServers();
  // The kernel's rules: which replica may call which service.
  void RefreshRules();
  void ReplaceRules(const Rules& before);
  const DoorService* FindService(const std::string& name) const;
  // ---- addresses of version 0.2 (network_kept.cc)
  // As `caller` has to know it.
  IpAddress AddressFor(const DoorService& caller, const std::string& service) const;
  std::set<Reach> DirectPairs() const;
  std::map<IpAddress, IpAddress> Former() const;
  void AwaitPaths();

  // ---- addresses on other boxes (network_carrier.cc)
  // After a change of the table, the boxes or the replicas here: brings carrier, rules and names up to date.
  void Refresh();
  Result<std::uint32_t> FreePlace(ReplicaId id, bool closed) const;
  CarrierOrders OrdersForCarrier() const;
  void InstructCarrier();
  void KeepRoutingRule();
  void RepairCarrier();
  // Whether the carrier reports something else than before.
  bool ReadPaths();
  std::vector<std::string> CarrierTroubles() const;
  std::string ClashText(const AddressClash& clash) const;
  std::string NameOfBox(NodeId id) const;

  CallScene SceneOfCalls() const;

  // ---- published ports (network_ports.cc)
  void PublishPorts();
  void PublishHostPorts(const DoorService& service);
  std::map<Endpoint, Endpoint> Ipv6UdpPorts() const;

  // ---- ports on which no replica listens (network_port_checks.cc)
  std::string PortCheckTable() const { return rules.table + "_ports"; }
  void RefreshPortChecks();

  // ---- the box's other users (network_box.cc)
  firewall::ContainerNet NetForFirewall() const;
  void KeepForwarding();
  void KeepIpv6();
  void TellTroubles();
  // Whether the firewall may have changed.
  bool KeepFirewall();

  // ---- repairs (network_repair.cc) and probes (network_probes.cc)
  Result<void> RestoreWireOf(ReplicaId id, Attached& one);
  void RepairWires(const KernelChanges& changes);
  void RepairTables();
  std::map<BoxPath, PathProbe> PlanProbes(const std::set<std::string>& self_filtering);
  std::optional<Subnet> FindForeignRoute() const;
  std::vector<std::string> PathTroubles() const;

  // Returns when it has looked for changes. It is silent if that takes over a second.
  HelperState KnockAtResolver() const;
  void WakeResolver();

  std::mutex mutex;
  NetworkOptions options;
  Helper resolver{{.pid_lock = std::filesystem::absolute(options.dir / "resolver.lock"), .renews = true}};
  std::string tag;
  bool prepared = false;
  Rules rules;
  std::map<ReplicaId, Attached> attached;

  DoorTable table;  // as last told
  bool told = false;
  bool inherited = false;      // rules and proxy of an earlier agent were at work
  std::set<std::string> open;  // what the proxy has
  bool rules_known = false;    // the kernel has `rules`, and not an earlier agent's
  ServiceLines lines;
  std::map<std::string, std::set<std::string>> tables;  // by caller; of `table`
  std::condition_variable told_more;
  bool awaits_ports = false;  // the proxy does not hold a port with `mode: host` yet

  std::vector<CarrierBox> boxes;  // all members
  AddressMap addresses;
  std::set<ReplicaId> clashes_told;
  std::chrono::steady_clock::time_point relays_until;
  bool carries = false;  // the carrier has work
  std::map<Endpoint, Endpoint> ipv6_ports;
  std::string routing_problem;
  CarrierPaths paths;
  std::chrono::steady_clock::time_point all_answered_at;  // when `paths` last had no silent box
  std::set<NodeId> asked;                                 // boxes that were waited for once
  KernelCalls calls;

  std::unique_ptr<PortChecker> port_checker;
  std::chrono::steady_clock::time_point port_checker_due;  // its next start after a failed one

  OwnTable own_table;
  ResetFilter reset_filter;
  bool wires_known = false;  // The bridge and all veths have been restored since the last doubt.
  std::string wires_problem;
  std::optional<Subnet> foreign_route;  // as of the last round of probes
  PathWatch path_watch;
  std::size_t probe_round = 0;
  bool resolver_fails = false;

  Ipv6WayOut ipv6;
  std::string ipv6_problem;
  BoxFirewall box_firewall;
  bool forwards = false;      // the bridge does
  std::mutex troubles_mutex;  // `mutex` is held while programs run
  std::vector<Condition> troubles;
};

}  // namespace hs
