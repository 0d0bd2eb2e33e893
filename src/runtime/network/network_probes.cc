// Finds the paths on which this box's containers depend, probes them, and reports the broken ones.
#include <algorithm>

#include "runtime/network/names_files.h"
#include "runtime/network/network_impl.h"
#include "runtime/network/path_probe.h"
#include "runtime/os/files.h"
#include "runtime/process/one_off_id.h"

namespace hs {
namespace {

constexpr std::uint16_t kDiscardPort = 9;  // RFC 863

bool IsConntrackFull() {
  const auto read = [](const std::string& name) {
    return std::atof(ReadFile("/proc/sys/net/netfilter/nf_conntrack_" + name).value_or("").c_str());
  };
  return read("max") > 0 && read("count") >= 0.98 * read("max");
}

}  // namespace

// The containers take turns as the source, so a path fails repeatedly only if the fault is the box's.
std::map<BoxPath, PathProbe> NetworkHost::Impl::PlanProbes(const std::set<std::string>& self_filtering) {
  using enum BoxPath::Kind;
  std::vector<ReplicaId> sources;
  for (const auto& [id, one] : attached) {
    if (!one.host && !IsOneOff(id) && addresses.here.contains(NumberOf(AddressIn(one))) &&
        !self_filtering.contains(one.service))
      sources.push_back(id);
  }
  std::map<BoxPath, PathProbe> probes;
  if (!prepared || !told || sources.empty()) return probes;
  std::ranges::rotate(sources, sources.begin() + static_cast<std::ptrdiff_t>(probe_round++ % sources.size()));
  std::set<std::string> seen;
  for (const ReplicaId id : sources) {
    const Attached& source = attached.at(id);
    const std::string netns = NamespacePrefix() + IdText(id);
    for (const std::string& name : NameTableOf(source.service, false)) {
      const DoorService* const called = seen.insert(name).second ? FindService(name) : nullptr;
      if (called == nullptr) continue;
      if (!probes.contains({kLookup}) && !options.resolver.empty()) {
        const std::string names = ReadFile(options.dir / "names" / source.service).value_or("");
        probes[{kLookup}] = {
            netns, {*IpAddress::Parse(kResolverAddress), kResolverPort}, names.substr(0, names.find(' '))};
      }
      if (rules.proxy) probes.try_emplace({kCall}, PathProbe{netns, {rules.plan.Probed(), 1}});
      for (const DoorReplica& replica : called->replicas) {
        const auto box = std::ranges::lower_bound(boxes, replica.node, {}, &CarrierBox::id);
        if (box == boxes.end() || box->id != replica.node || box->id == options.node || box->agent_down ||
            !replica.reachable || replica.address.use != AddressUse::kServes)
          continue;
        if (box->detour.empty() && !box->dials_out)
          probes.try_emplace({kProxy, box->id}, PathProbe{"", box->address});
        if (paths.confirmed.contains(box->id) && !self_filtering.contains(name) &&
            addresses.far.contains(replica.address.number))
          probes.try_emplace({kPacket, box->id},
                             PathProbe{netns, {AddressOf(replica.address.number), kDiscardPort}});
      }
    }
  }
  return probes;
}

// Containers take turns in the probes, so a route to just one of them fails no path. A route to the whole range may lose
// against the bridge's.
std::optional<Subnet> NetworkHost::Impl::FindForeignRoute() const {
  if (!prepared || attached.empty()) return std::nullopt;
  constexpr int kRoundsBetweenLooks = 5;  // A box may have many routes.
  const bool calls_fail = path_watch.Broken().contains({BoxPath::Kind::kCall});
  if (!calls_fail && !foreign_route && probe_round % kRoundsBetweenLooks != 0) return std::nullopt;
  for (const UsedSubnet& used : SubnetsInUse(rules.bridge).value_or(std::vector<UsedSubnet>{})) {
    if (used.by_agent || used.subnet.bits < AddressPlan::kBits || !used.subnet.Overlaps(rules.plan.Range()))
      continue;
    const auto is_taken = [&](const auto& entry) {
      return entry.second.HasAddress() && used.subnet.Overlaps({NumberOf(AddressIn(entry.second))});
    };
    if (calls_fail || (used.subnet.bits > AddressPlan::kBits && std::ranges::any_of(attached, is_taken)))
      return used.subnet;
  }
  return std::nullopt;
}

std::vector<std::string> NetworkHost::Impl::PathTroubles() const {
  if (!own_table.problem().empty())
    return {"the nftables rules for its containers cannot be loaded: " + own_table.problem()};
  if (!wires_problem.empty()) return {"the network of its containers cannot be repaired: " + wires_problem};
  std::vector<std::string> found;
  if (foreign_route)
    return {"its containers cannot be reached, because another route or interface uses " +
            foreign_route->ToString() + ". Remove that, or set container-range and reboot the box"};
  for (const auto& [path, result] : path_watch.Broken()) {
    if (path.kind != BoxPath::Kind::kLookup && IsConntrackFull())
      return {
          "new connections fail, because the kernel's connection tracking table is full. Raise "
          "net.netfilter.nf_conntrack_max"};
    const bool is_filtered_here = path.kind == BoxPath::Kind::kCall || path.kind == BoxPath::Kind::kPacket;
    if (is_filtered_here && (!forwards || !box_firewall.troubles().empty()))
      continue;  // Those name the cause.
    const auto box = std::ranges::find(boxes, path.box, &CarrierBox::id);
    found.push_back(BrokenPathText(path.kind, result, NameOfBox(path.box),
                                   box == boxes.end() ? options.outbound_port : box->address.port));
  }
  return found;
}

void NetworkHost::Probe(const std::set<std::string>& self_filtering, const std::stop_token& stop) {
  std::unique_lock lock(impl_->mutex);
  const std::map<BoxPath, PathProbe> probes = impl_->PlanProbes(self_filtering);
  std::set<BoxPath> used;
  for (const auto& [path, probe] : probes) used.insert(used.end(), path);
  for (const BoxPath& path : impl_->path_watch.BeginRound(used)) {
    lock.unlock();
    const PathResult result = RunPathProbe(path.kind, probes.at(path), stop);
    if (stop.stop_requested()) return;
    lock.lock();
    if (impl_->path_watch.Record(path, result) && path.kind == BoxPath::Kind::kLookup)
      impl_->resolver_fails = true;
  }
  impl_->foreign_route = impl_->FindForeignRoute();
}

}  // namespace hs
