#include "api/stacks/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/conditions/cluster_health.h"
#include "api/find.h"
#include "api/json.h"
#include "api/load/estimates.h"
#include "api/mirror/copies_under_way.h"
#include "api/stacks/maintenance_handlers.h"
#include "api/stacks/revisions.h"
#include "api/stacks/route_mistakes.h"
#include "api/stacks/sleep_warnings.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stop_handlers.h"
#include "api/stacks/way_out_remarks.h"
#include "api/volumes/postgres_upgrade.h"
#include "api/volumes/restore_progress.h"
#include "api/why/why_parts.h"
#include "core/door/door_errors.h"
#include "core/health/evidence.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "core/intent/revision_record.h"
#include "core/model/migration.h"
#include "core/model/mounts.h"
#include "core/model/sleep.h"
#include "core/model/way_back.h"

namespace hs {
namespace {

constexpr std::uint32_t kRestartsFailed = 3;   // as of a replica that ends a rollout
constexpr std::size_t kEventsLookedAt = 1000;  // of all replicas of a stack, since it was deployed
constexpr WallMs kUsualStartMs = 5'000;        // a health check that fails within it is no news
// A replica that has failed from its first start on was restarted at least every so often: twice the longest back-off.
constexpr WallMs kRestartEveryMs = 120'000;
constexpr WallMs kFallbackWithinMs = 3'000;
constexpr WallMs kDataComparedWithinMs = 12'000;
constexpr WallMs kFirstEndWithinMs = 600'000;

struct Level {
  std::uint32_t healthy = 0;   // of the wanted version
  std::uint32_t starting = 0;  // of the wanted version, not yet healthy
  std::uint32_t older = 0;     // of any other version
  std::uint32_t lasting = 0;   // of these, not ended
  std::uint32_t crashed = 0;   // of those that start: ended again since the deploy, and often before
  std::uint32_t ended = 0;     // of those that start: failed, and not started again
  std::uint32_t failed = 0;    // of those that start: ended since the deploy, and waiting for the next start
  std::uint32_t serving = 0;   // of those of any other version
  std::string trouble;
  bool usual = false;  // `trouble` is what every start looks like
};

Level LevelOf(const NodeView& view, const DesiredService& service, const Stamp& stamp) {
  Level level;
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

// A run by a schedule that began before the revision is not cut short: the new version runs from the next time on.
bool RunGoesOn(const NodeView& view, const DesiredService& service, const Level& level,
               const Stamp& revision) {
  if (!service.spec.cron || level.lasting == 0 || level.healthy + level.starting > 0) return false;
  const auto run = std::ranges::find(view.documents, RunKey(service.spec.name), &Document::key);
  return run != view.documents.end() &&
         run->stamp.wall_ms < revision.wall_ms;  // a restart writes both at once
}

// The first service that waits for this one to complete, and cannot do without it; null: none does.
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

// Of a service whose end another one waits for. One failure is the answer where nothing that it needs has started with it.
// Otherwise it may only have come too early, and has its further attempts.
bool HasFailedToEnd(const NodeView& view, const DesiredService& service, const DesiredService& waiting,
                    const Level& level, const Stamp& stamp) {
  if (level.ended > 0) return true;
  if (service.spec.restart.max_attempts != 0) return false;
  if (HasUnstatedRestart(service.spec)) return level.crashed > 0;  // its box decides when it rests
  const auto is_young = [&](const ReplicaRow& row) { return row.status->since_ms >= stamp.wall_ms; };
  const bool early = ReplicasOf(view, waiting.spec.name).empty() ||
                     std::ranges::any_of(service.spec.depends_on, [&](const Dependency& dependency) {
                       return std::ranges::any_of(ReplicasOf(view, dependency.service), is_young);
                     });
  return (early ? level.crashed : level.failed) > 0;
}

std::string FailedEndWords(const DesiredService& service, const Level& level, const DesiredService& waiting,
                           const Level& behind) {
  const char* const old = behind.lasting > 0 ? "; the old version keeps running" : "";
  if (service.spec.restart.when == RestartWhen::kAlways) {
    return fmt::format(
        "{0} waits for {1} to complete, but {1} is restarted whenever it exits ({2}){3}. Give it restart: "
        "\"no\" or on-failure",
        waiting.spec.name, service.spec.name, level.trouble, old);
  }
  return fmt::format(
      "{0} failed ({1}), and {2} waits for it to succeed{3}{4}. Its output: homeostat logs {0}",
      service.spec.name, level.trouble, waiting.spec.name, old,
      "; " + service.spec.name +
          (level.ended > 0 ? " runs again after the next deploy or restart" : " will be retried"));
}

// No replica of its new version has started, and it depends on one of `unfinished`.
bool WaitsForOthers(const DesiredService& service, const Level& level,
                    const std::set<std::string>& unfinished) {
  const auto is_unfinished = [&](const Dependency& on) { return unfinished.contains(on.service); };
  return level.healthy + level.starting == 0 &&
         (std::ranges::any_of(service.spec.depends_on, is_unfinished) ||
          unfinished.contains(NetworkOwnerOf(service.spec)));
}

// It has no replicas while one of its volumes is copied or restored, so nothing is known of its version yet.
bool WaitsForVolume(const NodeView& view, const DesiredService& service) {
  return service.held && !service.done && !IsStopped(view, service);
}

// A deploy does not wait for replicas above the minimum for which there is no memory.
std::uint32_t ReplicasAwaited(const NodeView& view, const DesiredService& service) {
  if (service.fixed || MemoryMissingFor(view, service) == 0) return service.replicas;
  std::uint32_t fitting = service.replicas;
  for (const Shortage& shortage : view.steady.shortages) {
    if (shortage.service == service.spec.name && shortage.of != ShortOf::kVersion)
      fitting -= std::min(fitting, shortage.missing);
  }
  return std::min(service.replicas, std::max({fitting, MinimumReplicasOf(service), 1U}));
}

bool IsFinished(const NodeView& view, const DesiredService& service, const Level& level) {
  if (SleepsWhenIdle(service) && !service.tried_on) return false;
  if (SleepsWhenIdle(service) && service.replicas == 0) return level.older == 0;
  const bool runs_on = WaitsForTheEndOf(view, service) != nullptr && !service.done && service.replicas > 0;
  const bool has_level =
      service.fixed || service.replicas > 0;  // after a start the controller has to give it one
  return has_level && level.healthy >= ReplicasAwaited(view, service) && level.older == 0 && !runs_on &&
         !WaitsForVolume(view, service) && !PendingRestoreOf(view, service) &&
         ComparisonOf(view, service.spec.name) == nullptr;
}

std::string CountsInWords(const DesiredService& service, const Level& level, bool waits) {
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

std::string LineOf(const NodeView& view, const DesiredService& service, const Level& level, bool waits) {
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

// Of the wanted version, the one that was restarted most. Null: none has run and is unwell.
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

// After a fallback the replica that failed is gone, and the fallback names it.
std::string AilingReplicaOf(const NodeView& view, const DesiredService& service) {
  if (!service.fallback.empty()) return service.fallback_replica;
  const ReplicaStatus* worst = WorstOfVersion(view, service);
  return worst == nullptr ? "" : ReplicaName(service.spec.name, worst->id);
}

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
  const Level level = LevelOf(view, service, service.revision);
  const bool awaited = WaitsForTheEndOf(view, service) != nullptr;
  const bool gave_up = worst->state == ReplicaState::kDone || worst->restarts >= kRestartsFailed;
  const bool from_the_start =
      worst->since_ms - service.revision.wall_ms < kFirstEndWithinMs + kRestartEveryMs * worst->restarts;
  if (level.healthy > 0 || !gave_up || !(awaited || from_the_start)) return {};
  if (!awaited && HasRunWell(view, service)) return {};
  return (awaited ? "it does not complete: " : "no replica becomes healthy: ") + worst->last_error;
}

// The newest word of a controller on this rollout, if it stopped one of the services after the deploy.
const Event* Stopped(const NodeView& view, const std::vector<std::string>& subjects, const Stamp& stamp) {
  for (const auto* event : EventsAbout(view, subjects, 50)) {
    if (event->kind == "rollout.stopped" && event->at_ms >= stamp.wall_ms) return event;
  }
  return nullptr;
}

// A removal takes all revisions at once; where an older one is left, a newer one has only not come yet.
bool WasRemoved(const NodeView& view, std::string_view stack, const Stamp& stamp) {
  return std::ranges::any_of(view.documents, [&](const Document& document) {
    if (!document.IsTombstone() || document.stamp < stamp) return false;
    const auto key = ParseKey(document.key);
    return key && key->kind == KeyKind::kStack && key->name == stack;
  });
}

// A deploy that changes nothing writes the newest revision again. Then no other revision has a stamp from `stamp` on.
bool IsOnlyWrittenAgain(const NodeView& view, const Document& newest, const Stamp& stamp) {
  const std::string prefix = newest.key.substr(0, newest.key.rfind('/') + 1);
  const auto is_since = [&](const Document& other) {
    return other.key != newest.key && other.key.starts_with(prefix) && stamp <= other.stamp;
  };
  return newest.seen != Stamp{} && std::ranges::none_of(view.documents, is_since);
}

// Whether the stack's revision and replicas are older than the time that doors take for a change.
bool HaveDoorsHadTime(const NodeView& view, std::string_view stack, const Document& newest) {
  constexpr WallMs kDoorsTakeMs = 1'000;
  WallMs changed_ms = DeployedAt(view, newest);
  for (const DesiredService& service : view.services) {
    if (service.stack != stack) continue;
    for (const ReplicaRow& row : ReplicasOf(view, service.spec.name))
      changed_ms = std::max(changed_ms, row.status->since_ms);
  }
  return view.wall_ms - changed_ms >= kDoorsTakeMs;
}

// Its version failed after this revision was written. A restart of another service takes earlier notes along.
bool FellBackSince(const NodeView& view, const DesiredService& service, const Stamp& revision) {
  if (service.fallback.empty()) return false;
  const auto note = std::ranges::find(view.documents, FallbackKey(service.spec.name), &Document::key);
  return note != view.documents.end() && revision < note->stamp;
}

// The note of a rollback follows the failure's report and event. A verdict before it would say that the version stays.
bool AwaitsFallback(const NodeView& view, const DesiredService& service, const Stamp& stamp) {
  const ReplicaStatus* worst = WorstOfVersion(view, service);
  if (worst != nullptr && worst->replaced && GoesBackIfDataUnchanged(service, view.services))
    return view.wall_ms - worst->since_ms < kDataComparedWithinMs;
  if (service.before == SpecHash{} || !service.fallback.empty() || !MayJudge(service)) return false;
  if (const Event* stopped = Stopped(view, {service.spec.name}, stamp))
    return view.wall_ms - stopped->at_ms < kFallbackWithinMs;
  return worst != nullptr && (worst->restarts >= kRestartsFailed || worst->state == ReplicaState::kDone) &&
         view.wall_ms - worst->since_ms < kFallbackWithinMs;
}

// Empty: a replica serves, the old version returns by itself, or the service is new.
std::string DownAfterDeploy(const NodeView& view, const DesiredService& service, const Level& level) {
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

void AddDown(const std::string& words, Progress& progress) {
  if (!words.empty() && !progress.down.contains(words))
    progress.down += (progress.down.empty() ? "" : "; ") + words;
}

// A failed attempt is repeated, so it fails the deploy only once the restore needs an operator.
void LookAtRestores(const NodeView& view, std::string_view stack, const std::set<std::string>& only,
                    Progress& progress) {
  for (const DesiredService& service : view.services) {
    if (service.stack != stack || !IsAmong(service.spec, only)) continue;
    const auto restore = PendingRestoreOf(view, service);
    if (!restore) continue;
    if (restore->is_stuck) {
      progress.failed = true;
      progress.reason = restore->failure;
    } else {
      AddDown(restore->failure, progress);
    }
  }
}

void LookAtDoors(const NodeView& view, std::string_view stack, Progress& progress) {
  const auto concerns = [&](const NodeReport& report) {
    return std::ranges::any_of(view.services, [&](const DesiredService& service) {
      return service.stack == stack && DoorErrorConcerns(report, service.spec.name);
    });
  };
  std::size_t doors = 0;
  std::multiset<std::string> broken;
  for (const Member& member : view.members) {
    if (!IsPresent(member.state) || member.meta->door.port == 0) continue;
    const NodeReport* report = ReportOf(view, member.id);
    ++doors;
    if (report == nullptr || !concerns(*report)) continue;
    broken.insert(member.meta->name);
    progress.door_refuses = progress.door_refuses || !report->door_services.empty();
  }
  progress.doorless = broken.size() == doors;
  for (const NodesSaying& trouble : DoorTroubles(view)) {
    if (std::ranges::any_of(trouble.nodes, [&](const std::string& box) { return broken.contains(box); }))
      progress.warnings.push_back(ToText(trouble));
  }
  if (doors == 0) progress.warnings.push_back("no node has a door: all were started with --door none");
}

// A version that stays although it is worse fails the deploy that brought it, unless its policy is to go on.
// `repeated`: the deploy changed nothing, and fails too.
void LookAtAnswers(const NodeView& view, const DesiredService& service, const Stamp& stamp, bool repeated,
                   Progress& progress) {
  const std::string& name = service.spec.name;
  const auto watched = WorseVersion(view, service);
  if (!watched) {
    if (auto verdict = VerdictSince(view, name, stamp.wall_ms))
      progress.verdicts.push_back(*std::move(verdict));
    return;
  }
  progress.verdicts.push_back({name, "worse", watched->worse});
  if ((watched->since_ms < stamp.wall_ms && !repeated) ||
      service.spec.update.on_failure == UpdateFailure::kContinue)
    return;
  progress.failed = true;
  progress.reason = fmt::format("{}: {}. It keeps running; homeostat rollback {} runs the old version again",
                                name, watched->worse, service.stack);
}

std::string WhyNotRunning(const NodeView& view, const DesiredService& service) {
  if (!service.fallback.empty()) return "was rolled back to the previous version";
  if (service.done) return {};
  if (WorseVersion(view, service)) return "had more errors or slower responses than the previous version";
  if (service.replicas == 0) {  // only the events still tell how its rollout went
    const bool failed = !IsAsleep(service) && Stopped(view, {service.spec.name}, service.revision) != nullptr;
    return failed ? "did not become healthy" : "";
  }
  const Level level = LevelOf(view, service, service.revision);
  const std::string trouble = level.trouble.empty() ? "" : ": " + level.trouble;
  if (WaitsForTheEndOf(view, service) != nullptr) return "did not complete" + trouble;
  const bool replaces = level.lasting > 0 && level.healthy < service.replicas;
  if (replaces || (level.healthy == 0 && level.starting > 0)) return "did not become healthy" + trouble;
  return {};
}

}  // namespace

bool IsAmong(const ServiceSpec& spec, const std::set<std::string>& only) {
  if (!spec.set.name.empty() && (only.contains(spec.set.name) || only.contains(spec.set.name_in_file)))
    return true;
  return only.empty() || only.contains(spec.name) ||
         (!spec.short_name.empty() && only.contains(spec.short_name));
}

Progress DeployProgress(const NodeView& view, std::string_view stack, const Stamp& stamp,
                        const ProgressScope& scope) {
  const std::set<std::string>& only = scope.only;
  Progress progress;
  const Document* document = FindStack(view, stack);
  // A box that was alone with a calendar far ahead takes its stamp back when it meets others.
  const bool restamped = document != nullptr && document->stamp < stamp && stamp <= document->seen;
  if (document == nullptr && WasRemoved(view, stack, stamp)) {
    progress.failed = true;
    progress.reason = fmt::format("{} was removed meanwhile", stack);
    return progress;
  }
  const bool arrived = scope.levels && std::ranges::any_of(view.documents, [&](const Document& one) {
                         return stamp <= one.stamp;
                       });
  if (document == nullptr || (document->stamp < stamp && !restamped && !arrived)) {
    progress.lines.push_back(fmt::format("{}  waiting for the new revision", stack));
    return progress;
  }
  if (!scope.levels && stamp < document->stamp && !IsOnlyWrittenAgain(view, *document, stamp)) {
    progress.failed = true;
    progress.reason = fmt::format("a newer revision of {} was deployed meanwhile", stack);
    return progress;
  }
  progress.warnings = NoWayOutWarnings(view, stack);
  AddSleepWarnings(view.services, stack, progress.warnings);
  for (const DesiredService& service : view.services) {
    if (service.stack == stack) AddMaintenanceLine(view, service, progress.warnings);
  }
  const bool repeated = !scope.levels && IsOnlyWrittenAgain(view, *document, stamp);
  std::vector<std::string> subjects{std::string(stack)};
  bool all_done = true, all_placed = true, all_crash = true, reachable = false, undecided = false;
  std::string short_reason, stopped_reason, crash_reason, back_reason, end_reason;
  std::set<std::string> unfinished;
  for (const auto& service : view.services) {
    if (service.stack == stack && !IsFinished(view, service, LevelOf(view, service, stamp)))
      unfinished.insert(service.spec.name);
  }
  for (const auto& service : view.services) {
    if (service.stack != stack || !IsAmong(service.spec, only)) continue;
    progress.all_stopped = (progress.all_stopped || progress.lines.empty()) && IsStopped(view, service);
    subjects.push_back(service.spec.name);
    reachable = reachable || service.spec.http || !service.spec.ports.empty();
    const bool fell_back = FellBackSince(view, service, scope.levels ? stamp : document->stamp);
    if (fell_back) {
      back_reason += fmt::format("{}{} is being rolled back to the previous version: {}",
                                 back_reason.empty() ? "" : "; ", service.spec.name, service.fallback);
    }
    LookAtAnswers(view, service, stamp, repeated, progress);
    const Level level = LevelOf(view, service, stamp);
    const bool goes_on = RunGoesOn(view, service, level, document->stamp);
    const bool done = goes_on || !unfinished.contains(service.spec.name);
    const bool waits = !done && WaitsForOthers(service, level, unfinished);
    if (std::string replica = !done || fell_back ? AilingReplicaOf(view, service) : ""; !replica.empty())
      progress.ailing.push_back(std::move(replica));
    progress.lines.push_back(goes_on ? service.spec.name +
                                           "  runs on its cron schedule; the current run continues"
                                     : LineOf(view, service, level, waits));
    if (!done) AddDown(DownAfterDeploy(view, service, level), progress);
    if (fell_back || (!done && level.healthy == 0 && !level.trouble.empty() && !level.usual))
      AddDown(PostgresUpgradeAdvice(view, service), progress);
    all_done = all_done && done;
    undecided = undecided || (!done && AwaitsFallback(view, service, stamp));
    const DesiredService* waiting = done || service.done ? nullptr : WaitsForTheEndOf(view, service);
    if (waiting != nullptr) progress.awaited += (progress.awaited.empty() ? "" : ", ") + service.spec.name;
    if (waiting != nullptr && end_reason.empty() && HasFailedToEnd(view, service, *waiting, level, stamp))
      end_reason = FailedEndWords(service, level, *waiting, LevelOf(view, *waiting, stamp));
    if (!done && !waits) {
      // The controller ends a rollout over an older version; without one it has nothing to go back to.
      // A replica that gets another box counts beside the one that ends there.
      all_crash = all_crash && level.older == 0 &&
                  level.crashed >= std::max({1U, service.replicas, level.healthy + level.starting});
      const bool counts_attempts = waiting != nullptr && service.spec.restart.max_attempts != 0;
      all_crash = all_crash && !counts_attempts;
      crash_reason += fmt::format("{}{} exited{}{}", crash_reason.empty() ? "" : "; ", service.spec.name,
                                  level.ended > 0 ? "" : fmt::format(" {} or more times", kRestartsFailed),
                                  level.trouble.empty() ? "" : " (" + level.trouble + ")");
    }
    const Shortage* shortage = ShortageOf(view, service);
    if (shortage != nullptr && !done) {
      const bool stopped = shortage->of == ShortOf::kVersion;
      progress.lines.back() += stopped ? ", " + shortage->reason
                                       : fmt::format(", {} short: {}", shortage->missing, shortage->reason);
      std::string& reasons = stopped ? stopped_reason : short_reason;
      if (!reasons.empty()) reasons += "; ";
      reasons += stopped ? fmt::format("{}: {}", service.spec.name, shortage->reason)
                         : fmt::format("{} replica(s) of {} cannot be placed: {}", shortage->missing,
                                       service.spec.name, shortage->reason);
      // What fits may still have to stop its old version, or to be compared with it.
      const bool ends_soon =
          shortage->memory_missing_bytes > 0 && level.healthy >= ReplicasAwaited(view, service);
      all_placed = all_placed && !ends_soon && level.healthy + shortage->missing >= service.replicas;
    } else {
      all_placed = all_placed && (done || waits);
      if (shortage != nullptr && shortage->memory_missing_bytes > 0)
        progress.lines.back() += fmt::format(", {} short: {}", shortage->missing, shortage->reason);
    }
  }
  if (const Event* stopped = Stopped(view, subjects, stamp); stopped != nullptr && !all_done && !undecided) {
    progress.failed = true;
    progress.reason = stopped->cause;
    // Events and reports travel separately, so the reports here may not show the replica that failed.
    if (progress.ailing.empty() && stopped->reason.code == ReasonCode::kReplicaFailed)
      progress.ailing.push_back(stopped->reason.about);
  }
  if (!back_reason.empty() || !end_reason.empty()) {
    progress.failed = true;
    progress.reason = back_reason.empty() ? end_reason : back_reason;
  }
  if (!crash_reason.empty() && all_crash && !progress.failed && !undecided) {
    progress.failed = true;
    progress.reason = fmt::format(
        "{0} does not become healthy: every replica of {1}; it stays deployed and is still retried: "
        "homeostat why {0}",
        stack, crash_reason);
  }
  LookAtRestores(view, stack, only, progress);
  if (progress.lines.empty() && !only.empty()) {
    progress.failed = true;
    progress.reason = fmt::format("{} has no service '{}'", stack, *only.begin());
  }
  progress.done = all_done && !progress.failed;
  const bool any_short = !short_reason.empty() || !stopped_reason.empty();
  progress.is_short = !progress.done && !progress.failed && all_placed && any_short && !undecided;
  progress.stopped = progress.is_short && !stopped_reason.empty();
  if (progress.is_short) progress.reason = progress.stopped ? stopped_reason : short_reason;
  for (const Event* event : EventsAbout(view, subjects, kEventsLookedAt)) {
    if ((event->kind == "rollout.passed-over" || event->kind == "rollout.stop-first") &&
        event->at_ms >= stamp.wall_ms)
      progress.warnings.push_back(event->subject + ": " + event->cause);
  }
  for (const std::string& volume : progress.done ? CopiesUnderWay(view, stack) : std::vector<std::string>()) {
    progress.copying = true;
    progress.warnings.push_back(
        fmt::format("{0} is still being copied, and the services that use it will be stopped and started "
                    "once to finish the copy. See: homeostat why {0}",
                    volume));
  }
  for (const RouteMistake& mistake : RouteMistakes(view)) {
    if (mistake.service->stack == stack || mistake.cause->stack == stack)
      progress.warnings.push_back(mistake.saying.what);
  }
  if (progress.done) std::ranges::move(ConditionWarnings(view, stack), std::back_inserter(progress.warnings));
  progress.published = reachable;
  progress.unchanged = progress.done && repeated && HaveDoorsHadTime(view, stack, *document);
  if (reachable) LookAtDoors(view, stack, progress);
  return progress;
}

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
    const Level level = LevelOf(view, service, service.revision);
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
    const Level level = LevelOf(view, service, service.revision);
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
  const Level level = LevelOf(view, service, {});
  return level.healthy == 0 &&
         (level.ended > 0 || (level.failed > 0 && WaitsForTheEndOf(view, service) != nullptr));
}

std::string ProgressJson(const Progress& progress) {
  json::array lines, warnings, ailing, verdicts;
  for (const auto& [service, verdict, cause] : progress.verdicts) {
    verdicts.push_back(json::object{
        {"service", SafeText(service)}, {"verdict", SafeText(verdict)}, {"cause", SafeText(cause)}});
  }
  for (const auto& replica : progress.ailing) ailing.push_back(SafeText(replica));
  for (const auto& warning : progress.warnings) warnings.push_back(SafeText(warning));
  for (const auto& line : progress.lines) lines.push_back(SafeText(line));
  return json::serialize(json::object{{"done", progress.done},
                                      {"failed", progress.failed},
                                      {"short", progress.is_short},
                                      {"stopped", progress.stopped},
                                      {"reason", SafeText(progress.reason)},
                                      {"down", SafeText(progress.down)},
                                      {"awaited", SafeText(progress.awaited)},
                                      {"published", progress.published},
                                      {"copying", progress.copying},
                                      {"unchanged", progress.unchanged},
                                      {"doorless", progress.doorless},
                                      {"door_refuses", progress.door_refuses},
                                      {"warnings", std::move(warnings)},
                                      {"lines", std::move(lines)},
                                      {"ailing", std::move(ailing)},
                                      {"verdicts", std::move(verdicts)},
                                      {"all_stopped", progress.all_stopped}});
}

}  // namespace hs
