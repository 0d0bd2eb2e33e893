// One floating address on the simulated boxes: what runtime/address does around core/address, with a kernel, a door and a provider.
//
// The kernel has the address while the election holds it. Without an agent the renewer keeps it until the door fails or another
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
    std::optional<AddressElection> election;  // of the agent that runs
    std::uint32_t life = 0;                   // of that agent
    std::optional<std::uint32_t> term;        // the kernel has the address
    Time renewed{};
    bool renewer = false;
    Time door_down_until{};
    bool leaving = false;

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

  void OnStarted(Time now, const Host& host) override;

  const Box& box(HostIndex index) const { return boxes_[index]; }
  bool DoorAnswers(HostIndex index) const;
  void FailDoor(HostIndex index, Time until) { boxes_[index].door_down_until = until; }
  // The box of the last command that succeeded.
  std::optional<HostIndex> provider_routes_to() const { return provider_; }

 private:
  void Tick(HostIndex index);
  void StepAgent(HostIndex index, bool first);
  void StepKernel(HostIndex index);
  void NoteFirstWord(HostIndex index);
  AddressElection::Input InputOf(HostIndex index, const FloatingAddress& address, bool first);
  void CarryOut(HostIndex index, const FloatingAddress& address, const AddressElection::Actions& actions);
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
