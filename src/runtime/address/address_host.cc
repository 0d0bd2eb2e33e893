#include "runtime/address/address_host.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr Duration kInterfacesLook = 900ms;
constexpr Duration kRenewPause = 500ms;

}  // namespace

AddressHost::AddressHost(Options options)
    : options_(std::move(options)), renewer_(options_.program, options_.socket_path) {}

const BoxInterface* AddressHost::InterfaceOf(const FloatingAddress& address) const {
  return InterfaceFor(address, options_.own, interfaces_, addresses_);
}

AddressesSeen AddressHost::Look(Time now, const LookAtAddresses& look) {
  AddressesSeen seen;
  if (look.addresses.empty()) return seen;
  // A list that cannot be read now is no list without entries: the last one stays.
  if (!neighbours_ || now - interfaces_seen_ >= kInterfacesLook) {
    interfaces_seen_ = now;
    if (!neighbours_ || !*neighbours_) neighbours_ = Neighbours::Open();
    addresses_ = ListInterfaceAddresses().value_or(addresses_);
    interfaces_ = ListInterfaces().value_or(interfaces_);
  }
  if (!*neighbours_)
    seen.link =
        neighbours_->error().reaction == Reaction::kRefuse ? ClaimState::kNotAllowed : ClaimState::kFailed;
  seen.door_refuses = look.tries_door && IsRefusedHere(options_.door.port, options_.door.ip.IsV4());
  const auto heard = *neighbours_ ? (*neighbours_)->Hear(interfaces_) : std::vector<NeighbourClaim>();
  for (const FloatingAddress& address : look.addresses) {
    const IpAddress& ip = address.ip;
    const auto is_own = [&](const InterfaceAddress& each) { return each.ip == ip && !each.term; };
    AddressSeen& row = seen.rows.emplace_back(
        AddressSeen{.address = address,
                    .is_own = ip == options_.own || std::ranges::any_of(addresses_, is_own),
                    .on_network = InterfaceOf(address) != nullptr});
    const auto found = std::ranges::find(addresses_, ip, &InterfaceAddress::ip);
    if (found != addresses_.end()) row.term = found->term;
    if (row.term && !renewed_) held_.push_back({ip, found->interface, *row.term});
    if (const auto claim = std::ranges::find(heard, ip, &NeighbourClaim::ip); claim != heard.end())
      row.heard = {HardwareText(claim->hardware)};
    UnderWay& under_way = under_way_[ip];
    if (under_way.door_probe) row.door = under_way.door_probe->Poll(now);
    if (row.door) under_way.door_probe.reset();
    if (under_way.command) row.command_end = under_way.command->TakeEnd();
  }
  return seen;
}

AddressesKept AddressHost::Keep(Time now, const KeepAddresses& keep) {
  AddressesKept kept;
  std::vector<HeldAddress> held;
  for (const AddressWork& work : keep.rows) {
    if (work.term) held.push_back({work.address.ip, InterfaceOf(work.address)->index, *work.term});
  }
  if (!renewed_ || held != held_ || (!held.empty() && now - *renewed_ >= kRenewPause)) {
    Hold(std::move(held), keep.door_port, kept);
    renewed_ = now;
  }
  kept.renewer_error = renewer_error_;
  std::erase_if(under_way_, [&](const auto& entry) {
    return std::ranges::none_of(keep.rows,
                                [&](const AddressWork& work) { return work.address.ip == entry.first; });
  });
  for (const AddressWork& work : keep.rows) {
    if (!work.awaits_command) under_way_[work.address.ip].command.reset();
    if (kept.failures.contains(work.address.ip)) continue;
    if (const auto done = CarryOut(now, work); !done) kept.failures[work.address.ip] = done.error().message;
  }
  if (keep.rows.empty()) neighbours_.reset();
  return kept;
}

void AddressHost::Hold(std::vector<HeldAddress> held, std::uint16_t door_port, AddressesKept& kept) {
  for (const HeldAddress& each : held) {
    if (const auto put = PutFloating(each); !put) kept.failures[each.ip] = put.error().message;
  }
  const auto told = renewer_.Tell(held, door_port);
  renewer_error_ = told ? "" : told.error().message;
  for (const HeldAddress& former : held_) {
    const bool stays = std::ranges::find(held, former.ip, &HeldAddress::ip) != held.end();
    if (!stays) (void)RemoveFloating(former.ip);  // or it expires
  }
  held_ = std::move(held);
}

// Announcements are repeated. A probe that was not sent must not count as one without an answer.
Result<void> AddressHost::CarryOut(Time now, const AddressWork& work) {
  const IpAddress& ip = work.address.ip;
  if (work.announce) (void)(*neighbours_)->Announce(ip, *InterfaceOf(work.address));
  const Result<void> probed =
      work.probe ? (*neighbours_)->Probe(ip, *InterfaceOf(work.address)) : Result<void>();
  if (work.ask_door) under_way_[ip].door_probe.emplace(now, work.ask_door);
  if (work.command) under_way_[ip].command.emplace(*work.command, ip, options_.name, options_.own);
  return work.term ? Result<void>() : probed;
}

}  // namespace hs
