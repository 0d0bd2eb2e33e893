// Collects what the detectors of api/conditions find in a view. core/conditions/conditions.h judges it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/find.h"
#include "api/stacks/failed_rollouts.h"
#include "api/stacks/outage.h"
#include "core/alerting/alert_tracker.h"
#include "core/conditions/conditions.h"

namespace hs {

struct Findings {
  const NodeView& view;
  // The open alerts. A problem that people know of ends when it is over, and not when the cluster forgets it.
  const std::vector<ToldAlert>& sent;
  ConditionFacts facts = {};
  // The released lists of the status. Each row belongs to a finding.
  std::vector<Outage> outages = {};
  std::vector<FailedRollout> failed_rollouts = {};
  std::vector<NodesSaying> troubles = {};

  void Add(ConditionFinding finding) { facts.findings.push_back(std::move(finding)); }
  // Also lists the finding's cause as a trouble of `owner`.
  void AddWithTrouble(ConditionFinding finding, std::string owner, Reason reason = {}) {
    troubles.push_back({finding.cause, {std::move(owner)}, std::move(reason)});
    Add(std::move(finding));
  }
  // Returns the open alert of that type and id, or null.
  const ToldAlert* Sent(ConditionType type, std::string_view id) const;
};

void FindBoxConditions(Findings& found);
// Of the problems that boxes report themselves.
void FindReportedConditions(Findings& found);
void FindServiceConditions(Findings& found);
// Of schedules, backups, their tests and tokens: is the promise kept?
void FindPromiseConditions(Findings& found);
void FindVolumeConditions(Findings& found);
// Of floating addresses, pools, engines, stored objects and the destinations of alerts.
void FindClusterConditions(Findings& found);
// Fills in what the subjects of the findings need, and what excuses their failures.
void FindNeedsAndExcuses(Findings& found);

inline WallMs WallTimeOf(const NodeView& view, Time at) { return view.wall_ms - ToMs(view.now - at); }
// The replica of a scheduled run that failed may be gone with its box.
inline bool HasLastRunFailed(const NodeView& view, const DesiredService& service) {
  return !service.failed_run.empty() || FailedRun(view, service) != nullptr;
}
// Returns when the box emitted `begun` without an `ended` since, or 0.
WallMs EventLastsSince(const NodeView& view, const std::string& box, std::string_view begun,
                       std::string_view ended);
// Returns the finding, without a cause, for the state of the disk that the box announces.
ConditionFinding DiskFinding(const Member& box);
// Returns when the box began to shut down, if that was less than kPlannedPatience ago. Otherwise returns 0.
WallMs RecentShutdownOf(const NodeView& view, const Member& box);

}  // namespace hs
