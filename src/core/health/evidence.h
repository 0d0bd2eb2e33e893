// Is the work of a box without an agent still there? Asked of its ports, again and again, while the agent is
// down.
//
// Intuition: the doorman is gone. Ring at every flat: who answers lives; a bell that is cut off means that
// the flat is empty; when the house door and all the flats are cut off, the house is.
//
// Invariants:
//  1. A refusal is evidence, a time-out is none: it leaves the verdict at unknown. Only where all ports of
//     the box, asked kSilentAfter times on end, say nothing, the box is taken to be silent as well.
//  2. A box is proven dead only by its inbound port, which a working HAProxy held, and every replica port
//     refusing. Where a replica lives that no port speaks for, nothing proves it: an agent's death alone
//     makes no port refuse, but HAProxy need not run for work that no door leads to.
//  3. A replica is asked only where its address is the box's own: 127.0.0.1 of another box is not reachable
//     from here, unless that is the box's very address.
//  4. Nor is one asked whose port nobody has a use for (no route, no port, no check that connects): such work
//     need not listen, and a port that nothing listens on refuses while the work goes on.
//  5. For a container speaks the port by which other boxes reach it (MemberMeta::inbound_names).
//  6. For workers without a port speaks the shim port (core/model/shim_port.h), if ShimChecks trusts it. They count as
//     refused while it and every other port asked refuse. It proves no box dead, and its silence says nothing.
//
// It decides nothing about replicas: Reconcile reads verdicts().
#pragma once

#include <map>
#include <variant>
#include <vector>

#include "core/contract.h"
#include "core/health/shim_checks.h"
#include "core/model/report.h"

namespace hs {

// The state of the world; hand it in whenever members or reports changed, and at the deadline.
struct EvidenceWatch {
  bool enabled = false;  // controller or stand-by
  const MemberTable* members = nullptr;
  const NodeReports* reports = nullptr;
  const std::map<SpecHash, ServiceSpec>* specs = nullptr;  // what is not among them is taken to listen
  NodeId self{};
  bool prepares = false;  // a monitor: it checks shim ports, since it may be the next controller
};
using EvidenceInput = std::variant<EvidenceWatch, ConnectOutcome>;

// Whether a port tells if the replica lives while the agent of its box does not. `spec`: null if it is not known.
bool HasPortToAsk(const ReplicaStatus& status, const ServiceSpec* spec, const MemberMeta& meta);

struct NodeProvenDead {
  NodeId node;
  std::string cause;
};
// Some verdict is another than before: plan again.
struct VerdictChanged {};
using EvidenceOutput = std::variant<TryConnect, NodeProvenDead, VerdictChanged>;

class WorkEvidence {
 public:
  // Attempts of this part carry this bit, so that the node can tell whose outcome comes in.
  static constexpr std::uint64_t kAttemptBit = std::uint64_t{1} << 61;
  // Between rounds half of the time that the agent has been down, within these: what is killed with its agent
  // dies some moments before or after it.
  static constexpr Duration kFirstInterval = 20ms;
  static constexpr Duration kInterval = 200ms;
  static constexpr Duration kPatience = 350ms;  // longer than any way round the world
  static constexpr int kSilentAfter = 4;        // counted, so that a sleep of this node is no silence
  static constexpr int kShimRefusals = 2;       // in a row: all workers of a box hang on this one port

  std::vector<EvidenceOutput> Step(Time now, const EvidenceInput& input);
  Time NextDeadline() const;
  bool IsIdle() const { return boxes_.empty(); }  // no agent is known to be down
  const std::map<ReplicaId, WorkVerdict>& verdicts() const { return verdicts_; }

 private:
  struct Target {
    ReplicaId replica;  // zero: the inbound port
    Endpoint address;
    std::uint64_t attempt = 0;  // under way; 0: none
    WorkVerdict verdict = WorkVerdict::kUnknown;
    int unanswered = 0;  // time-outs on end
  };
  struct Shims {
    Endpoint address;
    std::vector<ReplicaId> replicas;  // for which it speaks; none: it is not asked
    std::uint64_t attempt = 0;
    int refusals = 0;  // in a row, up to kShimRefusals
    bool gone = false;
  };
  struct Box {
    Time since;  // of agent-down: another time is another case
    Time next_round;
    std::vector<Target> targets;
    Shims shims;
    bool tells = false;  // refusals of all targets prove it dead
    bool proven = false;
    bool silent = false;
  };

  void Watch(Time now, const EvidenceWatch& watch, std::vector<EvidenceOutput>& outputs);
  void Round(Time now, Box& box, std::vector<EvidenceOutput>& outputs);
  void Outcome(const ConnectOutcome& outcome, std::vector<EvidenceOutput>& outputs);
  void JudgeShims(Box& box, std::vector<EvidenceOutput>& outputs);
  Shims ShimsOf(const Member& member, const ObservedReport& seen,
                const std::map<SpecHash, ServiceSpec>& specs) const;
  static std::vector<Target> TargetsOf(const Member& member, const NodeReport* report,
                                       const std::map<SpecHash, ServiceSpec>& specs);
  static bool Tells(const Box& box, const MemberMeta& meta, const NodeReport* report,
                    const std::map<SpecHash, ServiceSpec>& specs);

  ShimChecks checks_;
  std::map<NodeId, Box> boxes_;
  std::map<ReplicaId, WorkVerdict> verdicts_;
  std::uint64_t attempts_ = 0;
};

}  // namespace hs
