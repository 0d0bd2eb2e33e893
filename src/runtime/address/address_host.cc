#include "runtime/address/address_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/intent/keys.h"

namespace hs {
namespace {

constexpr Duration kBusyStep = 15ms;
constexpr Duration kQuietStep = 200ms;
constexpr Duration kDoorLook = 190ms;  // at each quiet step
constexpr Duration kInterfacesLook = 900ms;
constexpr Duration kRenewPause = 500ms;
constexpr Duration kFailurePause = 5s;
constexpr Duration kDoorStartTime = 10s;
constexpr Duration kDoorRestartTime = 300ms;  // the agent starts a HAProxy that has ended at once

}  // namespace

AddressHost::AddressHost(Options options, Time now)
    : options_(std::move(options)), started_(now), renewer_(options_.program, options_.socket_path) {}

void AddressHost::Note(const Document& document) {
  if (closed_ || !ReadAddressNote(document)) return;
  keys_.insert(document.key);
  next_step_ = {};
}

void AddressHost::Close() {
  closed_ = true;
  keys_.clear();
  entries_.clear();
  Hold({}, {});
  label_.clear();
  next_step_ = kNever;
}

void AddressHost::ReadAddresses(const Cluster& cluster) {
  std::map<IpAddress, FloatingAddress> wanted;
  for (const std::string& key : keys_) {
    const Document* document = cluster.find(key);
    const auto address = document == nullptr ? std::nullopt : ReadAddressNote(*document);
    if (address && wanted.size() < kFloatingAddressesMax) wanted.emplace(address->ip, *address);
  }
  std::erase_if(entries_, [&](const auto& entry) { return !wanted.contains(entry.first); });
  if (adopts_ && !wanted.empty()) addresses_ = ListInterfaceAddresses().value_or(addresses_);
  for (const auto& [ip, address] : wanted) {
    const auto found = std::ranges::find(addresses_, ip, &InterfaceAddress::ip);
    const bool adopted = adopts_ && found != addresses_.end() && found->term;
    if (adopted) held_.push_back({ip, found->interface, *found->term});
    const AddressElection election(options_.self, started_, adopted ? found->term : std::nullopt);
    entries_.try_emplace(ip, election).first->second.address = address;
  }
  adopts_ = false;
}

// A list that cannot be read now is no list without entries: the last one stays.
void AddressHost::LookAtBox(Time now, const Cluster& cluster) {
  if (!neighbours_ || now - interfaces_seen_ >= kInterfacesLook) {
    interfaces_seen_ = now;
    if (!neighbours_ || !*neighbours_) neighbours_ = Neighbours::Open();
    addresses_ = ListInterfaceAddresses().value_or(addresses_);
    interfaces_ = ListInterfaces().value_or(interfaces_);
  }
  if (!options_.door || !options_.door.ip.IsUnspecified() || now - door_tried_ < kDoorLook) return;
  door_tried_ = now;
  const bool refused = IsRefusedHere(options_.door.port, options_.door.ip.IsV4());
  door_seen_ = door_seen_ || !refused;
  door_missed_since_ =
      refused && (door_seen_ || cluster.has_services) ? std::min(door_missed_since_, now) : kNever;
}

const BoxInterface* AddressHost::InterfaceOf(const Entry& entry) const {
  return InterfaceFor(entry.address, options_.own, interfaces_, addresses_);
}

ClaimState AddressHost::AbilityFor(Time now, const Entry& entry, const Cluster& cluster) const {
  const IpAddress& ip = entry.address.ip;
  const auto is_own = [&](const InterfaceAddress& each) { return each.ip == ip && !each.term; };
  if (ip == options_.own || std::ranges::any_of(addresses_, is_own)) return ClaimState::kOwnAddress;
  if (!options_.door) return ClaimState::kNoDoor;
  if (InterfaceOf(entry) == nullptr) return ClaimState::kOffNetwork;
  if (!options_.door.ip.IsUnspecified() || (options_.door.ip.IsV4() && !ip.IsV4()))
    return ClaimState::kDoorElsewhere;
  if (!*neighbours_)
    return neighbours_->error().reaction == Reaction::kRefuse ? ClaimState::kNotAllowed : ClaimState::kFailed;
  if (now < entry.failed_until) return ClaimState::kFailed;
  if (door_missed_since_ != kNever) {
    const Duration patience = door_seen_ ? kDoorRestartTime : kDoorStartTime;
    return now - door_missed_since_ < patience ? ClaimState::kStarting : ClaimState::kDoorDown;
  }
  if (cluster.door_fails && !entry.election.claim().Holds()) return ClaimState::kDoorDown;
  return now - started_ < options_.start_patience ? ClaimState::kStarting : ClaimState::kReady;
}

AddressElection::Input AddressHost::InputFor(Time now, Entry& entry, const Cluster& cluster) const {
  AddressElection::Input input{.address = entry.address};
  input.ability = AbilityFor(now, entry, cluster);
  // A slow door is better than none, so it keeps the address until another one takes it.
  input.leaving = cluster.leaving || cluster.door_fails;
  input.greater_part = cluster.greater_part;
  for (const auto& [id, member] : cluster.members) {
    if (id == options_.self) continue;
    input.peers.push_back({id, member.meta->name, member.state, member.state_since,
                           ClaimOf(member.meta->labels, entry.address.ip)});
  }
  if (entry.door_probe) input.door = entry.door_probe->Poll(now);
  if (input.door) entry.door_probe.reset();
  // Without a service no HAProxy runs, and the refusal shows that the holder's kernel has the address.
  if (input.door == AddressElection::DoorAnswer::kRefuses && !cluster.has_services)
    input.door = AddressElection::DoorAnswer::kAnswers;
  input.command_end =
      entry.command ? entry.command->TakeEnd() : std::exchange(entry.command_end, std::nullopt);
  return input;
}

std::vector<Decision> AddressHost::Step(Time now, const Cluster& cluster) {
  if (closed_) return {};
  const bool first = adopts_;
  ReadAddresses(cluster);
  if (entries_.empty()) {
    neighbours_.reset();
  } else {
    LookAtBox(now, cluster);
  }
  const auto heard =
      neighbours_ && *neighbours_ ? (*neighbours_)->Hear(interfaces_) : std::vector<NeighbourClaim>();
  std::vector<Decision> decisions;
  std::vector<HeldAddress> held;
  std::map<IpAddress, AddressElection::Actions> actions;
  for (auto& [ip, entry] : entries_) {
    AddressElection::Input input = InputFor(now, entry, cluster);
    if (const auto claim = std::ranges::find(heard, ip, &NeighbourClaim::ip); claim != heard.end())
      input.heard = {HardwareText(claim->hardware)};
    actions[ip] = entry.election.Step(now, input);
    const AddressClaim& claim = entry.election.claim();
    if (claim.Holds()) held.push_back({ip, InterfaceOf(entry)->index, claim.term});
  }
  if (first || held != held_ || (!held.empty() && now - renewed_ >= kRenewPause)) Hold(now, std::move(held));
  label_.clear();
  troubles_.clear();
  // A note that is still being stored needs a step when it becomes visible.
  next_step_ = keys_.empty() ? kNever : now + (entries_.empty() ? Duration(1h) : kQuietStep);
  for (auto& [ip, entry] : entries_) {
    CarryOut(now, entry, actions[ip], cluster);
    const AddressClaim& claim = entry.election.claim();
    // The election learns of a failure at its next step. The label must not say until then that the address is held.
    const bool failed = now < entry.failed_until;
    AppendClaim(label_, ip,
                failed ? AddressClaim{.state = ClaimState::kFailed, .version = claim.version} : claim);
    std::vector<Condition> troubles = entry.election.Troubles();
    if (failed) troubles.push_back(entry.failure);
    if (claim.Holds() && !renewer_error_.empty())
      troubles.push_back("it would not outlast a restart of the agent: " + renewer_error_);
    for (const Condition& trouble : troubles) troubles_.push_back(AddressTrouble(ip, trouble));
    if (entry.election.IsBusy()) next_step_ = now + kBusyStep;
    for (Decision& decision : actions[ip].decisions) {
      decision.cause = options_.name + ": " + decision.cause;
      decisions.push_back(std::move(decision));
    }
  }
  return decisions;
}

void AddressHost::Hold(Time now, std::vector<HeldAddress> held) {
  for (const HeldAddress& each : held) NoteFailure(now, entries_.at(each.ip), PutFloating(each));
  const auto told = renewer_.Tell(held, door_seen_ ? options_.door.port : std::uint16_t{0});
  renewer_error_ = told ? "" : told.error().message;
  for (const HeldAddress& former : held_) {
    const bool stays = std::ranges::find(held, former.ip, &HeldAddress::ip) != held.end();
    if (!stays) (void)RemoveFloating(former.ip);  // or it expires
  }
  held_ = std::move(held);
  renewed_ = now;
}

void AddressHost::NoteFailure(Time now, Entry& entry, const Result<void>& result) {
  if (result) return;
  entry.failure = result.error().message;
  entry.failed_until = now + kFailurePause;
}

void AddressHost::CarryOut(Time now, Entry& entry, const AddressElection::Actions& actions,
                           const Cluster& cluster) {
  const IpAddress& ip = entry.address.ip;
  if (!entry.election.AwaitsCommand()) {
    entry.command.reset();
    entry.command_end.reset();
  }
  if (now < entry.failed_until) return;
  // Announcements are repeated. A probe that was not sent must not count as one without an answer.
  if (actions.announce) (void)(*neighbours_)->Announce(ip, *InterfaceOf(entry));
  if (actions.probe) {
    const auto sent = (*neighbours_)->Probe(ip, *InterfaceOf(entry));
    if (!entry.election.claim().Holds()) NoteFailure(now, entry, sent);
  }
  if (actions.ask_door) {
    // A provider need not route the address between boxes.
    const Endpoint& door = cluster.members.at(actions.ask_door).meta->door;
    entry.door_probe.emplace(now, entry.address.has_command ? door : Endpoint{ip, door.port});
  }
  if (actions.run_command) RunCommand(entry, cluster);
}

void AddressHost::RunCommand(Entry& entry, const Cluster& cluster) const {
  entry.command.reset();
  const Document* document = cluster.find(SecretKey(AddressCommandName(entry.address.ip)));
  const auto* sealed = document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
  const Result<std::string> command =
      sealed == nullptr ? Fail(Reaction::kRetryLater, "its command has not reached this box")
                        : options_.open(*sealed);
  if (command) {
    entry.command.emplace(*command, entry.address.ip, options_.name, options_.own);
  } else {
    entry.command_end.emplace(std::unexpected(command.error()));
  }
}

}  // namespace hs
