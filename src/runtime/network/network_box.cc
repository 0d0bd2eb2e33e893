// The containers' network among the box's other users: forwarding, and the firewalls of other programs.
#include <mutex>
#include <utility>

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
  if (forwarding.restricted != rules.restricted || old_version != rules.forwards_only_ours)
    rules_known = false;
  rules.restricted = forwarding.restricted;
  rules.forwards_only_ours = old_version;
  if (!forwarding.off.empty() && LoadRules(RenderRestriction(rules))) ForwardForContainers(forwarding.off);
  forwards = ForwardAll(rules.bridge);
  (void)ForwardAll(rules.carrier);  // it exists only while services keep addresses
}

bool NetworkHost::Impl::KeepFirewall() {
  const bool read = box_firewall.Keep(NetForFirewall());
  std::vector<std::string> found = box_firewall.troubles();
  if (!forwards)
    found.emplace_back(
        "containers do not reach the outside: forwarding cannot be turned on. Make /proc/sys writable");
  const std::lock_guard lock(troubles_mutex);
  troubles = std::move(found);
  return read;
}

std::vector<std::string> NetworkHost::Troubles() const {
  const std::lock_guard lock(impl_->troubles_mutex);
  return impl_->troubles;
}

}  // namespace hs
