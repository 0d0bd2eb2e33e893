// What one node says of itself and of the ways to others.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/flat_map.h"
#include "base/ids.h"
#include "base/reason.h"
#include "base/time.h"
#include "core/model/engine.h"
#include "core/model/member.h"
#include "core/model/mirror.h"
#include "core/model/plan.h"
#include "core/model/workload.h"

namespace hs {

// A role that a node has, since when, and why it and not another.
struct RoleHeld {
  Role role = Role::kWorker;
  WallMs since_ms = 0;
  std::string cause;
  friend bool operator==(const RoleHeld&, const RoleHeld&) = default;
};

// What one node says about itself.
struct NodeReport {
  std::vector<ReplicaStatus> replicas;     // sorted by id
  PlanStamp plan;                          // last slice applied
  std::vector<Digest> bundles;             // held complete; sorted
  std::string door_error;                  // empty: the door is as it should be
  std::vector<std::string> door_services;  // that alone `door_error` concerns; empty: it concerns all
  std::string containment;                 // empty: cgroups hold whole process trees; else what does instead
  std::vector<Allotment> allotments;       // held now; sorted by subject
  std::vector<Condition> troubles;         // what it was told and cannot do; sorted
  std::vector<RoleHeld> roles;             // sorted by role
  std::vector<MirrorStatus> mirrors;       // of which it has a copy; sorted by id
  std::vector<EngineStatus> engines;       // of which it runs a member, or cannot; sorted by engine
  std::vector<std::string> in_use{};       // services that may sleep and were used here within `idle`; sorted
  friend bool operator==(const NodeReport&, const NodeReport&) = default;
};

// What a replica on a box without an agent says about itself by its port.
enum class WorkVerdict : std::uint8_t { kUnknown = 0, kAnswering = 1, kRefused = 2, kSilent = 3 };

// The report of one node, as somebody else knows it.
struct ObservedReport {
  const NodeReport* report = nullptr;  // never null
  std::uint32_t boot = 0;              // of the agent's life that made it
};
using NodeReports = FlatMap<NodeId, ObservedReport>;

// A peer that its teller and the peer do not reach directly both ways, though a relay does.
struct ReachException {
  NodeId peer;
  bool heard = false;               // yet what the peer sends arrives directly: only the way to it is cut
  std::vector<NodeId> relays;       // the way round: one, or two
  std::uint32_t round_trip_us = 0;  // over them, when this was told
  friend bool operator==(const ReachException&, const ReachException&) = default;
};

// Whom a node does not reach directly. Reaching everybody is the normal case and is told by no record at all.
struct ReachReport {
  std::vector<ReachException> exceptions;  // sorted by peer
  // A cut between large groups: the peers are those that this other node lists, and none is listed here.
  NodeId same_as;
  std::uint64_t peers_hash = 0;  // of those peers: while it differs from the other's, nothing is known
  friend bool operator==(const ReachReport&, const ReachReport&) = default;
};

}  // namespace hs
