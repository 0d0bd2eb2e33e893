#include "sim/address/address_boxes.h"

#include <algorithm>
#include <utility>

#include "core/intent/keys.h"
#include "core/model/shutdown_label.h"

namespace hs::sim {
namespace {

using DoorAnswer = AddressElection::DoorAnswer;

constexpr Duration kKernelLook = 100ms;
constexpr Duration kSilentDoorTime = 1200ms;
constexpr Duration kRenewerTakesOver = 1s;

}  // namespace

AddressBoxes::AddressBoxes(World& world, const IpAddress& ip, Prng prng, Hooks hooks)
    : world_(world), ip_(ip), prng_(prng), hooks_(std::move(hooks)), boxes_(world.size()) {
  for (HostIndex index = 0; index < world.size(); ++index)
    boxes_[index].power_losses = world.host(index).power_losses;
  world.Watch(this);
  EachLook();
}

bool AddressBoxes::DoorAnswers(HostIndex index) const {
  const Host& host = world_.host(index);
  return host.powered && !host.killed_whole && world_.now() >= boxes_[index].door_down_until;
}

bool AddressBoxes::IsLeaving(HostIndex index) const {
  const Host& host = world_.host(index);
  if (!host.Running()) return false;
  const Document* drain = host.node->FindDocument(DrainKey(host.disk.node));
  return (drain != nullptr && !drain->IsTombstone()) ||
         IsShuttingDown(*host.node->Members().at(host.disk.node).meta);
}

std::optional<AddressClaim> AddressBoxes::ClaimOn(HostIndex index) const {
  const Host& host = world_.host(index);
  return host.Running() ? ClaimOf(host.node->Members().at(host.disk.node).meta->labels, ip_) : std::nullopt;
}

void AddressBoxes::OnBoot(const Host& host, BoxBoot& boot) {
  StepKernel(host.index);
  Box& box = boxes_[host.index];
  box.heard.reset();
  box.door.reset();
  box.command_ends = kNever;
  std::vector<Document> documents;
  for (const auto& [key, document] : host.disk.documents) documents.push_back(document);
  boot.addresses = Look(host.index, AddressesAmong(documents));
}

void AddressBoxes::OnOutput(Time, const Host& host, const Output& output) {
  const auto* emit = std::get_if<EmitEvent>(&output);
  if (emit != nullptr && emit->event.kind == "address.taken") hooks_.takes(host.index, emit->event.cause);
}

void AddressBoxes::OnEffect(Time now, const Host& host, const BoxOutput& output) {
  if (const auto* look = std::get_if<LookAtAddresses>(&output))
    world_.Answer(host.index, Look(host.index, look->addresses));
  const auto* keep = std::get_if<KeepAddresses>(&output);
  if (keep == nullptr) return;
  Box& box = boxes_[host.index];
  box.term = keep->rows.empty() ? std::nullopt : keep->rows.front().term;
  box.renewer = box.term.has_value();
  box.renewed = now;
  if (keep->rows.empty()) return;
  CarryOut(host.index, keep->rows.front());
  world_.Answer(host.index, AddressesKept{});
}

void AddressBoxes::EachLook() {
  for (HostIndex index = 0; index < world_.size(); ++index) {
    if (!world_.host(index).Thinking()) StepKernel(index);
  }
  world_.At(world_.now() + kKernelLook, [this] { EachLook(); });
}

void AddressBoxes::StepKernel(HostIndex index) {
  const Host& host = world_.host(index);
  Box& box = boxes_[index];
  const bool lost_power = std::exchange(box.power_losses, host.power_losses) != host.power_losses;
  if (lost_power || host.killed_whole) box.renewer = false;
  if (box.renewer && !DoorAnswers(index)) box.term.reset();
  if (box.renewer) box.renewed = std::max(box.renewed, world_.now() - kRenewerTakesOver);
  if (lost_power || world_.now() - box.renewed > kAddressLifetime) box.term.reset();
}

AddressesSeen AddressBoxes::Look(HostIndex index, const std::vector<FloatingAddress>& addresses) {
  AddressesSeen seen{.door_refuses = !DoorAnswers(index), .door_has_services = true};
  if (addresses.empty()) return seen;
  Box& box = boxes_[index];
  AddressSeen& row = seen.rows.emplace_back(AddressSeen{.address = addresses.front(), .term = box.term});
  row.heard = std::exchange(box.heard, std::nullopt);
  if (world_.now() >= box.door_at) row.door = std::exchange(box.door, std::nullopt);
  if (world_.now() >= box.command_ends) {
    box.command_ends = kNever;
    row.command_end =
        prng_.Chance(0.8) ? Result<void>() : Fail(Reaction::kRetryLater, "the provider is busy");
    if (row.command_end->has_value()) provider_ = index;
  }
  return seen;
}

std::optional<HostIndex> AddressBoxes::WhoAnswers(HostIndex asker) const {
  for (HostIndex other = 0; other < boxes_.size(); ++other) {
    if (other != asker && boxes_[other].term && world_.host(other).powered &&
        world_.network().OpenBothWays(asker, other))
      return other;
  }
  return std::nullopt;
}

void AddressBoxes::CarryOut(HostIndex index, const AddressWork& work) {
  Box& box = boxes_[index];
  const Time now = world_.now();
  for (HostIndex other = 0; work.announce && other < boxes_.size(); ++other) {
    if (other == index || !world_.network().Open(index, other)) continue;
    Box& hearer = boxes_[other];
    hearer.heard = {world_.host(index).meta.name};
    if (!world_.host(other).Thinking() && hearer.renewer) hearer.term.reset();
  }
  const std::optional<HostIndex> answers = work.probe || work.ask_door ? WhoAnswers(index) : std::nullopt;
  if (work.probe && answers) box.heard = {world_.host(*answers).meta.name};
  if (work.ask_door) {
    // With a provider the holder's own address is asked, else the floating one.
    const std::optional<HostIndex> door =
        work.address.has_command ? world_.IndexAt(work.ask_door.ip) : answers;
    const bool reached = door && world_.host(*door).powered && world_.network().OpenBothWays(index, *door);
    box.door = !reached             ? DoorAnswer::kSilent
               : DoorAnswers(*door) ? DoorAnswer::kAnswers
                                    : DoorAnswer::kRefuses;
    box.door_at = reached ? now : now + kSilentDoorTime;
  }
  if (!work.awaits_command) box.command_ends = kNever;
  if (!work.command) return;
  box.command_ends = now + prng_.Between(50ms, 2s);
  hooks_.runs_command(index);
}

}  // namespace hs::sim
