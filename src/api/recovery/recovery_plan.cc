#include "api/recovery/recovery_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "api/body.h"
#include "api/find.h"
#include "api/recovery/cluster_backup.h"
#include "api/recovery/saved_json.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_history.h"
#include "base/text.h"
#include "core/backup/restic_place.h"
#include "core/intent/keys.h"
#include "core/intent/numbers.h"
#include "core/model/host_paths.h"
#include "core/model/mounts.h"
#include "core/model/numbered.h"

namespace hs {
namespace {

constexpr std::size_t kRecoveryPartBytes = 2 << 20;  // well below the limit of a request's body
constexpr WallMs kRecoveryTimeMax = WallMs{1} << 51;

bool HasAllVariables(const std::string& repository, const std::string& secret, const std::string& keys) {
  const auto saved = ResticVariables(repository, secret, true),
             given = ResticVariables(repository, keys, true);
  return saved && given && std::ranges::all_of(*given, [&](const std::string& variable) {
           return std::ranges::count(*saved, variable) > 0;
         });
}

// The secret may also have the credentials of another kind of store.
std::string WithOtherCredentials(const std::string& repository, const std::string& secret,
                                 const std::string& keys) {
  std::string text;
  for (const std::string_view line : Split(secret, '\n')) {
    std::string_view name = Trim(line.substr(0, line.find('=')));
    if (std::string_view rest = name; TakeWord(rest) == "export") name = Trim(rest);
    if (!name.empty() && !IsVariableOfRepository(repository, Upper(name))) text.append(line).append("\n");
  }
  return text + keys;
}

class RecoveryWriter {
 public:
  RecoveryWriter(const NodeView& view, bool drill) : documents_(DocumentMap(view)), drill_(drill) {}

  void AddIfNew(std::pair<std::string, DocumentBody> write) {
    if (!documents_.contains(write.first)) command_.documents.push_back(std::move(write));
  }

  void AddSettings(const SavedCluster& saved) {
    if (drill_) AddIfNew(DrillNote().Write({}));
    for (const FormerVolume& volume : saved.volumes) AddIfNew(FormerVolumeNote(volume.name).Write(volume));
    for (const QuotaDoc& quota : saved.quotas) AddIfNew({QuotaKey(quota.subject), quota});
    for (const ScaleOverride& scale : saved.scales) AddIfNew({ScaleKey(scale.service), scale});
    for (const SecretDoc& secret : saved.secrets) {
      if (!drill_ || RecoveryOfSecret(secret.name) == Recovered::kAlways)
        AddIfNew({SecretKey(secret.name), secret});
    }
  }

  Result<void> AddStack(const SavedStack& stack) {
    if (NextRevisionOf(documents_, stack.spec.name) > 1) return {};
    if (const auto valid = CheckDeploy(documents_, stack.spec); !valid) return valid;
    for (const ServiceSpec& spec : WithNumbers(documents_, stack.spec)) {
      std::ranges::copy(CodeOf(spec), std::back_inserter(command_.bundles));
      if (!drill_ || (!spec.cron && WhyNotIsolated(spec).empty())) continue;
      command_.documents.emplace_back(ScaleKey(spec.name), ScaleOverride{spec.name, 0});
      command_.documents.push_back(StopNote(stack.spec.name, spec.name).Write({}));
    }
    command_.documents.emplace_back(StackKey(stack.spec.name, stack.revision), stack.spec);
    return {};
  }

  // The record is written each time, since a write must not be empty.
  WriteCommand Finish(const RecoveryRecord& record) && {
    command_.documents.insert(command_.documents.begin(), RecoveryNote().Write(record));
    command_.note = "this part of the backup is stored";
    return std::move(command_);
  }

