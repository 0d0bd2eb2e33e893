#include "api/stacks/failed_rollouts.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/find.h"
#include "api/stacks/progress.h"
#include "api/stacks/revisions.h"
#include "api/stacks/rollout_level.h"
#include "api/stacks/stack_history.h"
#include "api/why/why_parts.h"
#include "core/intent/revision_record.h"
#include "core/model/sleep.h"

namespace hs {

namespace {

// A replica that has failed from its first start on was restarted at least every so often: twice the longest back-off.
constexpr WallMs kRestartEveryMs = 120'000;
constexpr WallMs kFirstEndWithinMs = 600'000;

// Returns whether a replica was healthy for long enough to show that its version works, and failed since the deploy.
// Its successor on another box may never have been healthy. A replica that a deploy stops does not fail.
bool HasRunWell(const NodeView& view, const DesiredService& service) {
  constexpr WallMs kRanWellMs = 10'000;          // Docker resets a container's restart delay after as long.
  std::map<std::string_view, WallMs> failed_ms;  // by replica
  for (const Event* event : EventsAbout(view, {service.spec.name}, view.events.size())) {
    const auto failed = failed_ms.find(event->subject);
    const bool ends =
        event->reason.code == ReasonCode::kReplicaEnded || event->reason.code == ReasonCode::kRunFailed;
    if (ends && event->at_ms >= service.revision.wall_ms) failed_ms[event->subject] = event->at_ms;
    if (failed == failed_ms.end()) continue;
    if (event->kind == "replica.unhealthy") failed->second = event->at_ms;
    if (event->kind != "replica.running") continue;
    if (failed->second - event->at_ms >= kRanWellMs) return true;
    failed_ms.erase(failed);
  }
  return false;
}

// Empty: it has not failed. A version that ran well and breaks later is an outage, and no failed rollout.
std::string WhyRolloutFailed(const NodeView& view, const DesiredService& service) {
  if (!service.fallback.empty()) return service.fallback + "; it was rolled back to the previous version";
  if (const auto watched = WorseVersion(view, service)) return watched->worse;
  if (const Shortage* shortage = ShortageOf(view, service);
      shortage != nullptr && shortage->of == ShortOf::kVersion)
    return shortage->reason;
  const ReplicaStatus* worst = service.spec.cron ? nullptr : WorstOfVersion(view, service);
  if (worst == nullptr || worst->error_code == ReasonCode::kServiceWaits) return {};
  const RolloutLevel level = RolloutLevelOf(view, service, service.revision);
  const bool awaited = WaitsForTheEndOf(view, service) != nullptr;
  const bool gave_up = worst->state == ReplicaState::kDone || worst->restarts >= kRestartsFailed;
  const bool from_the_start =
      worst->since_ms - service.revision.wall_ms < kFirstEndWithinMs + kRestartEveryMs * worst->restarts;
  if (level.healthy > 0 || !gave_up || !(awaited || from_the_start)) return {};
  if (!awaited && HasRunWell(view, service)) return {};
  return (awaited ? "it does not complete: " : "no replica becomes healthy: ") + worst->last_error;
}

std::string WhyNotRunning(const NodeView& view, const DesiredService& service) {
  if (!service.fallback.empty()) return "was rolled back to the previous version";
  if (service.done) return {};
  if (WorseVersion(view, service)) return "had more errors or slower responses than the previous version";
  if (service.replicas == 0) {  // only the events still tell how its rollout went
    const bool failed =
        !IsAsleep(service) && RolloutStopSince(view, {service.spec.name}, service.revision) != nullptr;
    return failed ? "did not become healthy" : "";
  }
  const RolloutLevel level = RolloutLevelOf(view, service, service.revision);
  const std::string trouble = level.trouble.empty() ? "" : ": " + level.trouble;
  if (WaitsForTheEndOf(view, service) != nullptr) return "did not complete" + trouble;
  const bool replaces = level.lasting > 0 && level.healthy < service.replicas;
  if (replaces || (level.healthy == 0 && level.starting > 0)) return "did not become healthy" + trouble;
  return {};
}

}  // namespace

std::vector<FailedRollout> FailedRollouts(const NodeView& view) {
  std::set<std::string> suspects;  // so that a cluster that is well costs one pass
  for (const ReplicaRow& row : ReplicasOf(view)) {
    if (IsAiling(*row.status) && (row.status->restarts > 0 || row.status->state == ReplicaState::kDone))
      suspects.insert(row.status->service);
  }
  for (const Shortage& shortage : view.steady.shortages) suspects.insert(shortage.service);
  std::vector<FailedRollout> failed;
  for (const DesiredService& service : view.services) {
    const bool suspect = suspects.contains(service.spec.name) || WorseVersion(view, service);
    if (service.fallback.empty() && (service.done || !suspect)) continue;
    if (!IsOnCall(service) && !service.done) continue;
    std::string cause = WhyRolloutFailed(view, service);
    if (cause.empty()) continue;
    const RolloutLevel level = RolloutLevelOf(view, service, service.revision);
    failed.push_back({&service, std::move(cause), AilingReplicaOf(view, service),
                      (service.fallback.empty() ? level.serving : level.healthy) > 0 || IsAsleep(service),
                      WorseVersion(view, service).has_value()});
    FailedRollout& row = failed.back();
    row.rollback_helps = service.fallback.empty() && service.overrule != Overrule::kRollback &&
                         (row.serving || row.worse || !DownAfterDeploy(view, service, level).empty());
  }
  return failed;
}

bool IsRollingOut(const NodeView& view, std::string_view stack, const std::set<std::string>& only) {
  return std::ranges::any_of(view.services, [&](const DesiredService& service) {
    if (!IsAmong(service.spec, only)) return false;
    if (service.stack != stack || service.done || service.spec.cron || service.replicas == 0) return false;
    const RolloutLevel level = RolloutLevelOf(view, service, service.revision);
    return level.lasting > 0 || level.healthy == 0;
  });
}

std::string WhyNotRolledOut(const NodeView& view, std::string_view stack) {
  const Document* newest = FindStack(view, stack);
  if (newest == nullptr) return {};
  const std::set<std::string> meant = ServicesMeantBy(view, {std::string(stack), RevisionOf(*newest)});
  for (const bool first : {true, false}) {
    for (const DesiredService& service : view.services) {
      if (service.stack != stack || service.spec.cron || IsAmong(service.spec, meant) != first) continue;
      if (const std::string why = WhyNotRunning(view, service); !why.empty())
        return FailureOfService(service.spec.name, why);
    }
  }
  return {};
}

bool NeedsAnotherRun(const NodeView& view, const DesiredService& service) {
  if (service.done || service.spec.cron) return false;
  const RolloutLevel level = RolloutLevelOf(view, service, {});
  return level.healthy == 0 &&
         (level.ended > 0 || (level.failed > 0 && WaitsForTheEndOf(view, service) != nullptr));
}

}  // namespace hs
