// Copies of volumes that services ask for (x-copies), and volumes that begin from them: connects core/node/box_backups.h
// to this box.
#include <algorithm>

#include "base/overloaded.h"
#include "core/backup/database_dumps.h"
#include "core/intent/keys.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/backup/lease_file.h"
#include "runtime/crypto/secret_box.h"
#include "runtime/exec/exec_session.h"
#include "runtime/volumes/home_marks.h"

namespace hs {
namespace {

bool HasCopies(const DesiredService& service) { return !service.spec.copies.empty(); }

class AgentBackupHost final : public BackupHost {
 public:
  AgentBackupHost(std::filesystem::path data_dir, const ProcessHost& processes, const VolumeHandler& volumes,
                  std::function<std::uint32_t()> cluster_boxes)
      : data_dir_(std::move(data_dir)),
        processes_(processes),
        volumes_(volumes),
        cluster_boxes_(std::move(cluster_boxes)) {}

  std::vector<std::string> Folders() const override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator it(data_dir_ / "volumes", error), end; !error && it != end;
         it.increment(error))
      names.push_back(it->path().filename());
    return names;
  }
  bool HasContent(const std::string& volume) const override { return HasVolumeContent(data_dir_, volume); }
  bool IsGone(const std::string& volume, const Stamp& stamp) const override {
    return hs::IsGone(data_dir_, volume, stamp);
  }
  std::vector<std::string> Users(const std::string& volume) const override {
    return processes_.UsersOf(volume);
  }
  bool IsCopied(const std::string& volume) const override { return volumes_.IsCopied(volume); }
  std::uint32_t ClusterBoxes() const override { return cluster_boxes_(); }

 private:
  std::filesystem::path data_dir_;
  const ProcessHost& processes_;
  const VolumeHandler& volumes_;
  std::function<std::uint32_t()> cluster_boxes_;
};

}  // namespace

CopyHands Agent::HandsForCopies() {
  return {.data_dir = std::filesystem::absolute(directory_.path()),
          .helper = options_.program_dir + "/homeostat-bundle",
          .self = identity_.node,
          .allow_host_paths = options_.allow_host_paths,
          .run =
              [this](ReplicaId id, const std::vector<std::string>& command, std::shared_ptr<ByteSink> out) {
                return StartExec(loop_, processes_->ExecRequest(id, command, "", false), std::nullopt,
                                 std::move(out));
              },
          .copy = [this](const CopyVolumeCommand& order,
                         std::shared_ptr<ByteSink> out) { return volumes_->Copy(order, std::move(out)); },
          .secret = [this](const std::string& name) -> Result<std::string> {
            const Document* document = node_->FindDocument(SecretKey(name));
            const auto* secret = document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
            if (secret == nullptr) return BadInput("the secret " + name + " with its keys is not there");
            return OpenSecret(identity_.gossip_secret, *secret);
          },
          .done = [this](BackupTaskDone done) { StepBackups(std::move(done)); },
          .kept =
              [this](const std::string& volume, const std::string& kept) {
                StepBackups(VolumeKept{volume, kept});
              },
          .process_of =
              [this](ReplicaId id) {
                const auto replica = processes_->AccessTo(id);
                return replica ? replica->pid : 0;
              },
          .back_of =
              [this](const CopyPlan& plan) {
                const DesiredService* service = ServiceWithCopiesOf(plan.volume);
                return BackOnNewVolume(service == nullptr ? ServiceSpec{} : service->spec, plan);
              }};
}

void Agent::StepBackups(const BoxBackups::Input& input) {
  const std::filesystem::path data_dir = std::filesystem::absolute(directory_.path());
  const AgentBackupHost host(data_dir, *processes_, *volumes_, [this] {
    const auto holds_objects = [](const WorldBox& box) { return !box.left && !box.drained; };
    return static_cast<std::uint32_t>(
        std::max<std::ptrdiff_t>(std::ranges::count_if(LookAtWorld().boxes, holds_objects), 1));
  });
  const auto carry_out = Overloaded{
      [&](BackupTask& task) { copies_->Start(task); },
      [&](DropDraft& drop) { copies_->Drop(drop.role); },
      [&](WriteVolumeDoc& write) {
        Write({{VolumeKey(write.document.name), write.document}}, "", [](const Result<Stamp>&) {});
      },
      [&](KillReplica& kill) { Do(kill); },
      [&](KeepFormerVolume& keep) { KeepFormer(keep.volume); },
      [&](MarkVolumeHome& mark) { MarkHome(data_dir, mark.volume, mark.stamp); },
      [&](CompareFolder& folder) {
        copies_->Compare(folder, [this](FolderCompared result) { StepBackups(std::move(result)); });
      },
      [&](Decision& decision) { Feed(Happened{std::move(decision)}); },
  };
  for (BackupOutput& output : backups_->Step(ReadClocks(), *node_, host, input))
    std::visit(carry_out, output);
}

// After a failure the folder stays as it is. No service uses it, and a later look finds it again.
void Agent::KeepFormer(const std::string& volume) { (void)copies_->KeepFormer(volume); }

void Agent::LookAtCopies() {
  copies_->Beat();
  RenewLeases();
  StepBackups(Tick{});
}

void Agent::RenewLeases() {
  const auto& services = node_->Services();
  if (std::ranges::none_of(services, HasCopies)) return;
  const Time until = node_->LeasedUntil(ReadClocks());
  for (const RunningReplica& replica : processes_->Running()) {
    const auto service =
        std::ranges::find(services, replica.service, [](const DesiredService& of) { return of.spec.name; });
    if (service == services.end() || !HasCopies(*service)) continue;
    const std::filesystem::path directory = processes_->LogDir(replica.id);
    if (!NeedsLease(service->spec)) {
      RemoveReplicaLease(directory);
    } else if (until != Time{}) {
      RenewReplicaLease(directory, replica.pids.shim, until.time_since_epoch() - kMonotonicShift);
    }
  }
}

}  // namespace hs
