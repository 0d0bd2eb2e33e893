#include "sim/address/addresses.h"

#include <algorithm>
#include <utility>

#include "core/intent/keys.h"

namespace hs::sim {
namespace {

constexpr Duration kAddressLookEvery = 50ms;
// News of a fault that has ended may still be on its way for this long. Links that stalled deliver late.
constexpr Duration kAddressNewsTime = kStallTimeout;
constexpr Duration kAddressAgentAwayMax = 55s;  // after a minute the address may move
constexpr Duration kAddressSettleMax = 120s;    // the command's pauses grow to 30 s
constexpr Duration kAddressStaysFor = 8s;

FloatingAddress SimulatedAddress(bool has_command) {
  return {.ip = IpAddress::V4(192, 0, 2, 10), .bits = 24, .has_command = has_command};
}

}  // namespace

Addresses::Addresses(World& world, Ledger& ledger, Prng prng, bool has_command,
                     std::map<std::string, std::uint64_t>& counts)
    : world_(world),
      prng_(prng),
      has_command_(has_command),
      counts_(counts),
      boxes_(world, SimulatedAddress(has_command).ip, prng_.Fork(),
             {.takes = [this](HostIndex taker, const std::string& cause) { CheckTake(taker, cause); },
              .runs_command =
                  [this](HostIndex index) {
                    ++counts_["address commands"];
                    if (lesser_.contains(index))
                      Violate(world_.host(index).meta.name + " runs the command in the lesser part");
                  }}),
      unfit_at_(world.size()),
      thought_at_(world.size()),
      cut_at_(world.size() * world.size()) {
  const SecretDoc note = AddressNote(SimulatedAddress(has_command));
  const SecretDoc command{AddressCommandName(SimulatedAddress(has_command).ip), "route", note.mark};
  ledger.Write(0, {{SecretKey(command.name), command}, {SecretKey(note.name), note}});
  Look();
}

void Addresses::Violate(const std::string& what) {
  if (violations_.size() >= 5) return;
  violations_.push_back(std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) +
                        " s: the floating address: " + what);
}

void Addresses::Look() {
  const Time now = world_.now();
  for (HostIndex index = 0; index < world_.size(); ++index) {
    const AddressBoxes::Box& box = boxes_.box(index);
    if (world_.host(index).Thinking()) thought_at_[index] = now;
    if (!box.term || boxes_.IsLeaving(index) || !boxes_.DoorAnswers(index) ||
        now - thought_at_[index] > kAddressAgentAwayMax)
      unfit_at_[index] = now;
    for (HostIndex other = 0; other < world_.size(); ++other) {
      if (!world_.network().OpenBothWays(index, other)) cut_at_[index * world_.size() + other] = now;
    }
  }
  world_.At(now + kAddressLookEvery, [this] { Look(); });
}

void Addresses::CheckTake(HostIndex taker, const std::string& cause) {
  ++counts_["address takeovers"];
  const Time calm_since = world_.now() - kAddressNewsTime;
  for (const HostIndex holder : Holders()) {
    if (holder == taker || unfit_at_[holder] > calm_since ||
        cut_at_[taker * world_.size() + holder] > calm_since)
      continue;
    // What has changed since the last look.
    if (boxes_.IsLeaving(holder) || !boxes_.DoorAnswers(holder) ||
        !world_.network().OpenBothWays(taker, holder))
      continue;
    Violate(world_.host(taker).meta.name + " takes it from " + world_.host(holder).meta.name +
            ", whose door answers: " + cause);
  }
}

std::vector<HostIndex> Addresses::Holders() const {
  std::vector<HostIndex> holders;
  for (HostIndex index = 0; index < world_.size(); ++index) {
    if (boxes_.box(index).term && world_.host(index).powered) holders.push_back(index);
  }
  return holders;
}

bool Addresses::IsSettled() const {
  const std::vector<HostIndex> holders = Holders();
  if (holders.size() != 1 || !boxes_.DoorAnswers(holders.front())) return false;
  const auto claim = boxes_.ClaimOn(holders.front());
  if (!claim || claim->state != ClaimState::kHolding || claim->untold) return false;
  return !has_command_ || boxes_.provider_routes_to() == holders.front();
}

