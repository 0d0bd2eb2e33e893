#include "api/recovery/recovery_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/backup/return_remarks.h"
#include "api/find.h"
#include "api/json.h"
#include "api/recovery/cluster_backup.h"
#include "api/recovery/recovery_plan.h"
#include "api/stacks/progress.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stop_handlers.h"
#include "api/volumes/restore_progress.h"
#include "core/intent/keys.h"
#include "core/model/places.h"
#include "core/placement/fleet.h"
#include "core/volumes/volume_life.h"

namespace hs {
namespace {

// The labels of the lost boxes are in no backup, so a person has to know which one to give a new box.
std::string UnmetConstraints(const NodeView& view, const StackSpec& stack) {
  std::string words;
  for (const ServiceSpec& service : stack.services) {
    for (const Constraint& constraint : service.constraints) {
      ServiceSpec needs;
      needs.constraints = {constraint};
      const auto meets = [&](const Member& box) {
        return IsPresent(box.state) && Fleet::Matches(box, needs);
      };
      if (std::ranges::none_of(view.members, meets))
        words += fmt::format(". No box has {}, which {} needs", ConstraintInWords(constraint), service.name);
    }
  }
  return words;
}

void ReportOnStack(const NodeView& view, const std::string& name, RecoveryReport& report) {
  const std::string subject = "the stack " + name;
  const Document* document = FindStack(view, name);
  if (document == nullptr) return report.missing.push_back(subject + ": it is not deployed");
  ProgressScope scope;  // A scheduled run may fail only because its database is still being restored.
  for (const DesiredService& service : view.services) {
    if (service.stack == name && !service.spec.cron) scope.only.insert(service.spec.name);
  }
  const Progress progress = DeployProgress(view, name, document->stamp, scope);
  if (progress.done && progress.doorless) {
    report.waiting.push_back(
        fmt::format("{}: no door serves it: {}", subject, fmt::join(progress.warnings, "; ")));
  } else if (progress.done) {
    report.back.push_back(subject + (progress.all_stopped ? " is stopped" : " is healthy"));
  } else if (progress.failed || progress.is_short) {
    report.missing.push_back(subject + ": " + progress.reason +
                             UnmetConstraints(view, std::get<StackSpec>(document->body)));
  } else {
    report.waiting.push_back(fmt::format("{}: {}", subject, fmt::join(progress.lines, "; ")));
  }
}

void ReportOnRestore(const NodeView& view, const Document& place, const std::vector<ServiceSpec>& users,
                     RecoveryReport& report) {
  const auto& volume = std::get<VolumeDoc>(place.body);
  const PendingRestore restore = LastFailureOfRestore(view, volume.name, place.stamp);
  if (!restore.failure.empty()) {
    const auto names_it = [&](const std::string& sentence) { return sentence.ends_with(restore.failure); };
    if (std::ranges::any_of(report.missing, names_it)) return;
    return (restore.is_stuck ? report.missing : report.waiting).push_back(restore.failure);
  }
  // A dump is loaded only once its service runs, which may never happen.
  const auto runs = [&](const ServiceSpec& user) {
    return std::ranges::any_of(ReplicasOf(view, user.name), [](const ReplicaRow& row) {
      return row.status->state == ReplicaState::kRunning;
    });
  };
  const bool goes_on = volume.state == VolumeState::kComing || std::ranges::any_of(users, runs);
  (goes_on ? report.restoring : report.waiting).push_back("the volume " + volume.name + " is being restored");
}

void ReportOnVolume(const NodeView& view, const FormerVolume& former, RecoveryReport& report) {
  const std::string subject = "the volume " + former.name;
  std::vector<ServiceSpec> users;
  bool starts_soon = false;
  for (const DesiredService& service : view.services) {
    if (!MountsVolume(service.spec, former.name)) continue;
    users.push_back(service.spec);
    starts_soon =
        starts_soon || (service.replicas > 0 && !service.spec.cron && ShortageOf(view, service) == nullptr);
  }
  const Document* place = DocumentAt(view, VolumeKey(former.name));
  const auto* volume = place == nullptr ? nullptr : std::get_if<VolumeDoc>(&place->body);
  const auto source = SourceIn(DocumentAt(view, VolumeKey(SourceNoteOf(former.name))));
  if (volume != nullptr && volume->state != VolumeState::kHere) {
    ReportOnRestore(view, *place, users, report);
  } else if (volume != nullptr && source && source->start == LifeStart::kRestored) {
    report.back.push_back(subject + " is restored from its backup of " + WhenText(source->backup_ms));
  } else if (volume != nullptr && source && source->start == LifeStart::kImported) {
    report.back.push_back(subject + " was imported");
  } else if (former.source == FormerVolume::Source::kDeployedFiles && !users.empty()) {
    report.back.push_back(subject + " has the files of its last deploy, as before");
  } else if (users.empty() ||
             (former.source == FormerVolume::Source::kNone && (volume != nullptr || !starts_soon))) {
    report.missing.push_back(LossOfVolume(former.name, users));
  } else if (volume != nullptr) {
    report.missing.push_back(fmt::format(
        "{}: it was not restored from its backup: see homeostat backup ls {}", subject, former.name));
  } else {
    (starts_soon ? report.waiting : report.missing)
        .push_back(fmt::format("{}: it is restored only when {} starts", subject, users.front().name));
  }
}

// Until then, a further recovery would take the lost cluster's configuration.
void ReportOnOwnBackup(const NodeView& view, const RecoveryRecord& record, RecoveryReport& report) {
  const auto order = ClusterBackupOrderOf(view);
  const auto state = TypedNote<ClusterBackupState>::Read(DocumentAt(view, ClusterBackupStateNote().Key()));
  if (!order && !record.finished) {
    report.missing.emplace_back(
        "the backup of the cluster: it is turned on when recover has deployed every stack");
  } else if (order && state && !state->error.empty()) {
    report.missing.push_back("the backup of the cluster: " + state->error);
  } else if (order && !state) {
    report.restoring.emplace_back("the new cluster is being backed up");
  }
}

void ReportOnDoors(const NodeView& view, const RecoveryRecord& record, RecoveryReport& report) {
  const auto has_former_port = [&](const Member& member) {
    return IsPresent(member.state) && std::ranges::count(record.door_ports, member.meta->door.port) > 0;
  };
  if (record.door_ports.empty() || std::ranges::any_of(view.members, has_former_port)) return;
  report.missing.push_back(
      fmt::format("the door on port {0}, where clients reached the site: add `door = :{0}` to "
                  "/etc/homeostat/homeostat.conf, and restart the agent",
                  record.door_ports.front()));
}

void ReportOnDrill(const NodeView& view, RecoveryReport& report) {
  for (const DesiredService& service : view.services) {
    if (!IsStopped(view, service)) continue;
    if (service.spec.cron) {
      report.remarks.push_back("the schedule of " + service.spec.name + " is stopped in a drill");
    } else if (const std::string why = WhyNotIsolated(service.spec); !why.empty()) {
      report.missing.push_back(fmt::format(
          "the service {0}: a drill does not start it, since {1}. homeostat start {0} starts it anyway",
          service.spec.name, why));
    }
  }
}

}  // namespace

RecoveryReport ReportOnRecovery(const NodeView& view, const RecoveryRecord& record) {
  RecoveryReport report;
  for (const std::string& stack : record.stacks) ReportOnStack(view, stack, report);
  std::vector<FormerVolume> volumes = TypedNote<FormerVolume>::All(DocumentMap(view));
  std::ranges::sort(volumes, {}, &FormerVolume::name);
  for (const FormerVolume& volume : volumes) ReportOnVolume(view, volume, report);
  report.missing.insert(report.missing.end(), record.left_out.begin(), record.left_out.end());
  ReportOnDoors(view, record, report);
  IsDrill(view) ? ReportOnDrill(view, report) : ReportOnOwnBackup(view, record, report);
  return report;
}

ApiResult GetRecovery(const RouteCall& call) {
  const auto record = TypedNote<RecoveryRecord>::Read(DocumentAt(call.view, RecoveryNote().Key()));
  if (!record) return ApiResponse{200, R"({"state":"none"})"};
  const RecoveryReport report = ReportOnRecovery(call.view, *record);
  return ApiResponse{200, json::serialize(json::object{{"state", record->finished ? "deployed" : "begun"},
                                                       {"repository", SafeText(record->repository)},
                                                       {"cluster", SafeText(record->cluster)},
                                                       {"snapshot", SafeText(record->snapshot)},
                                                       {"saved_ms", record->saved_ms},
                                                       {"drill", IsDrill(call.view)},
                                                       {"back", SafeTexts(report.back)},
                                                       {"restoring", SafeTexts(report.restoring)},
                                                       {"waiting", SafeTexts(report.waiting)},
                                                       {"missing", SafeTexts(report.missing)},
                                                       {"remarks", SafeTexts(report.remarks)}})};
}

}  // namespace hs
