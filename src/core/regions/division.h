// Divides each service's replicas among the regions. It runs on the region leader.
//
// Missing replicas are assigned at once. To rebalance, one region first gets an extra replica, and another
// gives one up only when the new one is healthy.
//
// Invariants:
//  1. A region's share is the number of a service's replicas that it should run. When no change is in
//     progress, the shares add up to the service's desired replica count.
//  2. A region's share is lowered only if enough healthy replicas remain in the cluster, or if the removed
//     replicas are unhealthy. So no replica stops before its successor is healthy.
//  3. A newly seen region's share is the replicas that it already has. So a split, a merge or a new region
//     leader moves nothing.
//  4. Only one replica of a service moves between regions at a time, and only while the whole service is
//     healthy. No move for balance begins while a box is suspected. If the new replica does not become
//     healthy, the move is undone, and is retried only after a pause.
//
// placement/outlook.h computes the target distribution. control/allotments.h splits the replica limits and
// quotas.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/model/member.h"

namespace hs {

// A replica count for each region. A missing region counts as 0.
using CountByRegion = std::map<RegionId, std::uint32_t>;

struct ServiceToDivide {
  std::string name;
  std::uint32_t wanted = 0;
  CountByRegion target;   // the ideal number of replicas in each region; the sum is `wanted`
  CountByRegion staying;  // how many replicas each region plans to keep, according to its report
  CountByRegion healthy;  // The healthy replicas among those that each region plans to keep.
  CountByRegion missing;  // how many of its assigned replicas each region cannot place
  bool movable = true;
  // How long to wait before replacing the replicas of a region that has become unreachable. The region may
  // still be running behind a network partition, and needs this time to stop its replicas.
  Duration hold{};
};

struct DivisionInput {
  Time now;
  const std::vector<RegionId>& regions;
  const std::vector<ServiceToDivide>& services;
  std::int64_t moves_at_once = 0;  // the limit on concurrent moves, over all services
  Duration pause{};                // the minimum time between two moves of one service
  Duration deadline{};             // the time that a moved replica has to become healthy
  // A box is suspected. The targets leave it out, and change again as soon as it answers.
  bool has_suspect = false;
};

class Division {
 public:
  // Updates each region's replica counts, and returns descriptions of the changes in progress.
  std::vector<std::string> Step(const DivisionInput& input);
  // Forgets the regions' replica counts. Call it when this node stops being the region leader.
  void Close() { services_.clear(); }

  const CountByRegion* SharesOf(const std::string& service) const;
  Time NextDeadline() const { return look_again_at_; }

 private:
  struct Entry {
    CountByRegion told;
    bool moving = false;
    RegionId moving_to = 0;
    Time moving_since{};
    Time not_before{};  // the earliest time of the next move
    Time hold_until{};
  };
  void Settle(const DivisionInput& input, const ServiceToDivide& service, Entry& entry);
  void Lower(const ServiceToDivide& service, Entry& entry);
  void Raise(const ServiceToDivide& service, Entry& entry);
  void Shift(const ServiceToDivide& service, Entry& entry);
  void Move(const DivisionInput& input, const ServiceToDivide& service, Entry& entry);

  std::map<std::string, Entry> services_;
  std::int64_t moves_ = 0;  // the number of moves in progress
  Time look_again_at_ = kNever;
};

}  // namespace hs
