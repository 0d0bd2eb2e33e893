// Tries a door without sending a request, so that nothing is counted or logged. Nothing blocks for long.
#pragma once

#include <cstdint>
#include <optional>

#include "base/endpoint.h"
#include "base/time.h"
#include "core/address/address_election.h"
#include "runtime/os/fd.h"

namespace hs {

// Connects, closes its own direction, and waits until HAProxy closes the other one. A connection alone proves nothing,
// because the kernel accepts it also for a process that hangs.
class DoorProbe {
 public:
  DoorProbe(Time now, const Endpoint& door);

  // Nothing: not known yet.
  std::optional<AddressElection::DoorAnswer> Poll(Time now);

 private:
  Fd socket_;
  Time deadline_;
  int error_ = 0;  // of connect(2)
  bool connected_ = false;
};

// Whether this box refuses connections to a port on loopback.
bool IsRefusedHere(std::uint16_t port, bool v4);

}  // namespace hs