bool Addresses::AwaitSettled(const std::string& when) {
  if (world_.RunUntilTrue(kAddressSettleMax, [this] { return IsSettled(); })) return true;
  std::string holders;
  for (const HostIndex holder : Holders()) holders += " " + world_.host(holder).meta.name;
  const auto routed = boxes_.provider_routes_to();
  Violate(when + " it is held by" + (holders.empty() ? " no box" : holders) +
          (routed ? ", and routed to " + world_.host(*routed).meta.name : ""));
  return false;
}

void Addresses::Drill() {
  if (!AwaitSettled("at first")) return;
  world_.RunFor(kAddressStaysFor);
  const HostIndex holder = Holders().front();
  const HostIndex other = (holder + 1 + prng_.Below(world_.size() - 1)) % world_.size();
  const std::uint64_t taken = counts_["address takeovers"];
  world_.KillAgent(holder);
  world_.RunFor(prng_.Between(100ms, 12s));
  world_.StartAgent(holder);
  world_.RunUntilTrue(kAddressSettleMax, [this] { return Converged(world_, false); });
  world_.PowerOff(other);
  world_.RunFor(prng_.Between(100ms, 5s));
  world_.HealEverything();
  world_.RunUntilTrue(kAddressSettleMax, [this] { return Converged(world_, false); });
  if (counts_["address takeovers"] != taken)
    Violate("it moves when its agent restarts or another box reboots");
  if (!AwaitSettled("after a restart of its agent")) return;
  world_.RunFor(kAddressStaysFor);
  if (world_.size() >= 3 && IsSettled()) CutHolderOff(Holders().front());
}

void Addresses::CutHolderOff(HostIndex holder) {
  std::set<HostIndex> lesser{holder};
  for (std::size_t more = prng_.Below((world_.size() - 1) / 2); more > 0; --more)
    lesser.insert(prng_.Below(world_.size()));
  std::vector<std::pair<HostIndex, HostIndex>> cuts;
  for (const HostIndex inside : lesser) {
    for (HostIndex outside = 0; outside < world_.size(); ++outside) {
      if (!lesser.contains(outside)) cuts.insert(cuts.end(), {{inside, outside}, {outside, inside}});
    }
  }
  world_.CutWires(cuts);
  const auto greater_has_it = [&] {
    return std::ranges::any_of(Holders(), [&](HostIndex index) { return !lesser.contains(index); });
  };
  if (!world_.RunUntilTrue(kAddressSettleMax, greater_has_it))
    Violate("the greater part of a cut does not take it");
  // No box knows of a cut at once. Afterwards the holder's door fails, so that its part has a reason to run the command.
  const auto noticed = [&] {
    return std::ranges::none_of(lesser,
                                [&](HostIndex index) { return world_.host(index).node->InGreaterPart(); });
  };
  if (!world_.RunUntilTrue(kAddressSettleMax, noticed))
    Violate("the lesser part of a cut takes itself for the greater one");
  lesser_ = lesser;
  boxes_.FailDoor(holder, world_.now() + 1s);
  world_.RunFor(kAddressStaysFor);
  lesser_.clear();
  world_.MendWires(cuts);
  world_.RunUntilTrue(kAddressSettleMax, [this] { return Converged(world_, false); });
  if (AwaitSettled("after a cut") && lesser.contains(Holders().front()))
    Violate("it returns to the lesser part of a cut");
  ++counts_["address cuts"];
}

void Addresses::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(3s, 30s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    const std::vector<HostIndex> holders = Holders();
    const HostIndex victim =
        holders.empty() || prng_.Chance(0.3) ? prng_.Below(world_.size()) : holders.front();
    boxes_.FailDoor(victim, std::min(end, world_.now() + prng_.Between(400ms, 10s)));
    Schedule(end);
  });
}

void Addresses::Settle() {
  if (!AwaitSettled("after the faults")) return;
  const std::vector<HostIndex> holders = Holders();
  if (world_.RunUntilTrue(kAddressStaysFor, [&] { return Holders() != holders; }))
    Violate("it moves after the faults");
}

}  // namespace hs::sim
