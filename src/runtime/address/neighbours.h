// Announces an address to the local network, asks who has it, and hears other machines that claim it.
//
// IPv4: ARP announcements and probes (RFC 5227). IPv6: neighbour advertisements and solicitations (RFC 4861). Nothing blocks.
#pragma once

#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"
#include "runtime/address/interfaces.h"
#include "runtime/os/fd.h"

namespace hs {

struct NeighbourClaim {
  IpAddress ip;
  HardwareAddress hardware{};
  bool announces = false;  // else it answers a question
};

class Neighbours {
 public:
  // Needs CAP_NET_RAW. On a box without IPv6 only the calls for IPv6 fail.
  static Result<Neighbours> Open();

  Result<void> Announce(const IpAddress& ip, const BoxInterface& interface) const;
  Result<void> Probe(const IpAddress& ip, const BoxInterface& interface) const;
  // What has come since the last call, without what the box's own `interfaces` have sent.
  std::vector<NeighbourClaim> Hear(const std::vector<BoxInterface>& interfaces) const;

 private:
  Neighbours() = default;

  Fd arp_;
  Fd icmp_;
};

std::string HardwareText(const HardwareAddress& hardware);  // 02:00:5e:10:00:01

}  // namespace hs
