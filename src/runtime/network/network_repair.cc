// Restores what another program has changed: the agent's tables, routes, bridge and veths.
#include <net/if.h>

#include <algorithm>

#include "runtime/network/network_impl.h"
#include "runtime/network/resolv_files.h"

namespace hs {

Result<void> NetworkHost::Impl::RestoreWireOf(ReplicaId id, Attached& one) {
  if (one.host || !one.HasAddress() || !IsNamespace(NamespaceOf(id))) return {};
  if (one.mtu == 0)
    one.mtu = MtuInside(NamespaceOf(id)).value_or(std::min(FindDefaultRoute().mtu, kUsualMtu));
  if (if_nametoindex(WireOf(id).c_str()) != 0) return RestoreWire(WireFor(id, one, one.mtu));
  // A stopped replica loses its veth to a successor with the same address.
  const auto shares = [&](const auto& other) {
    return other.first != id && !other.second.host && AddressIn(other.second) == AddressIn(one);
  };
  if (std::ranges::any_of(attached, shares) || addresses.far.contains(NumberOf(AddressIn(one)))) return {};
  return PlugInWire(id, one, one.mtu);
}

void NetworkHost::Impl::RepairWires(const KernelChanges& changes) {
  const bool all = changes.bridge || !wires_known || path_watch.Broken().contains({BoxPath::Kind::kCall});
  Result<void> done;
  if (all) done = RestoreBridge(rules.bridge, rules.plan.Gateway(), rules.plan.Range());
  if (changes.bridge) ipv6 = {};  // The bridge may have lost that address too.
  for (auto& [id, one] : attached) {
    if (!all && (changes.wires.empty() || !changes.wires.contains(WireOf(id)))) continue;
    if (Result<void> restored = RestoreWireOf(id, one); done) done = std::move(restored);
  }
  wires_known = done.has_value();
  wires_problem = done ? "" : done.error().message;
}

void NetworkHost::Impl::RepairTables() {
  rules_known = rules_known && own_table.IsIntact();
  KeepForwarding();
  if (told && calls.Repair(SceneOfCalls())) InstructCarrier();
  if (told && !rules_known) ReplaceRules(rules);
  if (rules_known) reset_filter.Keep(rules);
  if (port_checker) port_checker->Repair();
  KeepIpv6();
}

void NetworkHost::Repair(const KernelChanges& changes) {
  const std::lock_guard lock(impl_->mutex);
  FollowBoxResolvConf(impl_->options.dir);
  for (const auto& [id, replica] : impl_->attached)
    if (!replica.asks.IsUnspecified()) RestoreResolvConfMount(impl_->options.dir, id);
  impl_->RepairCarrier();
  if (!impl_->prepared) return;
  if (impl_->told) impl_->RepairWires(changes);
  if (impl_->ReadPaths() || impl_->awaits_ports) impl_->RefreshRules();
  impl_->RepairTables();
  if (impl_->KeepFirewall()) impl_->RefreshRules();
}

}  // namespace hs
