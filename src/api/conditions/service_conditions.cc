// Finds services that do not run, fail their users, or run another version than was asked for.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "api/conditions/findings.h"
#include "api/load/memory_trouble.h"
#include "api/stacks/route_mistakes.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/verdicts.h"
#include "api/why/failing.h"
#include "api/why/futile_scaling.h"
#include "api/why/outliers.h"

namespace hs {
namespace {

ConditionFinding OfService(ConditionType type, const DesiredService& service, std::string_view what,
                           Finding found, WallMs since_ms) {
  return {type,
          service.spec.name,
          fmt::format("{}: {}", service.spec.name, what),
          std::move(found.cause),
          found.advice.empty() ? "" : found.advice.front(),
          since_ms};
}

// Returns when the newest replica began its first start, if nothing says yet that it will fail.
std::optional<WallMs> StartingSince(const NodeView& view, const DesiredService& service) {
  if (ShortageOf(view, service) != nullptr) return std::nullopt;
  std::optional<WallMs> since_ms;
  for (const ReplicaRow& row : ReplicasOf(view, service.spec.name)) {
    const ReplicaStatus& status = *row.status;
    if (!row.unreachable && status.spec == service.hash && status.restarts == 0 &&
        (status.state == ReplicaState::kPreparing || status.state == ReplicaState::kStarting))
      since_ms = std::max(since_ms.value_or(0), status.since_ms);
  }
  return since_ms;
}

void AddOutage(const Outage& outage, Findings& found) {
  const NodeView& view = found.view;
  const DesiredService& service = *outage.service;
  if (outage.writes_wait)
    return found.Add(
        OfService(ConditionType::kServiceDown, service, "it cannot write to its volume", {outage.cause}, 0));
  if (service.spec.cron) {
    if (HasLastRunFailed(view, service)) return;  // FindPromiseConditions reports it.
    return found.Add(OfService(ConditionType::kRunOverdue, service, "its scheduled run cannot start",
                               {outage.cause, {outage.advice}}, static_cast<WallMs>(service.spec.run)));
  }
  const std::optional<WallMs> starting_ms = StartingSince(view, service);
  const bool is_awaited = starting_ms && view.wall_ms - *starting_ms < ToMs(kPlannedPatience);
  const ConditionType type =
      outage.healthy > 0 ? (starting_ms ? ConditionType::kReplicasStarting : ConditionType::kServiceDegraded)
                         : (is_awaited ? ConditionType::kServiceStarting : ConditionType::kServiceDown);
  found.Add(OfService(type, service,
                      fmt::format("{} of {} replicas are healthy", outage.healthy, outage.wanted),
                      {outage.cause, {outage.advice}}, outage.since_ms));
}

void AddCrashes(const DesiredService& service, Findings& found) {
  const auto row = CrashingReplica(found.view, service);
  if (!row) return;
  const bool another_serves =
      std::ranges::any_of(ReplicasOf(found.view, service.spec.name), [&](const ReplicaRow& other) {
        return !other.unreachable && IsServing(*other.status) &&
               !other.status->crashes.IsLoop(found.view.wall_ms);
      });
  ConditionFinding finding =
      OfService(another_serves ? ConditionType::kReplicaCrashes : ConditionType::kCrashLoop, service,
                "a replica keeps crashing", CrashLoop(found.view, *row), row->status->crashes.first_ms);
  finding.seen_ms = row->status->crashes.last_ms;
  found.Add(std::move(finding));
}

void AddFailingRequests(const DesiredService& service, bool has_outliers, Findings& found) {
  const NodeView& view = found.view;
  const FailingService* failure = FailureOf(view, service);
  if (failure != nullptr) {
    const bool hangs = failure->kind == FailureKind::kHang;
    found.Add(OfService(hangs ? ConditionType::kServiceHangs : ConditionType::kRequestsFail, service,
                        hangs ? "it hangs" : "its requests fail",
                        LastingFailure(view, service).value_or(Finding{}), failure->since_ms));
  }
  if (!has_outliers) return;
  if (auto sick = SickReplica(view, service)) {
    found.Add(OfService(ConditionType::kReplicaEjected, service,
                        "a replica keeps failing or responding slowly", *std::move(sick), 0));
  } else if (auto shared = failure == nullptr ? SharedFailure(view, service) : std::nullopt) {
    found.Add(OfService(ConditionType::kReplicasFail, service, "its requests fail", *std::move(shared), 0));
  }
}

void AddWorseVersion(const DesiredService& service, Findings& found) {
  const auto watched = WorseNoteOf(found.view, service);
  if (!watched) return;
  if (watched->went_back) {
    return found.Add(
        OfService(ConditionType::kRolledBack, service, "the new version was rolled back",
                  {watched->worse, {"fix the cause and deploy again; until then the old version runs"}},
                  watched->since_ms));
  }
  found.Add(
      OfService(ConditionType::kVersionWorse, service,
                "the new version has more errors or slower responses than the old one",
                {watched->worse, {"homeostat rollback " + service.stack + "  runs the old version again"}},
                watched->since_ms));
}

void AddFailedRollout(const FailedRollout& failed, Findings& found) {
  const DesiredService& service = *failed.service;
  const Document* revision = FindStack(found.view, service.stack);
  const std::string& name = service.spec.name;
  std::optional<ConditionType> stage_of;
  if (CrashingReplica(found.view, service)) stage_of = ConditionType::kReplicaCrashes;
  if (WorseNoteOf(found.view, service)) stage_of = ConditionType::kVersionWorse;
  found.Add({.type = ConditionType::kRolloutFailed,
             .subject = name,
             .message = fmt::format("the rollout of {} failed, in revision {} of {}", name, service.number,
                                    service.stack),
             .cause = failed.cause,
             .advice = fmt::format("homeostat {}; then deploy again{}",
                                   failed.replica.empty() ? "why " + name : "logs " + failed.replica,
                                   failed.rollback_helps ? ", or homeostat rollback " + service.stack : ""),
             .since_ms = revision == nullptr ? 0 : DeployedAt(found.view, *revision),
             .stage_of = stage_of});
}

void AddPausedScaling(const DesiredService& service, Findings& found) {
  if (service.fixed || !service.spec.scale || service.spec.scale->target != ScaleTarget::kMetric) return;
  const Event* event = NewestEvent(found.view, {service.spec.name}, "metric.");
  if (event == nullptr || event->kind != "metric.missing") return;
  found.Add(OfService(
      ConditionType::kScalingPaused, service,
      fmt::format("scaling is paused, because {} is not reported", service.spec.scale->metric),
      {event->cause, {"make every replica report that metric, or change x-scale.target"}}, event->at_ms));
}

}  // namespace

void FindServiceConditions(Findings& found) {
  const NodeView& view = found.view;
  found.outages = OutagesOf(view);
  for (const Outage& outage : found.outages) AddOutage(outage, found);
  found.failed_rollouts = FailedRollouts(view);
  for (const FailedRollout& failed : found.failed_rollouts) AddFailedRollout(failed, found);
  std::set<std::string_view> with_outliers, with_crashes;  // A cluster that is well costs one pass.
  for (const ReplicaRow& row : ReplicasOf(view)) {
    if (row.status->outlier.state != OutlierState::kNone) with_outliers.insert(row.status->service);
    if (row.status->crashes.count > 0) with_crashes.insert(row.status->service);
  }
  for (const DesiredService& service : view.services) {
    if (with_crashes.contains(service.spec.name)) AddCrashes(service, found);
    AddFailingRequests(service, with_outliers.contains(service.spec.name), found);
    AddWorseVersion(service, found);
    AddPausedScaling(service, found);
    if (auto futile = FutileScaling(view, service)) {
      found.Add(OfService(ConditionType::kScalingFutile, service,
                          "it is overloaded, and more replicas do not help", *std::move(futile), 0));
    }
  }
  for (const auto& [service, kill] : MemoryTroubles(view)) {
    found.AddWithTrouble(
        {ConditionType::kMemoryKill, service, service + ": a process was killed for lack of memory",
         kill.cause, kill.advice, kill.at_ms},
        kill.box, {ReasonCode::kMemoryKill, service});
  }
  for (const RouteMistake& mistake : RouteMistakes(view)) {
    found.Add(OfService(ConditionType::kRouteMistake, *mistake.service, "clients do not reach it",
                        {mistake.saying.what, {"correct the route or the port, and deploy again"}}, 0));
  }
}

}  // namespace hs
