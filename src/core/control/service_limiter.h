// Decides everything that a box's door needs to keep one service at its capacity: the places of each replica, the room
// of the queue, and the order of the kinds. It composes request_kinds.h, limit.h and queue_room.h.
//
// Invariant: each replica has at least one place for work, beside its streams.
//
// Pure. Does not know of HAProxy.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/control/limit.h"
#include "core/control/queue_room.h"
#include "core/control/request_kinds.h"

namespace hs {

struct ReplicaRequests {
  double inside = 0;       // without streams
  double queued = 0;       // those of the service's queue that wait for this very replica, by a sticky cookie
  double streams = 0;      // as KindTick::streams
  double new_streams = 0;  // by how many they have risen since the last look
  bool serves = true;      // It gets new requests.
};

struct ReplicaPlaces {
  std::uint32_t places = 0;  // the most requests that it may have open, of any kind
  double lasting = 0;        // its part of KindsShare::lasting
  double overdue = 0;        // its part of KindsShare::overdue
};

struct ServiceLimits {
  std::vector<ReplicaPlaces> replicas{};  // in the order in which they were given
  std::uint32_t room = kRoomAtFirst;
  KindsShare share{};
};

class ServiceLimiter {
 public:
  // Call this about ten times a second while the service has requests.
  ServiceLimits Step(Time now, const KindsTick& tick, std::span<const ReplicaRequests> replicas);

  RequestKinds& kinds() { return kinds_; }

 private:
  RequestKinds kinds_;
  ConcurrencyLimit limit_;
  QueueRoom room_;
  Time echo_ends_{};  // kOverloadEcho
};

}  // namespace hs
