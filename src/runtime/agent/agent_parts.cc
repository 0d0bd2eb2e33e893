// Carries out what the parts of the Box ask for (core/box/contract.h), and makes what does that work.
#include <algorithm>
#include <thread>
#include <utility>

#include "api/alerting/api_alerts.h"
#include "core/backup/database_dumps.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/log.h"
#include "runtime/agent/service_passwords.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/backup/lease_file.h"
#include "runtime/container/volume_folder.h"
#include "runtime/crypto/certificates.h"
#include "runtime/crypto/secret_box.h"
#include "runtime/exec/exec_session.h"
#include "runtime/mirror/agent/mirror_paths.h"
#include "runtime/volumes/home_marks.h"
#include "runtime/volumes/mirror_sweep.h"

namespace hs {
namespace {

// Members refuse metadata with more than 64 labels, and the agent adds some of its own.
constexpr std::size_t kLabelsBesideAddressesMax = 56;

}  // namespace

BoxBoot Agent::MakeParts(const std::vector<Document>& documents) {
  const auto answer = [this](BoxInput input) { Feed(std::move(input)); };
  engines_ = std::make_unique<EngineHost>(loop_, DataPath(), bus_->MakeDriver(), answer);
  orders_.emplace(loop_, directory_.PathOf("acme"), options_.acme_server, answer);
  pools_.emplace(loop_,
                 PoolCaller{identity_.cluster.Hex(),
                            std::filesystem::absolute(options_.program_dir) / "homeostat", DataPath()},
                 answer);
  floating_.emplace(AddressHost::Options{options_.name, advertised_.ip, door_endpoint_,
                                         std::filesystem::absolute(options_.program_dir) / "homeostat",
                                         directory_.PathOf("address.sock")});
  BoxBoot boot{.door = door_endpoint_,
               .holds_addresses = options_.labels.size() <= kLabelsBesideAddressesMax,
               .alerts = &kApiAlerts};
  if (boot.holds_addresses) {
    const bool tries_door = door_endpoint_ && door_endpoint_.ip.IsUnspecified();
    boot.addresses = floating_->Look(ReadClocks().mono, {AddressesAmong(documents), tries_door});
  } else {
    Log("this box cannot be assigned floating addresses, because it has more than {} labels",
        kLabelsBesideAddressesMax);
  }
  return boot;
}

// ------------------------------------------------------------------------------------------------ documents

void Agent::Do(StoreDocuments& output) {
  Write(std::move(output.documents), "",
        [this, id = output.id, what = output.what](const Result<Stamp>& written) {
          if (!written && !what.empty()) Log("{} could not be stored: {}", what, written.error().message);
          Feed(DocumentsStored{id, written ? "" : written.error().message});
        });
}

void Agent::Do(DrawSecrets& output) {
  Writes writes;
  for (const std::string& name : output.names) {
    writes.emplace_back(SecretKey(name), output.kind == DrawSecrets::Kind::kAccountKey
                                             ? SecretDoc{name, GenerateKeyPem(), {}}
                                             : DrawBusSecret(name, node_->MedianWall(ReadClocks())));
  }
  Write(std::move(writes), "", [name = output.names.front()](const Result<Stamp>& written) {
    if (!written) Log("the secret {} could not be saved: {}", name, written.error().message);
  });
}

// ------------------------------------------------------------------------------------- addresses and the bus

void Agent::Do(LookAtAddresses& output) {
  AddressesSeen seen = floating_->Look(ReadClocks().mono, output);
  seen.door_has_services = proxies_->door_has_services();
  Feed(std::move(seen));
}

void Agent::Do(KeepAddresses& output) {
  AddressesKept kept = floating_->Keep(ReadClocks().mono, output);
  if (!output.rows.empty()) Feed(std::move(kept));
}

void Agent::Do(ServeBus& output) {
  bus_->Serve(ReadClocks(), *node_, std::move(output));
  streams_->LookUnlessRunning();  // the bus may have given it new files
}

// -------------------------------------------------------------------------------------------------- backups

BackupEffects Agent::EffectsForBackups() {
  return {
      .data_dir = DataPath(),
      .helper = options_.program_dir + "/homeostat-bundle",
      .self = identity_.node,
      .allow_host_paths = options_.allow_host_paths,
      .run =
          [this](ReplicaId id, const std::vector<std::string>& command, KillOrder kill_order,
                 std::shared_ptr<ByteSink> out) {
            Result<SpawnRequest> request = processes_->ExecRequest(id, command, "", false);
            if (request) request->kill_order = kill_order;
            return StartExec(loop_, std::move(request), std::nullopt, std::move(out));
          },
      .copy = [this](const TransferVolumeCommand& order,
                     std::shared_ptr<ByteSink> out) { return volumes_->Copy(order, std::move(out)); },
      .secret = [this](const std::string& name) -> Result<std::string> {
        const SecretDoc* secret = FindSecret(node_->AllDocuments(), name);
        if (secret == nullptr)
          return BadInput("the secret " + name + ", which should contain the credentials, does not exist");
        return OpenSecret(identity_.gossip_secret, *secret);
      },
      .done =
          [this](BackupTaskDone done) {
            for (const DesiredService& service : node_->Services()) {
              if (!done.result && !service.spec.copies.empty())
                HideServicePasswords(service.spec, node_->AllDocuments(), identity_,
                                     done.result.error().message);
            }
            Feed(std::move(done));
          },
      .kept =
          [this](const std::string& volume, const std::string& kept) {
            Feed(VolumeKept{volume, kept});
          },
      .process_of =
          [this](ReplicaId id) {
            const auto replica = processes_->AccessTo(id);
            return replica ? replica->pid : 0;
          },
      .back_of =
          [this](const BackupPlan& plan) {
            const DesiredService* service = ServiceWithCopiesOf(plan.volume);
            return BackOnNewVolume(service == nullptr ? ServiceSpec{} : service->spec, plan);
          },
      .init_turn =
          [this](const BackupPlan& plan) { return InitTurnOf(plan, node_->Services(), identity_.node); },
      .snapshot_host = SnapshotHost(identity_.cluster.Hex(), identity_.node)};
}

void Agent::Do(BackUpCluster& output) {
  if (!cluster_uploader_) {
    cluster_uploader_ = std::make_unique<ClusterUploader>(
        loop_, bundles_->store(),
        ClusterUploader::Options{DataPath(), std::filesystem::absolute(options_.program_dir) / "homeostat",
                                 node_->Members().at(identity_.node).meta->name,
                                 SnapshotHost(identity_.cluster.Hex(), identity_.node),
                                 options_.allow_host_paths});
  }
  cluster_uploader_->Start(std::move(output),
                           [this](ClusterBackupResult result) { Feed(std::move(result)); });
}

void Agent::Do(MarkVolumeHome& output) { MarkHome(DataPath(), output.volume, output.stamp); }

void Agent::Do(CompareFolder& output) {
  copies_->Compare(output, [this](FolderCompared result) { Feed(std::move(result)); });
}

void Agent::Do(RenewLeases& output) {
  for (const RunningReplica& replica : processes_->Running()) {
    const auto leased = output.leased.find(replica.service);
    if (leased == output.leased.end()) continue;
    const std::filesystem::path directory = processes_->LogDir(replica.id);
    if (!leased->second) {
      RemoveReplicaLease(directory);
    } else if (output.until != Time{}) {
      RenewReplicaLease(directory, replica.pids.shim, output.until.time_since_epoch() - kMonotonicShift);
    }
  }
}

// -------------------------------------------------------------------------------------------------- mirrors

void Agent::StartMirrors() {
  MirrorProgram::Calls calls;
  calls.look = [this] { return driver_.box().mirrors().World(); };
  calls.seen = [this](std::vector<MirrorStatus> statuses) {
    Feed(MirrorsSeen{std::move(statuses)});
    LookAtOneOffs();
  };
  calls.tell = [this](Decision news) { Feed(Happened{std::move(news)}); };
  mirrors_ = std::make_unique<MirrorProgram>(loop_, DataPath(), options_.program_dir + "/homeostat-mirror",
                                             std::move(calls));
}

// The agent's end does not wait for this thread.
void Agent::Do(SweepMirrorFolders& output) {
  std::thread(SweepMirror, MirrorMount(DataPath(), output.mirror), std::move(output.removed)).detach();
}

std::string Agent::WhyMirrorBars(const std::string& volume) {
  if (std::string why = driver_.box().mirrors().WhyBarred(volume); !why.empty()) return why;
  const bool concerned =
      MirrorOfVolume(node_->MirrorOrders(), volume) != nullptr || IsInMirror(directory_.path(), volume);
  return concerned ? mirror_links_.error() : "";
}

}  // namespace hs
