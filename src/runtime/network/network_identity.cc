// Addresses that replicas bring to this box (core/intent/identities.h).
#include <fmt/format.h>

#include <algorithm>

#include "core/network/kept_addresses.h"
#include "runtime/network/network_impl.h"
#include "runtime/process/one_off_id.h"

namespace hs {

// The route to the container would hide a machine from this box.
Result<std::string> NetworkHost::Impl::WhyAddressClashes(std::uint32_t address) const {
  const Subnet own{address, 32};
  if (AddressOf(address) == rules.plan.Gateway() || rules.plan.Services().Overlaps(own))
    return "is in " + rules.plan.Range().ToString() + ", which this box uses for services";
  for (const CarrierBox& box : boxes)
    if (box.address.ip == AddressOf(address)) return "is the address of " + box.name;
  const Result<std::vector<UsedSubnet>> used = SubnetsInUse(rules.bridge);
  if (!used) return std::unexpected(used.error());
  for (const UsedSubnet& other : *used)
    if (!other.by_agent && other.subnet.Overlaps(own))
      return "is in " + other.subnet.ToString() + ", a network of this box";
  return {};
}

Result<void> NetworkHost::Impl::TakeIdentityAddress(const ServiceSpec& spec, bool closed, Attached& fresh) {
  const std::uint32_t address = spec.identity.address;
  if (address == 0 || IsKeptAddress(address)) return {};
  if (!spec.ipv4_address.empty()) {
    const Result<std::string> clash = WhyAddressClashes(address);
    if (!clash) return std::unexpected(clash.error());
    if (!clash->empty()) return {};  // it gets an automatic address, which AddressTroubles reports
  }
  for (const auto& [id, other] : attached) {
    if (other.host || !other.HasAddress() || NumberOf(AddressIn(other)) != address) continue;
    const DoorService* const holder = FindService(other.service);
    const std::string name = IdText(id);
    const auto serves = [&](const DoorServer& server) {
      return server.name == name && server.state == ServerState::kReady;
    };
    if (other.service != spec.name || (holder != nullptr && std::ranges::any_of(holder->local, serves)))
      return Fail(Reaction::kRetryLater,
                  fmt::format("{} is still using the address {}, which this replica needs",
                              ReplicaName(other.service, id), AddressOf(address).ToString()));
    RemoveLink(WireOf(id));  // it has stopped, and would answer for its successor
  }
  const Subnet quarter = closed ? rules.plan.Closed() : rules.plan.Open();
  if (spec.ipv4_address.empty() && quarter.Overlaps({address, 32})) {
    fresh.place = address - rules.plan.first;
  } else {
    fresh.kept = AddressOf(address);
    fresh.closed = closed;
  }
  return {};
}

std::vector<std::string> NetworkHost::Impl::AddressTroubles() const {
  std::vector<std::string> found;
  for (const auto& [id, one] : attached) {
    const DoorService* const service = FindService(one.service);
    if (service == nullptr || IsOneOff(id) || one.host || !one.HasAddress()) continue;
    const std::uint32_t given = service->identity.address;
    if (given == 0 || IsKeptAddress(given) || given == NumberOf(AddressIn(one))) continue;
    if (const auto clash = WhyAddressClashes(given); clash && !clash->empty())
      found.push_back(fmt::format("the ipv4_address {} of {} has no effect: it {}. Choose another subnet",
                                  AddressOf(given).ToString(), one.service, *clash));
  }
  return found;
}

void NetworkHost::Impl::AddIdentityRules() {
  // Peers go on to call a replica while it is replaced. Those packets must not leave for the box's network.
  for (const DoorService& service : table.services) {
    const auto is_here = [&](const NetworkUse& use) { return addresses.networks.contains(use.name); };
    if (service.identity.address != 0 && std::ranges::any_of(service.networks, is_here))
      rules.far.insert(service.identity.address);
  }
  rules.brought_open.clear();
  rules.brought_closed.clear();
  for (const auto& [id, one] : attached) {
    if (one.host || one.kept.IsUnspecified() || IsKeptAddress(NumberOf(one.kept))) continue;
    (one.closed ? rules.brought_closed : rules.brought_open).insert(NumberOf(one.kept));
  }
}

}  // namespace hs
