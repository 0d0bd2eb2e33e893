// Finds what an overloaded service probably waits for.
//
// The candidates are the services that it calls, directly or through others. Calls are known from `depends_on`
// and from counted connections. CPU use and queues show which candidate is busy. A lock or a slow disk does not
// show, so without such a sign the answer says that it is a guess.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/model/document.h"
#include "core/model/load.h"
#include "core/model/member.h"
#include "core/model/report.h"

namespace hs {

struct BottleneckFacts {
  const std::vector<DesiredService>& services;  // sorted by name
  const std::vector<ServiceLoad>& loads;        // sorted by service
  std::span<const CallLoad> calls;
  bool has_full_boxes = false;  // The boxes of most of the service's replicas have no CPU left.
};

struct Bottleneck {
  // The service itself if it lacks CPU. It is empty for something outside the cluster.
  std::string service;
  std::string words;  // "It waits for db, which uses 1.9 CPU cores"
};

Bottleneck FindBottleneck(const DesiredService& service, const BottleneckFacts& facts);

// Returns the services that call one with a computing replica, directly or through others. Only present members count.
std::set<std::string> CallersOfComputingServices(const std::vector<DesiredService>& services,
                                                 std::span<const CallLoad> calls, const NodeReports& reports,
                                                 const MemberTable& members);

// Returns whether `replicas` on this box are short of CPU, if each uses `cores_each`. Replicas that use
// next to nothing of a full box wait for something else.
bool IsShortOfCpu(const NodeLoad& box, double replicas, double cores_each);

}  // namespace hs
