#include "api/incidents/incident_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/find.h"
#include "core/backup/backups.h"

namespace hs::incidents {
namespace {

constexpr std::size_t kNamedInLine = 4;
constexpr std::size_t kCauseLength = 140;

struct CauseWords {
  std::string_view name;
  std::string_view title;  // {} stands for the subjects.
  std::string_view afterwards = {};
};

CauseWords WordsOfCause(Cause cause) {
  switch (cause) {
    case Cause::kClusterDown:
      return {"cluster-down", "all boxes were down"};
    case Cause::kShutdown:
      return {"shutdown", "{} shut down"};
    case Cause::kPartition:
      return {"partition", "a network partition cut off {}"};
    case Cause::kBoxSilent:
      return {"box-silent", "{} went silent"};
    case Cause::kBoxDown:
      return {"box-down", "{} went down"};
    case Cause::kAgentDown:
      return {"agent-down", "the agent of {} stopped"};
    case Cause::kDisk:
      return {"disk", "the disk of {} stopped accepting writes"};
    case Cause::kLink:
      return {"link", "the link between {} failed"};
    case Cause::kDoor:
      return {"door", "the door of {} failed"};
    case Cause::kDoorSheds:
      return {"door-sheds", "the door of {} was overloaded and refused connections",
              "If such load is normal, give {} more cores or memory, or spread the clients over more boxes."};
    case Cause::kMirror:
      return {"mirror", "the mirror of {} lost one of its copies"};
    case Cause::kBadVersion:
      return {"bad-version", "a new version of {} failed", "Fix that version before you deploy it again."};
    case Cause::kMemory:
      return {"memory", "{} ran out of memory", "Fix its leak, or give it more memory."};
    case Cause::kUnhealthy:
      return {"unhealthy", "{} failed its health check", "See its output: homeostat logs {}"};
    case Cause::kCrash:
      return {"crash", "{} crashed", "See its output: homeostat logs {}"};
    case Cause::kRunFailed:
      return {"run-failed", "a run of {} failed", "See its output: homeostat logs {}"};
    case Cause::kSickReplica:
      return {"sick-replica", "a replica of {} failed requests or was slow"};
    case Cause::kOverload:
      return {"overload", "{} was overloaded", "If such load is normal, give {} more replicas or x-scale."};
    case Cause::kRequestsFail:
      return {"requests-fail", "{} failed to serve requests",
              "The cause is unknown. See its output: homeostat logs {}"};
    case Cause::kShortage:
      return {"shortage", "{} lacked replicas"};
    case Cause::kStopped:
      return {"stopped", "{} was stopped"};
    case Cause::kWritesLost:
      return {"writes-lost", "{} lost writes in a restore"};
    case Cause::kBackup:
      return {"backup", "a backup of {} failed"};
    case Cause::kJob:
      return {"job", "the job {} failed", "See its failed tasks: homeostat jobs"};
    case Cause::kAlert:
      return {"alert", "{}"};
  }
  return {};
}

std::string LengthText(WallMs ms) {
  if (ms < 10'000) return fmt::format("{:.1f} s", static_cast<double>(std::max<WallMs>(ms, 0)) / 1000);
  if (ms < ToMs(2min)) return fmt::format("{} s", ms / 1000);
  if (ms < ToMs(2h)) return fmt::format("{} min", ms / ToMs(1min));
  return ms < ToMs(48h) ? fmt::format("{} h", ms / ToMs(1h)) : fmt::format("{} days", ms / ToMs(24h));
}

std::string SubjectsText(const std::set<std::string>& names) {
  std::string text;
  std::size_t named = 0;
  for (const std::string& name : names) {
    if (named == kNamedInLine) return fmt::format("{} and {} more", text, names.size() - named);
    if (named++ > 0) text += named == names.size() ? " and " : ", ";
    text += name;
  }
  return text;
}

std::string ImpactText(const Incident& incident, const Impact& impact) {
  if (impact.remedy == Remedy::kEjected) return "requests went to the other replicas";
  if (impact.remedy == Remedy::kRolledBack) return "rolled back";
  if (incident.cause == Cause::kBadVersion && impact.remedy == Remedy::kRestarted)
    return "the rollout was stopped";
  if (!impact.recovered_ms) return incident.ongoing ? "not recovered" : "no recovery was recorded";
  const char* verb = impact.remedy == Remedy::kRestarted  ? "restarted"
                     : impact.remedy == Remedy::kReplaced ? "replaced"
                                                          : "failed over";
  const WallMs from_ms = IsAboutBoxes(incident.cause) ? incident.begin_ms : impact.at_ms;
  return fmt::format("{} in {}", verb, LengthText(*impact.recovered_ms - from_ms));
}

struct PurposeWords {
  std::string_view title;
  std::string_view afterwards = {};
};

PurposeWords WordsOfPurpose(StopPurpose purpose) {
  switch (purpose) {
    case StopPurpose::kCopy:
      return {"for a copy of its volume"};
    case StopPurpose::kBackup:
      return {"for a backup", "To keep {} running during backups, set dump or by in x-copies."};
    case StopPurpose::kRestore:
      return {"for a restore"};
    case StopPurpose::kDeploy:
      return {"for a deploy"};
    case StopPurpose::kCommand:
      return {"by a command"};
  }
  return {};
}

std::string TimesText(std::uint32_t count) { return count > 1 ? " " + WithThousands(count) + " times" : ""; }

// "As a result, web failed to serve requests and worker crashed 3 times."
std::string FailuresText(const Incident& incident) {
  std::set<std::string> failures;
  for (const auto& [service, counts] : incident.failures) {
    const auto& [cause, count] = *counts.begin();
    failures.insert(fmt::format(fmt::runtime(WordsOfCause(cause).title), service) +
                    (cause <= Cause::kRunFailed ? TimesText(count) : ""));
  }
  return failures.empty() ? "" : "As a result, " + SubjectsText(failures) + ".";
}

}  // namespace

std::string_view CauseName(Cause cause) { return WordsOfCause(cause).name; }

std::string_view RemedyName(Remedy remedy) {
  constexpr std::string_view kNames[] = {"none",     "ejected",     "restarted",
                                         "replaced", "failed-over", "rolled-back"};
  return kNames[static_cast<std::size_t>(remedy)];
}

std::string Title(const Incident& incident) {
  const Cause cause = incident.cause;
  if (cause == Cause::kAlert) {
    if (!incident.end_ms) return incident.alert_title;
    return fmt::format("{} (for {})", incident.alert_title, LengthText(*incident.end_ms - incident.begin_ms));
  }
  std::string title = fmt::format(fmt::runtime(WordsOfCause(cause).title), SubjectsText(incident.subjects));
  if (cause == Cause::kBadVersion) return title;
  if (cause == Cause::kStopped) title += fmt::format(" {}", WordsOfPurpose(incident.purpose).title);
  if (cause > Cause::kMirror && (cause < Cause::kSickReplica || cause > Cause::kShortage))
    return title + TimesText(incident.count);
  if (incident.ongoing) return title;
  if (!incident.end_ms || *incident.end_ms == incident.begin_ms) return title + " for an unknown time";
  return title + (cause == Cause::kClusterDown ? " for up to " : " for ") +
         LengthText(*incident.end_ms - incident.begin_ms);
}

std::string CauseText(const Incident& incident, std::uint64_t revision) {
  if (incident.cause == Cause::kStopped) return FailuresText(incident);
  if (incident.cause == Cause::kOverload)
    return "The door refused the requests that its replicas could not take.";
  if (incident.cause <= Cause::kMirror || incident.cause == Cause::kRequestsFail ||
      incident.cause == Cause::kWritesLost || incident.detail.empty())
    return {};
  const std::string_view detail = incident.detail;
  const std::size_t end =
      detail.size() <= kCauseLength ? detail.size() : std::min(detail.rfind(' ', kCauseLength), kCauseLength);
  return fmt::format(
      "{}: {}{}",
      incident.cause == Cause::kBadVersion && revision > 0 ? fmt::format("Revision {}", revision) : "Cause",
      detail.substr(0, end), end < detail.size() ? " ..." : ".");
}

std::string RemediesText(const Incident& incident) {
  if (incident.cause == Cause::kLink) return "Other boxes relayed the traffic of the failed link.";
  std::string text;
  std::size_t count = 0;
  for (const auto& [service, impact] : incident.services) {
    if (impact.remedy == Remedy::kNone || ++count > kNamedInLine) continue;
    text += fmt::format("{}{}: {}.", text.empty() ? "" : " ", service, ImpactText(incident, impact));
  }
  if (count > kNamedInLine) text += fmt::format(" {} services were affected in all.", count);
  return text;
}

std::string NextStep(const Incident& incident) {
  const auto open = std::ranges::find_first_of(incident.subjects, incident.unresolved);
  const std::string& subject = open == incident.subjects.end() ? *incident.subjects.begin() : *open;
  if (!incident.ongoing && !incident.lost_writes.empty())
    return "If you need those writes, take them from that copy. While its box is in the cluster, see "
           "homeostat volume ls";
  if (!incident.ongoing && incident.cause == Cause::kStopped)
    return fmt::format(fmt::runtime(WordsOfPurpose(incident.purpose).afterwards), subject);
  if (!incident.ongoing) return fmt::format(fmt::runtime(WordsOfCause(incident.cause).afterwards), subject);
  return "Still going on: homeostat " + (incident.cause == Cause::kMirror ? "volume ls" : "why " + subject);
}

MissingSpan MissingSpanOf(const Incident& incident, const LostWrites& lost) {
  const WallMs named_ms = BackupTime(lost.backup);
  const WallMs backup_ms = named_ms > 0 ? named_ms : incident.begin_ms - lost.planned_ms;
  // A box that was cut off may have made a backup after it was missed.
  return {backup_ms, IsAboutBoxes(incident.cause) ? std::max(backup_ms, incident.begin_ms)
                                                  : backup_ms + lost.planned_ms};
}

std::string LostWritesText(const Incident& incident) {
  std::string text;
  std::set<std::string> boxes;
  for (const LostWrites& lost : incident.lost_writes) {
    const MissingSpan span = MissingSpanOf(incident, lost);
    text += fmt::format(
        "The volume {} came back from its backup of {}, and lacks all later writes: {} until {} was lost. ",
        lost.volume, WhenText(span.backup_ms), LengthText(span.lost_ms - span.backup_ms), lost.box);
    boxes.insert(lost.box);
  }
  if (boxes.empty()) return text;
  return text + SubjectsText(boxes) + (boxes.size() > 1 ? " keep their copies" : " keeps its copy") +
         " on disk.";
}

std::string WithThousands(std::uint64_t number) {
  return number < 1000 ? std::to_string(number)
                       : fmt::format("{},{:03}", WithThousands(number / 1000), number % 1000);
}

}  // namespace hs::incidents
