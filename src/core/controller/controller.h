// What a node does while it controls its region: it plans which box runs what, deals the parts of hard maximums to the
// nodes, and speaks for the region.
//
// Made when this node is elected, destroyed when it is not the controller any more. Each plan is made anew from what is
// seen (placement/reconcile.h); kept between plans is only what was told, so that nothing is told twice. What outlives a
// loss of control is in memory.h.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "core/control/allotments.h"
#include "core/controller/memory.h"
#include "core/controller/region_leader.h"
#include "core/controller/region_share.h"
#include "core/controller/region_voice.h"
#include "core/controller/run_confirmations.h"
#include "core/controller/timetable.h"
#include "core/controller/version_watch.h"
#include "core/controller/volume_return.h"
#include "core/observation/load_pace.h"
#include "core/placement/plan_table.h"

namespace hs {

class Controller {
 public:
  // Plans at once: what is to run may be another thing to this node than to the controller before it.
  Controller(NodeId self, Time now) : table_(self), plan_at_(now) {}

  struct Input {
    const std::map<ReplicaId, WorkVerdict>& evidence;  // of replicas on boxes without an agent
    std::vector<std::string> unmet{};                  // names of boxes that the disk remembers, not met yet
    std::vector<NodeId> uncompared{};                  // members that may have newer documents
  };
  struct Outcome {
    std::vector<Decision> events;
    std::vector<PlanSlice> slices;       // those that are new, in order of node
    std::optional<RegionReport> report;  // when it is to be said now
    Writes writes;                       // versions that failed or ran to their end, runs that are due
  };
  // `prng` draws the ids of new replicas.
  Outcome Plan(const Sight& sight, const Input& input, ControlMemory& memory, ShareOfRegion& share,
               Prng& prng);

  void PlanNow(Time now) { plan_at_ = now; }
  // Something changed: bursts of news are looked at together. `members`: that are planned for.
  void PlanSoon(std::size_t members);
  bool IsTimeToPlan(Time now) const { return plan_at_ <= now; }
  Time NextDeadline() const { return std::min(plan_at_, voice_.NextDeadline()); }

  // Whether all hold the same documents, where no plan is due that would say it.
  std::optional<RegionReport> TellWhetherAllAgree(const Sight& sight);
  RegionVoice& voice() { return voice_; }

  // The region is another now: the others are another's to plan for.
  void KeepOnly(const MemberTable& here) { table_.KeepOnly(here); }

  std::optional<RegionLeader> region_leader;  // while this node is it
  SumPace loads_summed;                       // of the region
  TellPace loads_told;                        // to the region leader

 private:
  bool MustWaitForReports(const Sight& sight) const;
  PlanDraft Draft(const Sight& sight, const Input& input, const NodeReports& reports, ControlMemory& memory,
                  const ShareOfRegion& share, std::map<SpecHash, RolloutGate> gates, Prng& prng);
  void DealMaximums(const Sight& sight, const ShareOfRegion& share, PlanDraft& draft);
  std::vector<Decision> NewsOf(const Sight& sight, std::vector<Decision> decisions);

  PlanTable table_;
  Allotments dealer_;
  PlanStamp dealt_for_;  // whose maximums this region's nodes hold by now
  RegionVoice voice_;
  std::vector<Decision> decisions_;  // of the last plan
  Term planned_term_ = 0;            // of it
  Time planned_at_{};
  Time plan_at_;
  std::uint64_t division_ = 0;        // the last one of this term
  std::map<SpecHash, Time> written_;  // what was noted of a version: that it failed, or ran to its end
  Time tried_noted_at_{};
  Timetable timetable_;
  RunConfirmations confirmations_;
  VolumeReturn returns_;
  VersionWatch versions_;
};

}  // namespace hs
