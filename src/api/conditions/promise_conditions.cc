// Finds schedules, backups, restore tests and tokens that are overdue or about to run out.
//
// Each rule asks when the promise was last kept, so it also holds where nothing is attempted at all.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "api/backup/backup_test_results.h"
#include "api/conditions/findings.h"
#include "api/recovery/cluster_backup.h"
#include "api/stacks/stack_history.h"
#include "base/quote.h"
#include "core/backup/automatic_tests.h"
#include "core/backup/backups.h"
#include "core/backup/repository_upkeep.h"
#include "core/intent/keys.h"
#include "core/intent/schedule.h"
#include "core/model/numbered.h"

namespace hs {
namespace {

// One late or failed attempt leaves a gap of two intervals, so a promise is overdue after three.
constexpr int kIntervalsOverdue = 3;
constexpr Duration kOverdueMin = 2min;
constexpr Duration kAutomaticTestOverdue = 14 * 24h;
constexpr Duration kTokenWarning = 7 * 24h;

template <typename Body>
const Body* BodyAt(const NodeView& view, const std::string& key) {
  const Document* document = DocumentAt(view, key);
  return document == nullptr ? nullptr : std::get_if<Body>(&document->body);
}

WallMs OverdueAt(WallMs kept_ms, Duration every) {
  return kept_ms + ToMs(std::max(kIntervalsOverdue * every, kOverdueMin));
}

// ------------------------------------------------------------------------------------------------- schedules

// Returns 0 if no run has succeeded.
WallMs LastSuccessOf(const NodeView& view, const std::string& service) {
  const Document* done = DocumentAt(view, DoneKey(service));
  return done == nullptr || done->IsTombstone() ? 0 : done->stamp.wall_ms;
}

void AddFailedRun(const DesiredService& service, Findings& found) {
  const std::string& name = service.spec.name;
  const ReplicaStatus* failed = FailedRun(found.view, service);
  // An alert stays open while the next run is under way.
  const auto is_open = [&](ConditionType type) {
    const ToldAlert* sent = found.Sent(type, name);
    return sent != nullptr && LastSuccessOf(found.view, name) < sent->since_ms ? sent : nullptr;
  };
  if (const ToldAlert* kill = is_open(ConditionType::kMemoryKill))
    found.Add({.type = ConditionType::kMemoryKill,
               .subject = name,
               .message = kill->title,
               .since_ms = kill->since_ms});
  const ToldAlert* sent = is_open(ConditionType::kRunFailed);
  const auto due_ms = static_cast<WallMs>(service.spec.run);
  ConditionFinding finding{
      .type = ConditionType::kRunFailed,
      .subject = name,
      .message = fmt::format("{}: the run scheduled for {} failed", name, WhenText(due_ms)),
      .cause = failed == nullptr ? service.failed_run : failed->last_error,
      .advice = "homeostat logs " + name + "  shows its logs; the next run starts as scheduled",
      .since_ms = failed == nullptr ? due_ms : failed->since_ms};
  if (!HasLastRunFailed(found.view, service)) {
    if (sent == nullptr) return;
    if (sent->type == RowOf(ConditionType::kRunOverdue).name) finding.type = ConditionType::kRunOverdue;
    finding.message = sent->title;
    finding.cause = "no later run has succeeded yet";
    finding.since_ms = std::min(due_ms, sent->since_ms);
  }
  found.Add(std::move(finding));
}

void AddOverdueRun(const DesiredService& service, Findings& found) {
  const NodeView& view = found.view;
  const std::string& name = service.spec.name;
  const auto schedule = ScheduleOf(*service.spec.cron);
  if (!schedule || service.spec.run == 0 || HasLastRunFailed(view, service)) return;
  auto due_ms = static_cast<WallMs>(service.spec.run);
  const bool is_replaced = service.spec.cron->overlap == Overlap::kReplace;
  if (const Member* self = FindMember(view, view.self); is_replaced && self != nullptr) {
    due_ms = schedule->Next(
        std::max({LastSuccessOf(view, name), service.revision.wall_ms, WallTimeOf(view, self->alive_since)}));
  }
  WallMs overdue_ms = due_ms;
  for (int runs = 1; runs < kIntervalsOverdue && overdue_ms != 0; ++runs)
    overdue_ms = schedule->Next(overdue_ms);
  if (overdue_ms == 0 || view.wall_ms < overdue_ms) return;
  found.Add(
      {.type = ConditionType::kRunOverdue,
       .subject = name,
       .message = name + ": its scheduled runs are overdue",
       .cause =
           is_replaced
               ? fmt::format("no run has finished since the one due {}: each is replaced by the next",
                             WhenText(due_ms))
               : fmt::format("the run due {} has not ended, so later runs are skipped", WhenText(due_ms)),
       .advice = fmt::format("homeostat logs {0}  shows its logs, and homeostat restart {0}  begins a new "
                             "run; x-cron.timeout ends a run that hangs",
                             name),
       .since_ms = overdue_ms});
}

// --------------------------------------------------------------------------------------------------- backups

// Returns the time of the oldest kept revision that backs the volume up.
WallMs BackupsAskedSince(const NodeView& view, const DesiredService& service) {
  WallMs since_ms = service.revision.wall_ms;
  for (const Document& document : view.documents) {
    const auto* stack = std::get_if<StackSpec>(&document.body);
    if (stack == nullptr || stack->name != service.stack) continue;
    const auto spec = std::ranges::find(stack->services, StoredNameOf(service.spec), &ServiceSpec::name);
    if (spec != stack->services.end() && !spec->copies.empty())
      since_ms = std::min(since_ms, document.stamp.wall_ms);
  }
  return since_ms;
}

class BackupFinder {
 public:
  BackupFinder(const DesiredService& service, const BackupPlan& plan, Findings& found)
      : view_(found.view),
        service_(service),
        plan_(plan),
        found_(found),
        // That another volume was backed up says nothing of this one.
        id_(service.spec.name + (service.spec.copies.size() > 1 ? "/" + plan.volume : "")),
        good_(BodyAt<VolumeDoc>(view_, VolumeKey(GoodBackupNoteOf(plan.volume)))) {}

