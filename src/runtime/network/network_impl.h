// The inside of NetworkHost; for the files of this folder.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "runtime/network/attached.h"
#include "runtime/network/box_firewall.h"
#include "runtime/network/lines.h"
#include "runtime/network/network_host.h"
#include "runtime/network/rules.h"

namespace hs {

// The box's end of a replica's wire.
inline std::string WireOf(ReplicaId id) { return "hsv" + IdText(id).substr(0, 12); }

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
  Result<void> TakeFreeRange(std::uint64_t seed);
  Result<std::uint32_t> FreePlace(bool closed);
  Result<void> Connect(ReplicaId id, const Attached& attached, int mtu);
  Result<Attached> Place(ReplicaId id, const ServiceSpec& spec);
  IpAddress TakeKept(const std::string& service);
  Result<Attachment> AttachProcess(ReplicaId id, const ServiceSpec& spec);
  void Detach(ReplicaId id);

  // ---- names (network_names.cc)
  IpAddress AddressOfService(const std::string& service) const;
  // The services that it may call; writes down by which names.
  const std::set<std::string>& BookOf(const std::string& service);
  // The kernel's rules: which replica may call which service.
  void RefreshRules();
  const DoorService* FindService(const std::string& name) const;
  // ---- addresses that services keep (network_peers.cc)
  // As `caller` has to know it.
  IpAddress AddressFor(const DoorService& caller, const std::string& service) const;
  std::set<Reach> DirectPairs() const;
  std::map<IpAddress, IpAddress> Former() const;
  // Tells the carrier who is where. Whether that is new.
  bool InstructCarrier() const;
  // Whether other boxes answer now than before.
  bool ReadPaths();
  void AwaitPaths();

  // ---- the box's other users (network_box.cc)
  firewall::ContainerNet NetForFirewall() const;
  void KeepForwarding();
  // Whether the firewall may have changed.
  bool KeepFirewall();

  void ReplaceOldResolver();
  void WakeResolver();

  std::mutex mutex;
  NetworkOptions options;
  std::string tag;
  bool prepared = false;
  Rules rules;
  std::uint32_t last_place = 1;  // the gateway's
  std::map<ReplicaId, Attached> attached;

  DoorTable table;  // as last told
  bool told = false;
  bool inherited = false;      // rules and proxy of an earlier agent were at work
  std::set<std::string> open;  // what the proxy has
  bool rules_known = false;    // the kernel has `rules`, and not an earlier agent's
  ServiceLines lines;
  std::map<std::string, std::set<std::string>> books;  // by caller; of `table`
  std::condition_variable told_more;
  std::set<Endpoint> paths;  // boxes whose carriers answer
  std::set<Endpoint> asked;  // those that were waited for once

  BoxFirewall box_firewall;
  bool forwards = false;      // the bridge does
  std::mutex troubles_mutex;  // `mutex` is held while programs run
  std::vector<std::string> troubles;
};

}  // namespace hs
