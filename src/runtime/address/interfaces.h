// The box's network interfaces, and floating addresses on them.
//
// A floating address is a single host (/32 or /128), deprecated, and lives for kAddressLifetime. So it adds no route, and the
// kernel prefers the box's own addresses as a source. Its metric holds the term of its claim, which thus outlives the agent
// without a disk. Addresses without all these marks belong to other programs, and are never changed.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"
#include "core/address/floating_address.h"

namespace hs {

using HardwareAddress = std::array<std::uint8_t, 6>;

struct BoxInterface {
  int index = 0;
  bool works = false;           // up, with a carrier, and neither loopback nor the bridge of containers
  bool has_neighbours = false;  // Ethernet with ARP
  HardwareAddress hardware{};
};

struct InterfaceAddress {
  int interface = 0;
  IpAddress ip;
  bool global = false;                // by its scope
  std::optional<std::uint32_t> term;  // only a floating address has one
};

struct HeldAddress {
  IpAddress ip;
  int interface = 0;
  std::uint32_t term = 0;
  friend bool operator==(const HeldAddress&, const HeldAddress&) = default;
};

Result<std::vector<BoxInterface>> ListInterfaces();
// In the kernel's order.
Result<std::vector<InterfaceAddress>> ListInterfaceAddresses();

// The working interface that has an address of its own in the network of `address`; null: none. A routed address goes to
// the interface of `own`, or else to the first one with a global address.
const BoxInterface* InterfaceFor(const FloatingAddress& address, const IpAddress& own,
                                 const std::vector<BoxInterface>& interfaces,
                                 const std::vector<InterfaceAddress>& addresses);

// Adds or renews it, and removes it from other interfaces.
Result<void> PutFloating(const HeldAddress& held);
// From all interfaces. It is no error when it is on none.
Result<void> RemoveFloating(const IpAddress& ip);

// AdvertisedFor(), but never a floating address. The kernel chooses one where the interface has no other of its family.
Endpoint OwnEndpointFor(const Endpoint& listen);

}  // namespace hs
