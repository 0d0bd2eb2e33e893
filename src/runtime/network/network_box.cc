// The containers' network among the box's other users: forwarding, and the firewalls of other programs.
#include <algorithm>
#include <mutex>
#include <utility>

#include "core/network/way_out.h"
#include "runtime/network/forwarding.h"
#include "runtime/network/network_impl.h"

namespace hs {

firewall::ContainerNet NetworkHost::Impl::NetForFirewall() const {
  firewall::ContainerNet net{rules.bridge,
                             rules.carrier,
                             FindDefaultRoute().interface,
                             NumberOf(rules.plan.Gateway()),
                             options.outbound_port,
                             {}};
  for (const PublishedUdp& port : rules.udp)
    if (port.onward) net.onward.insert(port.to.port);
  return net;
}

void NetworkHost::Impl::KeepForwarding() {
  const Forwarding forwarding = ReadForwarding();
  const bool old_version = ForwardsSinceOldVersion(options.dir);
  const bool ipv6_only = BoxHasOnlyIpv6();
  if (forwarding.restricted != rules.restricted || old_version != rules.forwards_only_ours ||
      ipv6_only != rules.ipv6_only)
    rules_known = false;
  rules.ipv6_only = ipv6_only;
  rules.restricted = forwarding.restricted;
  rules.forwards_only_ours = old_version;
  if (!forwarding.off.empty() && LoadRules(RenderRestriction(rules))) ForwardForContainers(forwarding.off);
  forwards = ForwardAll(rules.bridge);
  (void)ForwardAll(rules.carrier);  // it exists only while there are packets to carry
}

void NetworkHost::Impl::KeepIpv6() {
  const bool wanted = std::ranges::any_of(attached, [](const auto& one) { return one.second.ipv6; });
  ipv6_problem.clear();
  if (!wanted) return ipv6.Remove(rules.table);
  if (const auto kept = ipv6.Keep(rules.table, rules.bridge, Ipv6Of(options.node, rules.plan.Gateway()));
      !kept) {
    ipv6_problem = kept.error().message;
  } else if (box_firewall.drops_ipv6() && BoxHasIpv6()) {
    ipv6_problem =
        "the box's firewall does not forward IPv6 packets. Allow forwarding, as with: ip6tables -I FORWARD "
        "-i hs-+ -j ACCEPT; ip6tables -I FORWARD -o hs-+ -j ACCEPT";
  }
}

bool NetworkHost::Impl::KeepFirewall() {
  const bool read = box_firewall.Keep(NetForFirewall());
  TellTroubles();
  return read;
}

void NetworkHost::Impl::TellTroubles() {
  std::vector<Condition> found;
  for (const std::string& trouble : box_firewall.troubles()) found.emplace_back(trouble);
  for (std::string& trouble : CarrierTroubles()) found.push_back(std::move(trouble));
  for (std::string& trouble : PathTroubles()) found.push_back(std::move(trouble));
  for (std::string& trouble : AddressTroubles()) found.push_back(std::move(trouble));
  if (!ipv6_problem.empty())
    found.push_back({"containers cannot reach external networks over IPv6: " + ipv6_problem,
                     {ReasonCode::kNoWayOut, kAboutIpv6}});
  if (!HasAskedRange())
    found.push_back("its containers still use " + rules.plan.Range().ToString() +
                    ", not the range set by container-range. Reboot the box to apply the setting");
  if (!forwards)
    found.emplace_back(
        "containers cannot reach external networks: IP forwarding cannot be turned on. Make /proc/sys "
        "writable",
        Reason{ReasonCode::kNoWayOut});
  const std::lock_guard lock(troubles_mutex);
  troubles = std::move(found);
}

std::vector<Condition> NetworkHost::Troubles() const {
  const std::lock_guard lock(impl_->troubles_mutex);
  return impl_->troubles;
}

}  // namespace hs
