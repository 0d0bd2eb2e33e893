#include "api/why/failing.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/why/outliers.h"

namespace hs {
namespace {

const char* HangActionText(HangAction action) {
  switch (action) {
    case HangAction::kNone:
      return "";
    case HangAction::kRestart:
      return "; it will be restarted unless it responds";
    case HangAction::kDependencyDown:
      return "; it is not restarted while a service that it may depend on is down";
    case HangAction::kWritesVolume:
      return "; it is not restarted, since it writes a volume (stateful services are not restarted for "
             "hanging)";
    case HangAction::kOnHold:
      return "; it is not restarted while it is on hold ('homeostat hold' has paused self-healing)";
    case HangAction::kDidNotHelp:
      return "; restarts did not help, and are suspended";
    case HangAction::kHasCheck:
      return "; it is not restarted while it responds to its health check, or to a request for /";
    case HangAction::kDisabled:
      return "; it is not restarted, since x-outliers has replace: false";
  }
  return "";
}

// A door also counts the scans of a published port that a healthy replica never opens.
bool MayBePortScans(const NodeView& view, const DesiredService& service, const FailingService& failure) {
  return failure.kind == FailureKind::kUnreached && service.spec.container &&
         service.spec.ports.size() + (service.spec.http ? 1 : 0) > 1 &&
         CountService(view, service).healthy > 0;
}

}  // namespace

const FailingService* FailureOf(const NodeView& view, const DesiredService& service) {
  const bool stopped = service.fixed && service.replicas == 0 && !service.spec.global;
  if (service.spec.outliers.off || service.done || service.spec.cron || stopped) return nullptr;
  for (const Member& member : view.members) {
    const NodeReport* report = IsPresent(member.state) ? ReportOf(view, member.id) : nullptr;
    if (report == nullptr) continue;
    const auto found = std::ranges::find(report->failing, service.spec.name, &FailingService::service);
    if (found != report->failing.end() && !MayBePortScans(view, service, *found)) return &*found;
  }
  return nullptr;
}

std::string FailureText(const FailingService& failure) {
  const std::string since = WhenText(failure.since_ms);
  if (failure.kind == FailureKind::kHang)
    return fmt::format("{} hangs: at least {} got no response since {}", failure.service,
                       CountText(failure.failed, "request"), since);
  const char* how = "got an error, a closed connection or no response in time";
  if (failure.kind == FailureKind::kRefused) how = "were refused, because no replica could take them";
  if (failure.kind == FailureKind::kUnreached)
    how = "failed between the doors (reverse proxies) and the replicas";
  return fmt::format("requests to {} have been failing since {}: {} of the first {} requests {}",
                     failure.service, since, failure.failed, failure.requests, how);
}

std::optional<Finding> LastingFailure(const NodeView& view, const DesiredService& service) {
  const FailingService* failure = FailureOf(view, service);
  if (failure == nullptr) return std::nullopt;
  const std::string& name = service.spec.name;
  Finding found{.cause = FailureText(*failure),
                .advice = {"homeostat logs " + name + "  shows its logs"},
                .code = ReasonCode::kLosesRequests};
  if (failure->kind == FailureKind::kHang) {
    HangAction action = HangAction::kNone;
    for (const ReplicaRow& row : ReplicasOf(view, name)) {
      if (!row.unreachable) action = std::max(action, row.status->hang);
    }
    found.cause += HangActionText(action);
    found.advice.push_back("homeostat restart " + name + "  restarts it now");
  }
  if (const auto culprit = FindCulprit(view, service)) AddCulprit(*culprit, found);
  return found;
}

std::optional<ReplicaRow> CrashingReplica(const NodeView& view, const DesiredService& service) {
  if (service.done || service.spec.cron) return std::nullopt;
  for (const ReplicaRow& row : ReplicasOf(view, service.spec.name)) {
    if (!row.unreachable && row.status->crashes.IsLoop(view.wall_ms)) return row;
  }
  return std::nullopt;
}

Finding CrashLoop(const NodeView& view, const ReplicaRow& row) {
  const CrashSeries& crashes = row.status->crashes;
  const std::string& name = row.status->service;
  const Event* event = NewestEvent(view, {name}, "replica.backoff");
  return {.cause = fmt::format("{} crashed {} times since {}, last at {}{}", name, crashes.count,
                               WhenText(crashes.first_ms), WhenText(crashes.last_ms), Because(event)),
          .advice = {"homeostat logs " + name + "  shows its logs"}};
}

}  // namespace hs
