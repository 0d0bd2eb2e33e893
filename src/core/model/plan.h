// Defines a controller's plan: which box runs which replicas, each service's replica count, and the
// shortages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/reason.h"
#include "base/time.h"
#include "core/model/member.h"
#include "core/model/workload.h"

namespace hs {

struct PlanStamp {
  Term term = 0;
  NodeId controller;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const PlanStamp&, const PlanStamp&) = default;
};

struct Assignment {
  ReplicaId replica;
  std::string service;
  SpecHash spec;
  // If this is zero, `replica` should run. Otherwise `replica` must stop as soon as its node sees that the
  // replica `stop_survivor` is healthy. To stop without waiting for a successor, as in a scale-down,
  // `stop_survivor` is set to `replica` itself.
  ReplicaId stop_survivor;
  std::string cause;  // Explains why the replica was placed on this node, or why it stops.
  // In a move, the old replica, which stops once `replica` is healthy. Zero otherwise.
  ReplicaId replaces{};
  // If `replica` stops before a new version starts, that version. The order may overtake the version's document.
  SpecHash stops_for{};
  friend bool operator==(const Assignment&, const Assignment&) = default;
};

// One node's part of a service's replica limit or of a quota. During a network partition, each side may use
// only the sum of its nodes' parts (control/allotments.h).
struct Allotment {
  std::string subject;
  std::uint64_t amount = 0;  // in the subject's unit: replicas, millicores, MiB
  friend bool operator==(const Allotment&, const Allotment&) = default;
};

// Lists the replicas that the region's controller assigns to one node. Omitting a replica never stops it.
struct PlanSlice {
  RegionId region = 0;
  // The version of this slice. Its sequence number is that of the last plan that changed the slice.
  PlanStamp stamp;
  std::uint64_t members_digest = 0;
  NodeId node;
  std::vector<Assignment> assignments;  // The list is sorted by replica.
  std::vector<Allotment> allotments;    // the node's quota shares from now on; sorted by subject
  friend bool operator==(const PlanSlice&, const PlanSlice&) = default;
};

// The reason why replicas cannot be placed.
enum class ShortOf : std::uint8_t {
  kRoom = 0,      // The eligible boxes lack capacity.
  kFitting = 1,   // Too few boxes meet the placement constraints.
  kMaximum = 2,   // The service has reached its own quota or maximum.
  kQuota = 3,     // The quota for all services is used up.
  kVersion = 4,   // No resource is short: the new version is unhealthy, and its rollout has stopped.
  kMajority = 5,  // The service has `x-singleton: pause`, and this side of a partition has no majority.
  kVolume = 6,    // The box with the service's volume is unavailable.
};
// Returns "room", "fitting-boxes", "maximum", "quota", "version", "majority" or "volume".
const char* ToString(ShortOf of);

// Describes wanted replicas that cannot be placed now.
struct Shortage {
  std::string service;
  std::uint32_t missing = 0;
  std::string reason;
  ShortOf of = ShortOf::kRoom;
  // The text of `reason` without its opening words, which give the number of replicas. It is empty if
  // `reason` does not open with such a number.
  std::string limit = {};
  // The memory that the best box lacks for one more replica, by measured use. 0: memory is not what is short.
  std::uint64_t memory_missing_bytes = 0;
  friend bool operator==(const Shortage&, const Shortage&) = default;
};

// The cluster is steady when it has a controller, all live nodes have acknowledged the plan and hold the same
// documents, and no replica starts or drains. Replicas that cannot be placed do not prevent that.
struct SteadyState {
  bool steady = false;
  Time since{};                    // when `steady` last changed
  std::vector<Condition> pending;  // why the cluster is not steady; empty if it is
  std::vector<Shortage> shortages;
};

// The controller's scaling decision for a service: the desired number of replicas, and the number that
// capacity and quotas allow.
struct ServiceLevel {
  std::string service;
  std::uint32_t wanted = 0;
  // The replicas granted, which are fewer than wanted if capacity or a quota runs out.
  std::uint32_t granted = 0;
  double per_replica_s = 0;  // requests a second one replica is known to carry; 0: not learned yet
  std::string cause;         // a message with the measurements behind the decision
  SleepState sleep = SleepState::kAwake;
  Reason reason = {};  // of `cause`
  friend bool operator==(const ServiceLevel&, const ServiceLevel&) = default;
};

}  // namespace hs
