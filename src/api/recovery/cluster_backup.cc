#include "api/recovery/cluster_backup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "api/body.h"
#include "api/find.h"
#include "api/recovery/recovery_plan.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_history.h"
#include "core/backup/backup_provenance.h"
#include "core/backup/cluster_saver.h"
#include "core/backup/restic_place.h"
#include "core/box/saved_cluster.h"
#include "core/intent/keys.h"
#include "core/model/host_paths.h"

namespace hs {
namespace {

constexpr const char* kClusterBackupSubject = "cluster-backup";
constexpr const char* kClusterBackupCommand = "homeostat backup cluster --to restic:REPOSITORY --keys SECRET";

ClusterBackupState ClusterBackupStateOf(const NodeView& view) {
  return TypedNote<ClusterBackupState>::Read(DocumentAt(view, ClusterBackupStateNote().Key()))
      .value_or(ClusterBackupState{});
}

const Stamp& StampOfClusterBackupOrder(const NodeView& view) {
  return DocumentAt(view, ClusterBackupOrderNote().Key())->stamp;
}

bool HasClusterBackupFailed(const NodeView& view, const ClusterBackupState& state) {
  return !state.error.empty() && state.failed_order == FingerprintOfStamp(StampOfClusterBackupOrder(view));
}

ClusterSelection SelectionIn(const NodeView& view) {
  const Documents documents = DocumentMap(view);
  std::set<SpecHash> running;
  for (const Member& member : view.members) {
    const NodeReport* report = ReportOf(view, member.id);
    if (report != nullptr && member.state != MemberState::kLeft) AddRunningVersions(*report, running);
  }
  return SelectForBackup(
      {documents, DesiredServices(documents), running, {}, ClusterMark(view.cluster.Hex())});
}

// A compose file calls the secret shop_store `store`.
Result<std::string> SecretMeant(const NodeView& view, const std::string& word) {
  std::vector<std::string> names;
  for (const Document& document : view.documents) {
    const auto* secret = std::get_if<SecretDoc>(&document.body);
    if (secret == nullptr || IsNote(secret->name)) continue;
    if (secret->name == word) return word;
    if (secret->name.ends_with("_" + word)) names.push_back(secret->name);
  }
  if (names.size() == 1) return names.front();
  if (names.empty())
    return BadInput(
        fmt::format("there is no secret '{}': homeostat secret create NAME FILE stores one", word));
  return BadInput(
      fmt::format("'{}' could mean the secrets {}: give the full name", word, fmt::join(names, ", ")));
}

}  // namespace

std::optional<ClusterBackupOrder> ClusterBackupOrderOf(const NodeView& view) {
  return TypedNote<ClusterBackupOrder>::Read(DocumentAt(view, ClusterBackupOrderNote().Key()));
}

bool IsDrill(const NodeView& view) { return HasLive(view, DrillNote().Key()); }

ApiResult GetClusterBackup(const RouteCall& call) {
  const NodeView& view = call.view;
  const auto order = ClusterBackupOrderOf(view);
  if (!order)
    return ApiResponse{
        200, json::serialize(json::object{{"state", "off"}, {"says", SafeText(LossOfAllBoxes(view))}})};
  const ClusterBackupState state = ClusterBackupStateOf(view);
  const ClusterSelection now = SelectionIn(view);
  const bool failed = HasClusterBackupFailed(view, state);
  const bool is_there = state.repository == order->repository;
  return ApiResponse{200,
                     json::serialize(json::object{{"state", failed                             ? "failed"
                                                            : state.content == now.fingerprint ? "saved"
                                                                                               : "pending"},
                                                  {"repository", SafeText(order->repository)},
                                                  {"keys", SafeText(order->keys)},
                                                  {"saved_ms", is_there ? state.saved_ms : 0},
                                                  {"snapshot", SafeText(is_there ? state.snapshot : "")},
                                                  {"error", SafeText(failed     ? state.error
                                                                     : is_there ? state.tidy_error
                                                                                : "")},
                                                  {"not_covered", SafeTexts(NotCoveredBy(now.saved))}})};
}

ApiResult PutClusterBackup(const RouteCall& call) {
  const auto body = BodyObject(call, {"to", "keys"});
  if (!body) return ErrorResponse(body.error());
  if (IsDrill(call.view)) return ErrorResponse(409, kDrillRefusal);
  const std::string repository = TextMember(*body, "to");
  if (const auto valid = CheckResticPlace(repository); !valid)
    return ErrorResponse(400, "the destination " + valid.error().message);
  const Result<std::string> keys = SecretMeant(call.view, TextMember(*body, "keys"));
  if (!keys) return ErrorResponse(keys.error());
  if (const auto allowed = CheckMayOpen(call.view, repository); !allowed)
    return ErrorResponse(409, allowed.error().message);
  WriteCommand command;
  command.documents.push_back(ClusterBackupOrderNote().Write({repository, *keys, call.view.self}));
  command.note = fmt::format("the cluster is being backed up to {}, with the secret {}", repository, *keys);
  return command;
}

ApiResult DeleteClusterBackup(const RouteCall& call) {
  const auto order = ClusterBackupOrderOf(call.view);
  if (!order) return ErrorResponse(404, "the backup of the cluster is already off");
  WriteCommand command;
  command.documents = {ClusterBackupOrderNote().Remove(), ClusterBackupStateNote().Remove()};
  command.note = "the backup of the cluster is off. Its snapshots stay in " + order->repository;
  return command;
}

std::string LossOfAllBoxes(const NodeView& view) {
  const auto order = ClusterBackupOrderOf(view);
  const ClusterBackupState state = ClusterBackupStateOf(view);
  const std::string lost =
      "If all boxes were lost, the stacks, secrets, certificates and built images would be lost too";
  if (IsDrill(view)) return "This cluster is a drill, and makes no backups.";
  if (!order)
    return fmt::format("{}: the cluster itself has no backup. Turn it on: {}", lost, kClusterBackupCommand);
  if (state.repository != order->repository)
    return lost + ": the first backup of the cluster is not complete.";
  return fmt::format(
      "If all boxes were lost, homeostat recover would bring back the cluster as it was at {}, and "
      "the volumes that have backups outside the cluster.",
      WhenText(state.saved_ms));
}

void AddClusterBackupCondition(Findings& found) {
  const auto order = ClusterBackupOrderOf(found.view);
  if (!order) return;
  const ClusterBackupState state = ClusterBackupStateOf(found.view);
  const WallMs saved_ms =
      state.saved_ms != 0 ? state.saved_ms : StampOfClusterBackupOrder(found.view).wall_ms;
  const WallMs overdue_ms = saved_ms + 3 * ToMs(kClusterBackupRefresh);
  ConditionFinding finding{.type = ConditionType::kClusterBackupFails,
                           .subject = kClusterBackupSubject,
                           .message = "the cluster's configuration cannot be backed up",
                           .advice = "the backup is retried; homeostat backup cluster  shows its state"};
  if (!state.error.empty()) {
    finding.cause = state.error;
    finding.since_ms = state.failing_since_ms;
  } else if (found.view.wall_ms >= overdue_ms) {
    finding.cause = "no backup has been completed since " + WhenText(saved_ms);
    finding.since_ms = overdue_ms;
  } else if (!state.tidy_error.empty()) {
    finding.message = "the repository with the cluster's backups has a problem";
    finding.cause = state.tidy_error;
    finding.advice = "this is retried every hour; homeostat backup cluster  shows its state";
  } else {
    return;
  }
  found.Add(std::move(finding));
}

}  // namespace hs
