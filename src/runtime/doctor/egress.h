// By which interface this box sends to an address. Asks the kernel's routes; nothing is sent.
#pragma once

#include <optional>
#include <string>

#include "base/endpoint.h"

namespace hs::doctor {

struct Egress {
  std::string interface;
  int mtu = 0;  // as configured for the route or the interface, without what ICMP has taught the kernel
};
// Nothing: there is no route.
std::optional<Egress> EgressTo(const IpAddress& ip);

}  // namespace hs::doctor