  void AddFailure() {
    const std::string retried = "the backup is retried at increasing intervals; homeostat backup now " +
                                plan_.volume +
                                "  retries it immediately. If its destination is full, homeostat backup rm " +
                                plan_.volume + " NAME  deletes a backup";
    const Event* last = LastEvent();
    const ToldAlert* sent = found_.Sent(ConditionType::kBackupFailed, id_);
    if (last != nullptr && (last->kind == "copy.failed" || last->kind == "volume.waits")) {
      const bool waits = last->kind == "volume.waits";
      found_.AddWithTrouble(
          Of(ConditionType::kBackupFailed,
             waits ? "a volume cannot be restored" : "a volume could not be backed up", last->cause,
             waits ? "homeostat why " + service_.spec.name : retried, last->at_ms),
          service_.spec.name);
    } else if (last == nullptr && sent != nullptr && LastGoodMs() < sent->since_ms) {
      found_.Add(
          Of(ConditionType::kBackupFailed, "a volume could not be backed up", {}, retried, sent->since_ms));
    }
    const auto* newest = BodyAt<VolumeDoc>(view_, VolumeKey(BackupNoteOf(plan_.volume)));
    if (const VolumeDoc* note = newest == nullptr ? good_ : newest; note == nullptr || !SaysNoBackup(*note))
      return;
    found_.AddWithTrouble(
        Of(ConditionType::kBackupFailed, "the backups of a volume are gone",
           fmt::format("the volume {0} has no backup any more: homeostat backup now {0} makes one",
                       plan_.volume),
           {}, 0),
        service_.spec.name);
  }