 private:
  const Documents documents_;
  const bool drill_;
  WriteCommand command_;
};

Result<RecoveryRecord> RecordOfRequest(const NodeView& view, const json::object& body,
                                       const SavedCluster& saved) {
  const auto saved_ms = WholeNumber(body, "saved_ms", 0, kRecoveryTimeMax);
  if (!saved_ms) return std::unexpected(saved_ms.error());
  const std::string snapshot = TextMember(body, "snapshot");
  const json::value* stacks = body.if_contains("stacks");
  if (!IsLongName(snapshot) || stacks == nullptr || !stacks->is_array())
    return BadInput("the body needs the id of the snapshot, and the names of all its stacks");
  RecoveryRecord record{saved.order.repository, saved.cluster, snapshot, *saved_ms, view.wall_ms};
  for (const json::value& stack : stacks->get_array()) {
    if (!stack.is_string() || !IsValidName(stack.get_string()))
      return BadInput("the name of a stack is not valid");
    record.stacks.push_back(Text(stack.get_string()));
  }
  record.left_out = saved.left_out;
  record.door_ports = saved.door_ports;
  return record;
}

}  // namespace

std::string LossOfVolume(const std::string& volume, const std::vector<ServiceSpec>& services) {
  const std::string subject = "the volume " + volume;
  for (const ServiceSpec& service : services) {
    for (const Mount& mount : service.mounts) {
      if (mount.kind != MountKind::kVolume || !FitsSlot(mount.source, volume)) continue;
      if (!mount.content) return subject + ": no backup of it outside the cluster is known";
      return fmt::format(
          "what {} wrote to {}, which gets only the deployed files: mount it with :ro, or give it x-copies",
          service.name, subject);
    }
  }
  return subject + ": no deployed service uses it. If it has backups, a deploy of its stack restores it";
}

std::vector<std::string> NotCoveredBy(const SavedCluster& saved) {
  std::vector<ServiceSpec> services;
  for (const SavedStack& stack : saved.stacks)
    std::ranges::copy(stack.spec.services, std::back_inserter(services));
  std::vector<std::string> sentences;
  for (const FormerVolume& volume : saved.volumes) {
    if (volume.source == FormerVolume::Source::kNone)
      sentences.push_back(LossOfVolume(volume.name, services));
  }
  sentences.insert(sentences.end(), saved.left_out.begin(), saved.left_out.end());
  return sentences;
}

std::vector<std::string> AdaptToRepository(SavedCluster& saved, const std::string& repository,
                                           const std::string& keys) {
  std::vector<std::string> changes;
  const std::string former = std::exchange(saved.order.repository, repository);
  std::set<std::string> secrets{saved.order.keys};
  for (SavedStack& stack : saved.stacks) {
    bool moved = false;
    for (ServiceSpec& service : stack.spec.services) {
      for (BackupPlan& plan : service.copies) {
        if (!IsSameRepository(plan.outside, former)) continue;
        secrets.insert(plan.keys);
        if (IsSameRepository(former, repository)) continue;
        plan.outside = repository;
        moved = true;
      }
    }
    if (moved)
      changes.push_back(
          fmt::format("the volumes of {} use {} instead of {}: change `to` in its compose file too",
                      stack.spec.name, repository, former));
  }
  for (SecretDoc& secret : saved.secrets) {
    if (!secrets.contains(secret.name) || HasAllVariables(repository, secret.sealed, keys)) continue;
    secret.sealed = WithOtherCredentials(repository, secret.sealed, keys);
    changes.push_back("the secret " + secret.name + " gets the credentials that you gave, since they differ");
  }
  return changes;
}

std::vector<SavedCluster> PartsToRecover(const SavedCluster& saved) {
  const SavedCluster empty{.cluster = saved.cluster,
                           .order = saved.order,
                           .left_out = saved.left_out,
                           .door_ports = saved.door_ports};
  std::vector<SavedCluster> parts{empty};
  parts.front().scales = saved.scales;  // A stop note counts only if it is newer than its scale override.
  parts.front().quotas = saved.quotas;
  parts.front().volumes = saved.volumes;
  std::size_t bytes = 0;
  for (const SecretDoc& secret : saved.secrets) {
    if (bytes > kRecoveryPartBytes) {
      parts.push_back(empty);
      bytes = 0;
    }
    bytes += secret.name.size() + secret.sealed.size() + 2 * Digest::kBytes;
    parts.back().secrets.push_back(secret);
  }
  for (const SavedStack& stack : saved.stacks) parts.emplace_back(empty).stacks = {stack};
  return parts;
}

std::string WhyNotIsolated(const ServiceSpec& spec) {
  if (!spec.container) return "it is a plain process, which uses the box's network";
  if (spec.network_mode == "host" || (spec.network_mode.empty() && spec.networks.empty()))
    return "it uses the box's network";
  const auto writes_share = [](const Mount& mount) {
    return mount.kind == MountKind::kNetwork && !mount.read_only;
  };
  return std::ranges::any_of(spec.mounts, writes_share) ? "it writes to a network file system" : "";
}

Result<void> CheckMayOpen(const NodeView& view, const std::string& repository) {
  const Member* self = FindMember(view, view.self);
  if (!NeedsHostPaths(repository) || self == nullptr || self->meta->labels.contains(kHostPathsLabel))
    return {};
  return BadInput(
      fmt::format("{} uses files of {}, which does not allow host paths. Add `allow-host-paths = yes` to "
                  "its /etc/homeostat/homeostat.conf, and restart its agent",
                  repository, self->meta->name));
}

Result<void> CheckMayRecover(const NodeView& view, const std::string& cluster, bool drill) {
  const auto record = TypedNote<RecoveryRecord>::Read(DocumentAt(view, RecoveryNote().Key()));
  const std::string advice = ". Run recover on a newly installed box";
  if (!record && !StackNames(view).empty())
    return BadInput(
        fmt::format("this cluster already has stacks: {}{}", fmt::join(StackNames(view), ", "), advice));
  if (record && record->cluster != cluster)
    return BadInput("this cluster was recovered from the cluster " + record->cluster + advice);
  if (record && IsDrill(view) != drill)
    return BadInput((drill ? "this cluster was recovered without --drill" : "this cluster is a drill") +
                    advice);
  return {};
}

ApiResult PostRecovery(const RouteCall& call) {
  const NodeView& view = call.view;
  const auto body = BodyObject(call, {"snapshot", "saved_ms", "stacks", "part"});
  if (!body) return ErrorResponse(body.error());
  const json::value* part = body->if_contains("part");
  const auto saved = SavedClusterFromJson(part == nullptr ? "" : json::serialize(*part));
  if (!saved) return ErrorResponse(saved.error());
  auto record = RecordOfRequest(view, *body, *saved);
  if (!record) return ErrorResponse(record.error());
  const bool drill = call.HasFlag("drill");
  for (const Result<void>& allowed :
       {CheckMayRecover(view, saved->cluster, drill), CheckMayOpen(view, record->repository)}) {
    if (!allowed) return ErrorResponse(409, allowed.error().message);
  }
  if (call.HasFlag("check")) return ApiResponse{200, R"({"note":"this cluster can be recovered"})"};
  if (const auto before = TypedNote<RecoveryRecord>::Read(DocumentAt(view, RecoveryNote().Key()))) {
    if (before->finished)
      return ApiResponse{200, R"({"note":"the recovery has finished, so nothing was changed"})"};
    record->started_ms = before->started_ms;
  }
  RecoveryWriter writer(view, drill);
  record->finished = call.HasFlag("finish");
  if (record->finished && !drill)
    writer.AddIfNew(ClusterBackupOrderNote().Write({record->repository, saved->order.keys, view.self}));
  writer.AddSettings(*saved);
  for (const SavedStack& stack : saved->stacks) {
    if (const auto added = writer.AddStack(stack); !added) return ErrorResponse(added.error());
  }
  ApiResult result = std::move(writer).Finish(*record);
  NoteAuthor(call, "recover", result);
  return result;
}

}  // namespace hs
