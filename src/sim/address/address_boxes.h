// One floating address on the simulated boxes: carries out the work of each Box, with a kernel, a door and a provider.
//
// The kernel has the address while the Box holds it. Without an agent the renewer keeps it until the door fails or another
// machine announces it. Announcements and probes cross every wire that is open; they take no detours.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/address/address_election.h"
#include "sim/world.h"

namespace hs::sim {

class AddressBoxes : public Watcher {
 public:
  struct Box {
    std::optional<std::uint32_t> term;  // the kernel has the address
    Time renewed{};
    bool renewer = false;
    Time door_down_until{};
    std::uint32_t power_losses = 0;

    // On their way to the election.
    std::optional<AddressElection::Heard> heard;
    std::optional<AddressElection::DoorAnswer> door;
    Time door_at{};
    Time command_ends = kNever;
  };
  struct Hooks {
    std::function<void(HostIndex, const std::string& cause)> takes;
    std::function<void(HostIndex)> runs_command;
  };

  // Watches the world from now on. The address counts on a box once it has its note.
  AddressBoxes(World& world, const IpAddress& ip, Prng prng, Hooks hooks);

  void OnBoot(const Host& host, BoxBoot& boot) override;
  void OnOutput(Time now, const Host& host, const Output& output) override;
  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;

  const Box& box(HostIndex index) const { return boxes_[index]; }
  bool DoorAnswers(HostIndex index) const;
  // Its agent knows that the box is drained or shuts down.
  bool IsLeaving(HostIndex index) const;
  // As its agent publishes it.
  std::optional<AddressClaim> ClaimOn(HostIndex index) const;
  void FailDoor(HostIndex index, Time until) { boxes_[index].door_down_until = until; }
  // The box of the last command that succeeded.
  std::optional<HostIndex> provider_routes_to() const { return provider_; }

 private:
  void EachLook();
  void StepKernel(HostIndex index);
  AddressesSeen Look(HostIndex index, const std::vector<FloatingAddress>& addresses);
  void CarryOut(HostIndex index, const AddressWork& work);
  // Another box that has the address, and answers this one.
  std::optional<HostIndex> WhoAnswers(HostIndex asker) const;

  World& world_;
  const IpAddress ip_;
  Prng prng_;
  Hooks hooks_;
  std::vector<Box> boxes_;
  std::optional<HostIndex> provider_;
};

}  // namespace hs::sim
