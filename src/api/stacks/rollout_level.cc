#include "api/stacks/rollout_level.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/find.h"
#include "api/load/estimates.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stop_handlers.h"
#include "api/stacks/verdicts.h"
#include "api/volumes/restore_progress.h"
#include "api/why/why_parts.h"
#include "core/health/evidence.h"
#include "core/intent/revision_record.h"
#include "core/model/mounts.h"
#include "core/model/numbered.h"
#include "core/model/sleep.h"

namespace hs {

namespace {

constexpr WallMs kUsualStartMs = 5'000;  // a health check that fails within it is no news

// It has no replicas while one of its volumes is copied or restored, so nothing is known of its version yet.
bool WaitsForVolume(const NodeView& view, const DesiredService& service) {
  return service.held && !service.done && !IsStopped(view, service);
}

std::string CountsInWords(const DesiredService& service, const RolloutLevel& level, bool waits) {
  if (SleepsWhenIdle(service) && service.replicas == 0)
    return service.tried_on ? "asleep; this version started successfully"
                            : "scaled to zero; queued for a test start of this version";
  if (service.replicas == 0)
    return level.older + level.healthy + level.starting > 0 ? "stopping" : "has no replicas";
  if (level.healthy >= service.replicas) {
    return fmt::format("{}/{} healthy{}", level.healthy, service.replicas,
                       level.older > 0 ? "; the old version is stopping" : "");
  }
  std::string words = waits ? "waits for the services that it depends on" : "starting";
  if (level.older > 0) {
    if (level.healthy > 0) words = fmt::format("{}/{} ready", level.healthy, service.replicas);
    return "new version " + words + (level.serving > 0 ? "; the old one still serves" : "");
  }
  if (level.healthy == 0) return words;
  return fmt::format("{}/{} healthy{}", level.healthy, service.replicas,
                     level.starting > 0 ? fmt::format(", {} starting", level.starting) : "");
}

}  // namespace

RolloutLevel RolloutLevelOf(const NodeView& view, const DesiredService& service, const Stamp& stamp) {
  RolloutLevel level;
  const Shortage* shortage = ShortageOf(view, service);
  const bool is_short = shortage != nullptr && shortage->of != ShortOf::kVersion;
  for (const auto& row : ReplicasOf(view, service.spec.name)) {
    // The last report of a box without an agent counts only while a port of the replica confirms it.
    const bool is_unconfirmed = row.member->state == MemberState::kAgentDown &&
                                (is_short || !HasPortToAsk(*row.status, &service.spec, *row.member->meta));
    if (row.unreachable || is_unconfirmed) continue;
    // What is left of the last run of a schedule, or of a version that is done, stands in nobody's way.
    if (service.done && row.status->state == ReplicaState::kDone) continue;
    if (row.status->spec != service.hash) {
      ++level.older;
      level.serving += IsServing(*row.status);
      level.lasting += row.status->state != ReplicaState::kDone;
    } else if (row.status->state == ReplicaState::kDraining || row.status->state == ReplicaState::kStopping) {
      continue;
    } else if (row.status->health == Health::kHealthy) {
      ++level.healthy;
    } else {
      ++level.starting;
      level.ended += row.status->state == ReplicaState::kDone;
      level.failed += row.status->state == ReplicaState::kBackoff && row.status->since_ms >= stamp.wall_ms;
      level.crashed += row.status->state == ReplicaState::kDone;  // its restart policy lets it be
      level.crashed += row.status->state == ReplicaState::kBackoff &&
                       row.status->restarts >= kRestartsFailed && row.status->since_ms >= stamp.wall_ms;
      if (level.trouble.empty() && !row.status->last_error.empty()) {
        const bool lives = row.status->state == ReplicaState::kStarting;
        level.usual = lives && row.status->restarts == 0 && row.status->health != Health::kUnhealthy &&
                      view.wall_ms - row.status->since_ms < kUsualStartMs;
        const bool checked = service.spec.health.kind != HealthKind::kNone;
        const char* const waits = checked ? "running, waiting for its health check: " : "running, but ";
        level.trouble = (lives ? waits : "") + row.status->last_error;
        if (row.status->health == Health::kUnhealthy && MayServeNothing(view, *row.status))
          level.trouble += "; if it listens on no port, write healthcheck: {disable: true}";
      }
    }
  }
  if (!service.failed_run.empty() && level.healthy + level.starting == 0) {  // its box is gone
    level.ended = 1;
    level.trouble = service.failed_run;
  }
  return level;
}

const DesiredService* WaitsForTheEndOf(const NodeView& view, const DesiredService& service) {
  if (service.spec.cron) return nullptr;
  const auto waits = [&](const Dependency& dependency) {
    return dependency.service == service.spec.name && !dependency.optional &&
           dependency.condition == DependencyCondition::kCompleted;
  };
  const auto found = std::ranges::find_if(view.services, [&](const DesiredService& other) {
    return std::ranges::any_of(other.spec.depends_on, waits);
  });
  return found == view.services.end() ? nullptr : &*found;
}

std::uint32_t ReplicasAwaited(const NodeView& view, const DesiredService& service) {
  if (service.fixed || MemoryMissingFor(view, service) == 0) return service.replicas;
  std::uint32_t fitting = service.replicas;
  for (const Shortage& shortage : view.steady.shortages) {
    if (shortage.service == service.spec.name && shortage.of != ShortOf::kVersion)
      fitting -= std::min(fitting, shortage.missing);
  }
  return std::min(service.replicas, std::max({fitting, MinimumReplicasOf(service), 1U}));
}

bool IsRolledOut(const NodeView& view, const DesiredService& service, const RolloutLevel& level) {
  if (SleepsWhenIdle(service) && !service.tried_on) return false;
  if (SleepsWhenIdle(service) && service.replicas == 0) return level.older == 0;
  const bool runs_on = WaitsForTheEndOf(view, service) != nullptr && !service.done && service.replicas > 0;
  const bool has_level =
      service.fixed || service.replicas > 0;  // after a start the controller has to give it one
  return has_level && level.healthy >= ReplicasAwaited(view, service) && level.older == 0 && !runs_on &&
         !WaitsForVolume(view, service) && !PendingRestoreOf(view, service) &&
         ComparisonOf(view, service.spec.name) == nullptr;
}

std::string ProgressLineOf(const NodeView& view, const DesiredService& service, const RolloutLevel& level,
                           bool waits) {
  if (service.done) return service.spec.name + (service.spec.cron ? "  runs on its cron schedule" : "  done");
  if (WaitsForVolume(view, service))
    return service.spec.name + "  waits while its volume is copied or restored";
  if (level.healthy > 0 && level.starting == 0 && WaitsForTheEndOf(view, service) != nullptr)
    return service.spec.name + "  running; dependent services wait for it to finish";
  std::string line = service.spec.name + "  " + CountsInWords(service, level, waits);
  if (!level.trouble.empty() && !level.usual && level.healthy < service.replicas)
    line += fmt::format(" ({})", level.trouble);
  if (ComparisonOf(view, service.spec.name) != nullptr)
    line += "; its responses are being compared with the old version's";
  return line;
}

const ReplicaStatus* WorstOfVersion(const NodeView& view, const DesiredService& service) {
  const ReplicaStatus* worst = nullptr;
  for (const ReplicaRow& row : ReplicasOf(view, service.spec.name)) {
    const ReplicaStatus& status = *row.status;
    // A container is prepared again before each restart.
    const bool has_run = status.state != ReplicaState::kPreparing || status.restarts > 0;
    if (row.unreachable || status.spec != service.hash || !has_run) continue;
    if (IsAiling(status) && (worst == nullptr || status.restarts > worst->restarts)) worst = &status;
  }
  return worst;
}

std::string AilingReplicaOf(const NodeView& view, const DesiredService& service) {
  if (!service.fallback.empty()) return service.fallback_replica;
  const ReplicaStatus* worst = WorstOfVersion(view, service);
  return worst == nullptr ? "" : ReplicaName(service.spec.name, worst->id);
}

const Event* RolloutStopSince(const NodeView& view, const std::vector<std::string>& subjects,
                              const Stamp& stamp) {
  for (const auto* event : EventsAbout(view, subjects, 50)) {
    if (event->kind == "rollout.stopped" && event->at_ms >= stamp.wall_ms) return event;
  }
  return nullptr;
}

std::string DownAfterDeploy(const NodeView& view, const DesiredService& service, const RolloutLevel& level) {
  if (level.healthy + level.serving > 0 || level.trouble.empty() || level.usual ||
      !service.fallback.empty() || service.spec.cron || WaitsForTheEndOf(view, service) != nullptr ||
      PendingRestoreOf(view, service))
    return {};
  const std::string& name = service.spec.name;
  if (service.overrule == Overrule::kRollback)
    return fmt::format(
        "{} is down: this version does not start. homeostat history {} lists the other revisions", name,
        service.stack);
  const Documents documents = DocumentMap(view);
  const std::vector<Revision> revisions = RevisionsOf(documents)[service.stack];
  std::vector<std::uint64_t> passed;
  const Revision* to = RevisionToGoBackTo(documents, revisions, passed);
  if (to == nullptr ||
      std::ranges::count(to->spec().services, StoredNameOf(service.spec), &ServiceSpec::name) == 0)
    return {};
  const auto place = WrittenPlace(service.spec);
  return fmt::format(
      "{} is down: its new version does not start{}. To start the old version, run: homeostat rollback {}",
      name, place ? ", and may have changed " + PlaceInWords(*place) : "", service.stack);
}

}  // namespace hs
