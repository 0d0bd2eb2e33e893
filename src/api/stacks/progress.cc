#include "api/stacks/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "api/conditions/cluster_health.h"
#include "api/find.h"
#include "api/json.h"
#include "api/mirror/copies_under_way.h"
#include "api/stacks/maintenance_handlers.h"
#include "api/stacks/revisions.h"
#include "api/stacks/rollout_level.h"
#include "api/stacks/route_mistakes.h"
#include "api/stacks/sleep_warnings.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stop_handlers.h"
#include "api/stacks/way_out_remarks.h"
#include "api/volumes/postgres_upgrade.h"
#include "api/volumes/restore_progress.h"
#include "api/why/why_parts.h"
#include "core/door/door_errors.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "core/model/migration.h"
#include "core/model/mounts.h"
#include "core/model/sleep.h"
#include "core/model/way_back.h"

namespace hs {

namespace {

constexpr std::size_t kEventsLookedAt = 1000;  // of all replicas of a stack, since it was deployed
constexpr WallMs kFallbackWithinMs = 3'000;
constexpr WallMs kDataComparedWithinMs = 12'000;

// A run by a schedule that began before the revision is not cut short: the new version runs from the next time on.
bool RunGoesOn(const NodeView& view, const DesiredService& service, const RolloutLevel& level,
               const Stamp& revision) {
  if (!service.spec.cron || level.lasting == 0 || level.healthy + level.starting > 0) return false;
  const auto run = std::ranges::find(view.documents, RunKey(service.spec.name), &Document::key);
  return run != view.documents.end() &&
         run->stamp.wall_ms < revision.wall_ms;  // a restart writes both at once
}

// A replica's status shows a failed attempt only until the next one begins, as little as 100 ms later. Its event stays.
RolloutLevel WithFailedAttempts(const NodeView& view, const DesiredService& service, RolloutLevel level,
                                const Stamp& stamp) {
  for (const ReplicaRow& row : ReplicasOf(view, service.spec.name)) {
    const ReplicaStatus& status = *row.status;
    const bool runs = status.state == ReplicaState::kStarting || status.state == ReplicaState::kRunning;
    if (!runs || status.restarts == 0 || status.spec != service.hash) continue;
    for (const Event* event :
         EventsAbout(view, {ReplicaName(service.spec.name, status.id)}, kEventsLookedAt)) {
      if (event->reason.code != ReasonCode::kReplicaEnded || event->at_ms < stamp.wall_ms) continue;
      ++level.failed;
      level.trouble = event->reason.about;
      return level;
    }
  }
  return level;
}

// Of a service whose end another one waits for. One failure is the answer where nothing that it needs has started with it.
// Otherwise it may only have come too early, and has its further attempts.
bool HasFailedToEnd(const NodeView& view, const DesiredService& service, const DesiredService& waiting,
                    const RolloutLevel& level, const Stamp& stamp) {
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

std::string FailedEndWords(const DesiredService& service, const RolloutLevel& level,
                           const DesiredService& waiting, const RolloutLevel& behind) {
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
bool WaitsForOthers(const DesiredService& service, const RolloutLevel& level,
                    const std::set<std::string>& unfinished) {
  const auto is_unfinished = [&](const Dependency& on) { return unfinished.contains(on.service); };
  return level.healthy + level.starting == 0 &&
         (std::ranges::any_of(service.spec.depends_on, is_unfinished) ||
          unfinished.contains(NetworkOwnerOf(service.spec)));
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
  if (const Event* stopped = RolloutStopSince(view, {service.spec.name}, stamp))
    return view.wall_ms - stopped->at_ms < kFallbackWithinMs;
  return worst != nullptr && (worst->restarts >= kRestartsFailed || worst->state == ReplicaState::kDone) &&
         view.wall_ms - worst->since_ms < kFallbackWithinMs;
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
    if (service.stack == stack && !IsRolledOut(view, service, RolloutLevelOf(view, service, stamp)))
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
    const RolloutLevel level = RolloutLevelOf(view, service, stamp);
    const bool goes_on = RunGoesOn(view, service, level, document->stamp);
    const bool done = goes_on || !unfinished.contains(service.spec.name);
    const bool waits = !done && WaitsForOthers(service, level, unfinished);
    if (std::string replica = !done || fell_back ? AilingReplicaOf(view, service) : ""; !replica.empty())
      progress.ailing.push_back(std::move(replica));
    progress.lines.push_back(goes_on ? service.spec.name +
                                           "  runs on its cron schedule; the current run continues"
                                     : ProgressLineOf(view, service, level, waits));
    if (!done) AddDown(DownAfterDeploy(view, service, level), progress);
    if (fell_back || (!done && level.healthy == 0 && !level.trouble.empty() && !level.usual))
      AddDown(PostgresUpgradeAdvice(view, service), progress);
    all_done = all_done && done;
    undecided = undecided || (!done && AwaitsFallback(view, service, stamp));
    const DesiredService* waiting = done || service.done ? nullptr : WaitsForTheEndOf(view, service);
    if (waiting != nullptr) progress.awaited += (progress.awaited.empty() ? "" : ", ") + service.spec.name;
    if (waiting != nullptr && end_reason.empty()) {
      const RolloutLevel tried = WithFailedAttempts(view, service, level, stamp);
      if (HasFailedToEnd(view, service, *waiting, tried, stamp))
        end_reason = FailedEndWords(service, tried, *waiting, RolloutLevelOf(view, *waiting, stamp));
    }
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
  if (const Event* stopped = RolloutStopSince(view, subjects, stamp);
      stopped != nullptr && !all_done && !undecided) {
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
