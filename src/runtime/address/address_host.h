// Carries out the work on this box's floating addresses (core/box/box_addresses.h): the kernel, the network, doors, commands.
//
// It has no timer and no callback on a socket. Destroying it leaves the addresses to the renewer (renewer.h), and the next agent
// adopts them from the kernel.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/box/contract.h"
#include "runtime/address/address_command.h"
#include "runtime/address/door_probe.h"
#include "runtime/address/interfaces.h"
#include "runtime/address/neighbours.h"
#include "runtime/address/renewer.h"

namespace hs {

class AddressHost {
 public:
  struct Options {
    std::string name;
    IpAddress own;  // as advertised
    Endpoint door;  // as it listens; port 0: none
    std::string program;
    std::string socket_path;
  };

  explicit AddressHost(Options options);

  // But for `door_has_services`, which the caller knows.
  AddressesSeen Look(Time now, const LookAtAddresses& look);
  AddressesKept Keep(Time now, const KeepAddresses& keep);

 private:
  struct UnderWay {
    std::optional<DoorProbe> door_probe;
    std::optional<AddressCommand> command;
  };

  const BoxInterface* InterfaceOf(const FloatingAddress& address) const;
  void Hold(std::vector<HeldAddress> held, std::uint16_t door_port, AddressesKept& kept);
  Result<void> CarryOut(Time now, const AddressWork& work);

  const Options options_;
  std::map<IpAddress, UnderWay> under_way_;

  Time interfaces_seen_{};
  std::vector<BoxInterface> interfaces_;
  std::vector<InterfaceAddress> addresses_;
  std::optional<Result<Neighbours>> neighbours_;  // while there are addresses

  RenewerLink renewer_;
  std::string renewer_error_;
  std::vector<HeldAddress> held_;
  std::optional<Time> renewed_;  // none: nothing was kept yet
};

}  // namespace hs
