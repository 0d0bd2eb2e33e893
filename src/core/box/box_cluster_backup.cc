#include "core/box/box_cluster_backup.h"

#include <algorithm>
#include <utility>

#include "core/backup/backup_provenance.h"
#include "core/backup/restic_place.h"
#include "core/worker/sight.h"

namespace hs {
namespace {

bool HoldsVolumesToo(const std::string& repository, const std::vector<DesiredService>& services) {
  const auto is_there = [&](const BackupPlan& plan) { return IsSameRepository(plan.outside, repository); };
  return std::ranges::any_of(services, [&](const DesiredService& service) {
    return std::ranges::any_of(service.spec.copies, is_there);
  });
}

}  // namespace

BoxClusterBackup::BoxClusterBackup(ClusterId cluster) : cluster_(ClusterMark(cluster.Hex())) {}

void BoxClusterBackup::OnPulse(const Turn& turn) {
  const Node& node = turn.node;
  const Document* document = node.FindDocument(ClusterBackupOrderNote().Key());
  const auto order = TypedNote<ClusterBackupOrder>::Read(document);
  if (!order || saver_.IsBusy() || IsDrill(node.AllDocuments())) return;
  // A box that has been away must not save what it remembers as the newest backup.
  if (ClusterBackupBox(*order, node.Members()) != turn.self || !node.See().intent_known ||
      !node.See().KnowsWhatRuns())
    return;
  UpdateSelection(node);
  const auto stored = ClusterBackupStateNote().In(node.AllDocuments()).value_or(ClusterBackupState{});
  const bool shared = HoldsVolumesToo(order->repository, node.Services());
  const ClusterSaver::Task task = saver_.Poll(turn.MedianNow(), {.repository = order->repository,
                                                                 .order = FingerprintOfStamp(document->stamp),
                                                                 .content = selection_.fingerprint,
                                                                 .stored = stored,
                                                                 .creates = order->box == turn.self,
                                                                 .shared = shared});
  if (task == ClusterSaver::Task::kNone) return;
  // No volume creates a repository again that has had backups.
  const bool relies_on_volumes =
      shared && (task == ClusterSaver::Task::kTidy || stored.repository != order->repository);
  Result<BackUpCluster> work = TaskFor(turn, task, relies_on_volumes);
  if (!work) return RecordResult(turn, {.text = work.error().message});
  turn.Do(*std::move(work));
}

void BoxClusterBackup::UpdateSelection(const Node& node) {
  std::set<SpecHash> running;
  std::set<std::uint16_t> door_ports;
  for (const auto& [id, member] : node.Members()) {
    const std::shared_ptr<const RecordBody> report = node.ReportOf(id);
    if (report != nullptr && member.state != MemberState::kLeft)
      AddRunningVersions(std::get<NodeReport>(*report), running);
    if (IsPresent(member.state) && member.meta->door.port != 0) door_ports.insert(member.meta->door.port);
  }
  if (documents_digest_ == node.IntentDigest() && running_ == running) return;
  documents_digest_ = node.IntentDigest();
  running_ = std::move(running);
  const std::vector<DesiredService> services = DesiredServices(node.AllDocuments());
  selection_ = SelectForBackup({node.AllDocuments(), services, running_, door_ports, cluster_});
}

Result<BackUpCluster> BoxClusterBackup::TaskFor(const Turn& turn, ClusterSaver::Task task,
                                                bool shared) const {
  const ClusterBackupOrder& order = selection_.saved.order;
  const SecretDoc* secret = turn.Secret(order.keys);
  if (secret == nullptr)
    return BadInput("the secret " + order.keys + ", which should contain the credentials, does not exist");
  Result<std::string> keys = turn.facts.Open(*secret);
  if (!keys) return std::unexpected(keys.error());
  BackUpCluster work{.repository = order.repository,
                     .keys = *std::move(keys),
                     .snapshot = {.cluster = cluster_, .saved_ms = turn.MedianNow().wall_ms},
                     .creates = task == ClusterSaver::Task::kSaveOrCreate,
                     .shared = shared,
                     .share = saver_.ShareToCheck()};
  if (task == ClusterSaver::Task::kTidy) return work;
  if (const auto recovery = RecoveryNote().In(turn.node.AllDocuments())) {
    work.snapshot.predecessor = recovery->cluster;
    work.snapshot.recovered_ms = recovery->started_ms;
  }
  SavedCluster saved = selection_.saved;
  for (SecretDoc& each : saved.secrets) {
    if (!IsSealedName(each.name)) continue;
    Result<std::string> value = turn.facts.Open(each);
    if (!value) return std::unexpected(value.error());
    each = {each.name, *std::move(value), {}};
  }
  work.content = std::make_shared<const SavedCluster>(std::move(saved));
  return work;
}

void BoxClusterBackup::RecordResult(const Turn& turn, const ClusterBackupResult& result) {
  if (const auto state = saver_.RecordResult(turn.MedianNow(), result))
    turn.Do(StoreDocuments{
        ++turn.writes, {ClusterBackupStateNote().Write(*state)}, "the state of the cluster's backup"});
}

}  // namespace hs
