#include "sim/address/address_boxes.h"

#include <algorithm>
#include <utility>

#include "core/intent/keys.h"
#include "core/model/shutdown_label.h"

namespace hs::sim {
namespace {

using DoorAnswer = AddressElection::DoorAnswer;

constexpr Duration kAddressQuietStep = 100ms;
constexpr Duration kAddressBusyStep = 15ms;
constexpr Duration kSilentDoorTime = 1200ms;
constexpr Duration kRenewerTakesOver = 1s;

}  // namespace

AddressBoxes::AddressBoxes(World& world, const IpAddress& ip, Prng prng, Hooks hooks)
    : world_(world), ip_(ip), prng_(prng), hooks_(std::move(hooks)), boxes_(world.size()) {
  world.Watch(this);
  for (HostIndex index = 0; index < world.size(); ++index)
    world.At(world.now() + prng_.Between(1ms, kAddressQuietStep), [this, index] { Tick(index); });
}

bool AddressBoxes::DoorAnswers(HostIndex index) const {
  const Host& host = world_.host(index);
  return host.powered && !host.killed_whole && world_.now() >= boxes_[index].door_down_until;
}

void AddressBoxes::OnStarted(Time, const Host& host) { StepAgent(host.index, true); }

void AddressBoxes::Tick(HostIndex index) {
  const Host& host = world_.host(index);
  if (host.Thinking()) {
    StepAgent(index, false);
  } else {
    StepKernel(index);
  }
  NoteFirstWord(index);
  const Box& box = boxes_[index];
  const bool busy = host.Thinking() && box.election && box.election->IsBusy();
  world_.At(world_.now() + (busy ? kAddressBusyStep : kAddressQuietStep), [this, index] { Tick(index); });
}

// The next agent begins with this metadata, so its first word claims what the kernel has.
void AddressBoxes::NoteFirstWord(HostIndex index) {
  const Box& box = boxes_[index];
  const AddressClaim claim{.state = box.term ? ClaimState::kHolding : ClaimState::kStarting,
                           .term = box.term.value_or(0)};
  AppendClaim(world_.host(index).meta.labels[kAddressLabel] = "", ip_, claim);
}

void AddressBoxes::StepKernel(HostIndex index) {
  const Host& host = world_.host(index);
  Box& box = boxes_[index];
  if (host.node == nullptr) box.election.reset();
  if (!host.powered || host.killed_whole) box.renewer = false;
  if (box.renewer && !DoorAnswers(index)) box.term.reset();
  if (box.renewer) box.renewed = std::max(box.renewed, world_.now() - kRenewerTakesOver);
  if (!host.powered || world_.now() - box.renewed > kAddressLifetime) box.term.reset();
}

AddressElection::Input AddressBoxes::InputOf(HostIndex index, const FloatingAddress& address, bool first) {
  const Host& host = world_.host(index);
  const Time now = world_.now();
  Box& box = boxes_[index];
  AddressElection::Input input{.address = address};
  if (now - host.born < world_.tunables().start_patience) input.ability = ClaimState::kStarting;
  if (first) return input;
  if (!DoorAnswers(index)) input.ability = ClaimState::kDoorDown;
  const Document* drain = host.node->FindDocument(DrainKey(host.disk.node));
  input.leaving = box.leaving = (drain != nullptr && !drain->IsTombstone()) ||
                                IsShuttingDown(*host.node->Members().at(host.disk.node).meta);
  input.greater_part = host.node->InGreaterPart();
  for (const auto& [id, member] : host.node->Members()) {
    if (id != host.disk.node)
      input.peers.push_back(
          {id, member.meta->name, member.state, member.state_since, ClaimOf(member.meta->labels, ip_)});
  }
  input.heard = std::exchange(box.heard, std::nullopt);
  if (now >= box.door_at) input.door = std::exchange(box.door, std::nullopt);
  if (now >= box.command_ends) {
    box.command_ends = kNever;
    input.command_end =
        prng_.Chance(0.8) ? Result<void>() : Fail(Reaction::kRetryLater, "the provider is busy");
    if (input.command_end->has_value()) provider_ = index;
  }
  return input;
}

void AddressBoxes::StepAgent(HostIndex index, bool first) {
  Host& host = world_.host(index);
  Box& box = boxes_[index];
  const Document* note = host.node->FindDocument(SecretKey(AddressNoteName(ip_)));
  const auto address = note == nullptr ? std::nullopt : ReadAddressNote(*note);
  if (!address) {
    box = {.door_down_until = box.door_down_until};
    return;
  }
  if (!box.election || box.life != host.life) {
    box = {.life = host.life, .term = box.term, .door_down_until = box.door_down_until};
    box.election.emplace(host.disk.node, host.born, box.term);
  }
  const AddressElection::Actions actions = box.election->Step(world_.now(), InputOf(index, *address, first));
  const AddressClaim claim = box.election->claim();
  box.term = claim.Holds() ? std::optional(claim.term) : std::nullopt;
  box.renewer = claim.Holds();
  box.renewed = world_.now();
  CarryOut(index, *address, actions);
  Labels labels = host.meta.labels;
  AppendClaim(labels[kAddressLabel] = "", ip_, claim);
  if (host.node->SayBox(std::move(labels), {}) && !first) world_.Feed(index, hs::Tick{});
  for (const Decision& decision : actions.decisions) {
    if (decision.kind == "address.taken") hooks_.takes(index, decision.cause);
    if (!first) world_.Feed(index, Happened{decision});
  }
}

std::optional<HostIndex> AddressBoxes::WhoAnswers(HostIndex asker) const {
  for (HostIndex other = 0; other < boxes_.size(); ++other) {
    if (other != asker && boxes_[other].term && world_.host(other).powered &&
        world_.network().OpenBothWays(asker, other))
      return other;
  }
  return std::nullopt;
}

void AddressBoxes::CarryOut(HostIndex index, const FloatingAddress& address,
                            const AddressElection::Actions& actions) {
  Box& box = boxes_[index];
  const Time now = world_.now();
  for (HostIndex other = 0; actions.announce && other < boxes_.size(); ++other) {
    if (other == index || !world_.network().Open(index, other)) continue;
    Box& hearer = boxes_[other];
    hearer.heard = {world_.host(index).meta.name};
    if (!world_.host(other).Thinking() && hearer.renewer) hearer.term.reset();
  }
  const std::optional<HostIndex> answers =
      actions.probe || actions.ask_door ? WhoAnswers(index) : std::nullopt;
  if (actions.probe && answers) box.heard = {world_.host(*answers).meta.name};
  if (actions.ask_door) {
    // With a provider the holder's own address is asked, else the floating one.
    const std::optional<HostIndex> door = address.has_command ? world_.IndexOf(actions.ask_door) : answers;
    const bool reached = door && world_.host(*door).powered && world_.network().OpenBothWays(index, *door);
    box.door = !reached             ? DoorAnswer::kSilent
               : DoorAnswers(*door) ? DoorAnswer::kAnswers
                                    : DoorAnswer::kRefuses;
    box.door_at = reached ? now : now + kSilentDoorTime;
  }
  if (!box.election->AwaitsCommand()) box.command_ends = kNever;
  if (!actions.run_command) return;
  box.command_ends = now + prng_.Between(50ms, 2s);
  hooks_.runs_command(index);
}

}  // namespace hs::sim