  void AddOverdueBackup() {
    const WallMs kept_ms = LastGoodMs() != 0 ? LastGoodMs() : BackupsAskedSince(view_, service_);
    const WallMs overdue_ms = OverdueAt(kept_ms, plan_.every);
    if (view_.wall_ms < overdue_ms) return;
    found_.Add(
        Of(ConditionType::kBackupOverdue, "its backup is overdue",
           fmt::format("the volume {} has had no good backup since {}", plan_.volume, WhenText(kept_ms)),
           "homeostat backup now " + plan_.volume + "  makes one, or says why it cannot", overdue_ms));
  }

  void AddOverdueTest() {
    const bool is_automatic = HasAutomaticTests(plan_);
    if (LastGoodMs() == 0 || (!is_automatic && plan_.test_every == 0s)) return;
    const std::string skipped =
        AutomaticTestsInNote(BodyAt<VolumeDoc>(view_, VolumeKey(AutomaticTestNoteOf(plan_.volume)))).skipped;
    const auto last = LastBackupTest(view_, plan_.volume);
    WallMs kept_ms = last ? last->at_ms : BackupsAskedSince(view_, service_);
    // Frequent deploys keep all revisions young.
    const Document* volume = DocumentAt(view_, VolumeKey(plan_.volume));
    if (!last && !skipped.empty() && volume != nullptr) kept_ms = std::min(kept_ms, volume->stamp.wall_ms);
    const WallMs overdue_ms =
        std::max(is_automatic ? kept_ms + ToMs(kAutomaticTestOverdue) : OverdueAt(kept_ms, plan_.test_every),
                 OverdueAt(kept_ms, plan_.every));
    if (view_.wall_ms < overdue_ms) return;
    ConditionFinding finding = Of(
        ConditionType::kBackupTestOverdue, "the restore test of its backup is overdue",
        fmt::format("no backup of the volume {} has been tested since {}{}", plan_.volume, WhenText(kept_ms),
                    skipped.empty() ? "" : "; the last test was skipped: " + MarkQuote(skipped)),
        "homeostat backup test " + plan_.volume +
            "  tests the newest one; test: never  in x-copies turns tests off",
        overdue_ms);
    finding.id = plan_.volume;
    found_.Add(std::move(finding));
  }

  // `reported` has the repositories that another volume has reported.
  void AddRepositoryFailure(std::set<std::string>& reported) {
    const auto* volume = BodyAt<VolumeDoc>(view_, VolumeKey(plan_.volume));
    if (!UsesRestic(plan_) || volume == nullptr) return;
    const auto last = [&](UpkeepKind kind) {
      const auto* note = BodyAt<VolumeDoc>(view_, VolumeKey(UpkeepNoteOf(kind, plan_, volume->box)));
      return note == nullptr ? UpkeepResult{} : UpkeepInNote(*note);
    };
    const UpkeepResult check = last(UpkeepKind::kCheck);
    const UpkeepResult failed = check.HasFailed() ? check : last(UpkeepKind::kPrune);
    if (!failed.HasFailed() || !reported.insert(UpkeepNoteOf(UpkeepKind::kCheck, plan_, volume->box)).second)
      return;
    const bool is_damaged = failed.outcome == UpkeepOutcome::kDamaged;
    const std::string what = is_damaged          ? "is damaged"
                             : check.HasFailed() ? "cannot be checked"
                                                 : "cannot be pruned";
    ConditionFinding finding =
        Of(ConditionType::kRepositoryFails, "the repository of its backups " + what,
           fmt::format("{} {}: {}", plan_.outside, what, MarkQuote(failed.cause)),
           fmt::format("{}, then run  homeostat backup now {}",
                       is_damaged ? "its backups may lack files. Run  restic check  and follow its advice"
                                  : "fix the cause",
                       plan_.volume),
           failed.at_ms);
    finding.id = plan_.volume;
    finding.needs.clear();
    found_.AddWithTrouble(std::move(finding), service_.spec.name);
  }

 private:
  WallMs LastGoodMs() const { return good_ == nullptr ? 0 : good_->copied_ms; }

