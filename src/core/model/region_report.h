// Defines a controller's summary of its region. All nodes get it, and other regions use it instead of that
// region's node reports.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/reason.h"
#include "core/model/member.h"
#include "core/model/plan.h"
#include "core/model/replica_address.h"
#include "core/model/report.h"

namespace hs {

// How many replicas of a service one node of a region has.
struct ServiceAtNode {
  NodeId node;
  std::uint32_t staying = 0;  // replicas planned on the node, healthy or not
  // Counts the replicas that are in the state kRunning and have an address, whether healthy or not.
  std::uint32_t running = 0;
  std::uint32_t well = 0;                   // running replicas that are not known to be unhealthy
  std::uint32_t draining = 0;               // replicas that get no new requests, and finish their open ones
  std::vector<ReplicaAddress> addresses{};  // the addresses of the replicas that are containers
  friend bool operator==(const ServiceAtNode&, const ServiceAtNode&) = default;
};

// Summarises a service's replicas in one region for the other regions.
struct ServiceInRegion {
  std::string service;
  std::uint32_t healthy = 0;
  std::uint32_t starting = 0;
  std::uint32_t draining = 0;
  // A serving replica in this region that is not about to stop, or zero if there is none. It shows other
  // regions that the service keeps running here.
  ReplicaId survivor;
  std::vector<ServiceAtNode> nodes;  // The list is sorted by node.
  friend bool operator==(const ServiceInRegion&, const ServiceInRegion&) = default;
};

// What the region leader assigns to one region: a number of each service's replicas (subject replicas.NAME),
// and a part of each replica limit and quota.
struct RegionShare {
  RegionId region = 0;
  std::vector<Allotment> allotments;  // The list is sorted by subject.
  friend bool operator==(const RegionShare&, const RegionShare&) = default;
};

// The part of a node's report that other regions need. To save space, live boxes whose excerpts are identical
// share one ReportExcerpt.
struct ReportExcerpt {
  std::vector<NodeId> boxes;  // The list is sorted.
  NodeReport report;          // Only the status of engines and mirrors is filled in.
  friend bool operator==(const ReportExcerpt&, const ReportExcerpt&) = default;
};

// The controller's report on its region. The fields after `levels` are empty while there is only one region.
struct RegionReport {
  RegionId region = 0;
  PlanStamp stamp;
  std::vector<Shortage> shortages;
  std::vector<Condition> pending;         // the changes still in progress; empty when steady
  std::vector<ServiceLevel> levels;       // The list is sorted by service.
  std::vector<ServiceInRegion> services;  // The list is sorted by service.
  // How much of each replica limit and quota the region's nodes hold in total, sorted by subject.
  std::vector<Allotment> held;
  // The region leader divides replicas and quotas among the regions. This stamp identifies the latest such
  // division that this region's nodes have applied.
  PlanStamp follows;
  // The replicas and quotas assigned to each region, sorted by region. Only the region leader sets this
  // field.
  std::vector<RegionShare> division;
  std::uint64_t division_sequence = 0;  // Rises with each change of `division` in the leader's term.
  // The digest of the documents that all the region's present nodes hold; 0: unknown.
  std::uint64_t documents = 0;
  std::vector<ReportExcerpt> excerpts;
  std::vector<std::string> in_use{};  // the scale-to-zero services recently used in the region; sorted
  friend bool operator==(const RegionReport&, const RegionReport&) = default;
};

}  // namespace hs