  const Event* LastEvent() const {
    for (const Event* event : EventsAbout(view_, {service_.spec.name}, view_.events.size())) {
      if (event->reason.Is(ReasonCode::kVolumeBackup, plan_.volume)) return event;
      if (event->kind.starts_with("copy.") && service_.spec.copies.size() == 1) return event;
    }
    return nullptr;
  }

  ConditionFinding Of(ConditionType type, std::string_view what, std::string cause, std::string advice,
                      WallMs since_ms) const {
    return {.type = type,
            .subject = service_.spec.name,
            .message = fmt::format("{}: {}", service_.spec.name, what),
            .cause = std::move(cause),
            .advice = std::move(advice),
            .since_ms = since_ms,
            .id = id_,
            .related = {plan_.volume},
            // A stopped service is not backed up.
            .needs = {{SubjectKind::kService, service_.spec.name}}};
  }

  const NodeView& view_;
  const DesiredService& service_;
  const BackupPlan& plan_;
  Findings& found_;
  std::string id_;
  const VolumeDoc* good_;
};

void AddFailedBackupTests(Findings& found) {
  for (const FailedBackupTest& test : FailedBackupTests(found.view)) {
    const std::string remedy = BackupTestRemedy(test.volume, test.result);
    const std::string then = remedy.empty() ? "" : ". " + remedy;
    found.troubles.push_back({DescribeBackupTest(test.volume, test.result) + then, {test.service}});
    found.Add({.type = ConditionType::kBackupTestFailed,
               .subject = test.service,
               .message = fmt::format("{}: a backup failed its test", test.service),
               .cause = AlertCauseOf(test),
               .advice = "homeostat backup test " + test.volume +
                         "  repeats the test, and shows the service's logs" + then,
               .since_ms = test.result.at_ms,
               .id = test.volume,
               .related = {test.volume}});
  }
}

// ---------------------------------------------------------------------------------------------------- tokens

// A token with a short life is meant to end. The condition lasts beyond the end, which is no recovery.
void AddExpiringToken(const Document& document, const std::string& id, WallMs ends_ms, Findings& found) {
  const WallMs warning_ms = ToMs(kTokenWarning), now_ms = found.view.wall_ms;
  if (ends_ms - document.stamp.wall_ms < 4 * warning_ms || now_ms < ends_ms - warning_ms ||
      now_ms > ends_ms + warning_ms)
    return;
  const auto token = TypedNote<TokenName>::Read(DocumentAt(found.view, TokenNameNote(id).Key()));
  if (!token) return;
  found.Add({.type = ConditionType::kTokenExpiring,
             .subject = id,
             .message = fmt::format("the API {} {}", TokenInWords(*token),
                                    now_ms < ends_ms ? "is about to expire" : "has expired"),
             .cause = "its end is " + WhenText(ends_ms),
             .advice = "create another token for its users, then  homeostat token revoke " + id,
             .since_ms = ends_ms - warning_ms,
             .related = {token->name}});
}

}  // namespace

void FindPromiseConditions(Findings& found) {
  std::set<std::string> failing_repositories;
  for (const DesiredService& service : found.view.services) {
    if (service.spec.cron && !service.done && service.replicas > 0) {
      AddOverdueRun(service, found);
      AddFailedRun(service, found);
    }
    for (const BackupPlan& plan : service.spec.copies) {
      BackupFinder backups(service, plan, found);
      backups.AddFailure();
      if (IsDrill(found.view)) continue;
      backups.AddOverdueBackup();
      backups.AddOverdueTest();
      backups.AddRepositoryFailure(failing_repositories);
    }
  }
  AddFailedBackupTests(found);
  for (const Document& document : found.view.documents) {
    if (const auto* token = std::get_if<TokenDoc>(&document.body); token != nullptr && token->admin)
      AddExpiringToken(document, token->id, token->expires_ms, found);
    if (const auto* token = std::get_if<AccessDoc>(&document.body))
      AddExpiringToken(document, token->id, token->expires_ms, found);
  }
}

}  // namespace hs
