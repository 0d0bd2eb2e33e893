// The inside of the agent; for the files of this folder.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "api/api.h"
#include "runtime/address/address_host.h"
#include "runtime/agent/audit_host.h"
#include "runtime/agent/bundle_host.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/cluster_uploader.h"
#include "runtime/agent/data_host.h"
#include "runtime/agent/enter.h"
#include "runtime/agent/fill_watch.h"
#include "runtime/agent/label_reader.h"
#include "runtime/agent/load_meter.h"
#include "runtime/agent/mirror_links.h"
#include "runtime/agent/options.h"
#include "runtime/agent/record_host.h"
#include "runtime/agent/record_searcher.h"
#include "runtime/alerting/notifier.h"
#include "runtime/backup/backup_io.h"
#include "runtime/backup/backup_test_runner.h"
#include "runtime/backup/dump_loader.h"
#include "runtime/backup/verb_runner.h"
#include "runtime/bus/bus_host.h"
#include "runtime/certificates/certificate_orders.h"
#include "runtime/crypto/data_dir.h"
#include "runtime/engines/engine_host.h"
#include "runtime/exec/one_offs.h"
#include "runtime/http/backend.h"
#include "runtime/http/server.h"
#include "runtime/logs/syslog/forwarder.h"
#include "runtime/mirror/agent/mirror_program.h"
#include "runtime/network/port_guard.h"
#include "runtime/paste/paste_handler.h"
#include "runtime/pool/pool_host.h"
#include "runtime/process/process_host.h"
#include "runtime/volumes/volume_handler.h"

namespace hs {

class MemoryWatch;
class TunnelProgram;

class Agent : public ApiBackend {
 public:
  Agent(AgentOptions options, DataDir directory)
      : options_(std::move(options)), directory_(std::move(directory)) {}
  ~Agent() override;

  Result<void> Start();
  Result<void> Run();

  // ---- ApiBackend (agent_api.cc)
  NodeView View() override;
  NodeView Glance() override;
  void AwaitDoor(std::function<void()> done) override { proxies_->door().AwaitStatus(std::move(done)); }
  void Write(std::vector<std::pair<std::string, DocumentBody>> documents, std::string author,
             std::function<void(Result<Stamp>)> done) override;
  void TestNotify(std::function<void(ApiResponse)> done) override {
    notify_->Test([done](const Notifier::Errors& errors) { done(NotifyTested(errors)); });
  }
  void ReadCompose(ReadComposeCommand command, std::function<void(ApiResponse)> done) override {
    pasted_->Read(std::move(command), std::move(done));
  }
  void WorkOnBackups(const BackupCommand& command, std::function<void(ApiResponse)> done) override;
  void FindRemovals(std::vector<PreloadChange> changes, std::string volumes,
                    std::function<void(std::vector<FolderRemoval>)> done) override {
    bundles_->FindRemovals(std::move(changes), std::move(volumes), directory_.PathOf("compared"),
                           std::move(done));
  }
  AuditId RecordAudit(AuditEntry entry, std::function<void()> copied) override {
    return audit_->Record(std::move(entry), std::move(copied));
  }
  void ReadAudit(const ReadAuditCommand& command, std::function<void(ApiResponse)> done) override {
    audit_->Read(command, std::move(done));
  }
  void CopyAudit(const CopyAuditCommand& command, std::function<void(ApiResponse)> done) override {
    audit_->Copy(command, std::move(done));
  }
  void ReadRecord(const ReadRecordCommand& command, std::function<void(ApiResponse)> done) override {
    searcher_->Answer(command, std::move(done));
  }
  void SearchRecord(const SearchRecordCommand& command, std::function<void(ApiResponse)> done) override {
    searcher_->SearchForPeer(command, std::move(done));
  }
  void CopyRecord(const CopyRecordCommand& command, std::function<void(ApiResponse)> done) override {
    record_->Store(command, std::move(done));
  }
  ApiResponse Certificates() override;
  void AskData(AskDataCommand command, std::function<void(ApiResponse)> done) override;
  void ChangeKeys(ChangeKeysCommand command, std::function<void(ApiResponse)> done) override;
  void Plan(PlanCommand command, std::function<void(ApiResponse)> done) override;
  Result<Who> Authorize(std::string_view token) override;
  bool IsRemoved(NodeId node) override;
  Result<std::string> JoinToken() override;
  Result<void> ForgetJoinToken() override;
  void CreateToken(const CreateTokenCommand& command, std::string author,
                   std::function<void(Result<MadeToken>)> done) override;
  void Leave(LeaveCommand command) override { Feed(LeaveRequested{command.at_once, command.returns}); }
  std::optional<std::filesystem::path> BundleFile(Digest digest) override;
  std::filesystem::path UploadPath(Digest digest) override { return bundles_->store().DraftPath(digest); }
  void ClaimRoom(Digest digest, std::uint64_t bytes, std::function<void(Result<RoomClaim>)> done) override {
    bundles_->room().ClaimLater(RoomPurpose::kUpload, digest, bytes, std::move(done));
  }
  void AdoptBundle(Digest digest, std::filesystem::path file,
                   std::function<void(Result<void>)> done) override {
    bundles_->Adopt(digest, std::move(file), std::move(done));
  }
  ApiResult ReadHistory(const ReadHistoryCommand& command) override { return meter_->ReadHistory(command); }
  void ReadLogs(const ReadLogsCommand& command, std::shared_ptr<ByteSink> sink) override;
  void Wake(const std::string& service) override;
  std::shared_ptr<ByteSink> Exec(const ExecCommand& command, std::shared_ptr<ByteSink> out) override;
  std::shared_ptr<ByteSink> TransferVolume(const TransferVolumeCommand& command,
                                           std::shared_ptr<ByteSink> out) override;
  void MeasureVolumes(std::function<void(VolumeSizes)> done) override { volumes_->Measure(std::move(done)); }
  std::string FolderReport(const std::string& volume) override { return volumes_->FolderReport(volume); }
  void FetchFrom(NodeId node, std::string target, std::shared_ptr<ByteSink> sink) override {
    transport_->Call(node, {.target = std::move(target)}, std::move(sink));
  }

 private:
  // agent_facts.cc
  class Facts final : public BoxFacts {
   public:
    explicit Facts(Agent& agent) : agent_(agent) {}
    std::vector<std::string> Folders() const override;
    bool HasContent(const std::string& volume) const override;
    bool IsGone(const std::string& volume, const Stamp& stamp) const override;
    std::vector<std::string> Users(const std::string& volume) const override;
    bool IsCopied(const std::string& volume) const override;
    bool IsInUse(const std::string& volume) const override;
    bool IsLinked(const std::string& volume, const std::string& mirror) const override;
    std::string MirrorLack() const override { return agent_.labels_.mirror_lack(); }
    std::uint32_t ClusterBoxes() const override;
    Result<std::string> Open(const SecretDoc& secret) const override;
    Result<CertificateClerk::Span> SpanOf(const std::string& pem, const std::string& host) const override;
    std::string Thumbprint(const std::string& account_key) const override;

   private:
    Agent& agent_;
  };

  std::filesystem::path DataPath() const { return std::filesystem::absolute(directory_.path()); }

  // ---- start (agent.cc)
  Result<void> OpenSockets();
  Result<void> StartNode(Entry entry, StoreContent content);
  Result<void> StartTransport();
  JoinService MakeJoinService();
  std::optional<TokenDoc> FindToken(const std::string& id) const;
  void WriteFirstDocuments();
  MemberMeta MakeMeta(const DoorPorts& ports);
  ProcessHostOptions HostingOf(const MemberMeta& meta);
  void Announce();
  void EndWithBox();
  void OnSignal();

  // ---- loop (agent.cc, agent_sense.cc)
  void Feed(BoxInput input) { driver_.Feed(std::move(input)); }
  void ArmPulse();
  void MeasureForBox(Time now);
  void DoHousekeeping(Time now);
  void ArmFootprint(Duration wait);
  void PollSyslog();
  void KeepSocket();
  void ReadOwnAddress();
  void Do(RestartAgent& output);
  void Do(ReadMemoryLevels& output);
  void Do(MeasureWorkMemory& output);
  void Do(EvictWork& output);
  void Do(SetKernelScores& output);
  void Do(CheckDataDisk& output) { disk_.Do(output); }
  void Do(ReadDiskRoom& output) { fills_.Do(output, *processes_); }
  void Do(FindDiskUsers& output) { fills_.Do(output); }
  void Do(SaveFillHistory& output) { fills_.Do(output); }
  void Do(ReleaseRequests& output) { proxies_->Do(output); }
  void Do(SendAlert& output) { notify_->Do(output); }
  void Do(EndOneOff& output) { one_offs_->End(output.id, output.why); }

  // ---- outputs (agent_outputs.cc)
  void CarryOut(BoxOutput& output);
  void Do(Output& output);
  void Do(SendDatagram& output) { transport_->Do(output); }
  void Do(SendLink& output) { transport_->Do(output); }
  void Do(HoldLinks& output) { transport_->Do(output); }
  void Do(UseDetours& output);
  void Do(UseLines& output) { transport_->Do(output); }
  void Do(TryConnect& output) { transport_->Do(output); }
  void Do(Persist& output);
  void Do(StartReplica& output) {
    if (syslog_) syslog_->SetServices(node_->Services());
    processes_->Start(output);
  }
  void Do(SignalReplica& output) {
    proxies_->door().Withdraw(output.id, [this, output] { processes_->Signal(output); });
  }
  void Do(KillReplica& output) { processes_->Kill(output); }
  void Do(ForgetReplica& output) {
    proxies_->names().Forget(output.id);
    processes_->Forget(output);
  }
  void Do(ProbeReplica& output) { processes_->Probe(output); }
  void Do(FetchBundle& output) { bundles_->Do(output); }
  void Do(UnpackImage& output) { bundles_->Do(output); }
  void Do(DropBundle& output) { bundles_->Do(output); }
  void Do(RoomFreed& output) { bundles_->room().Do(output); }
  void Do(DropVolume& output) { volumes_->Drop(output.name, output.erase); }
  void Do(ApplyDoor& output) { proxies_->Do(output); }
  void Do(Reply& output) { driver_.Do(output); }
  void Do(EmitEvent& output);
  void Do(TakeNewIdentity& output);
  void Do(Gone& output);
  void Do(AskLan& output) { transport_->Do(output); }
  // ---- for the API (agent_api.cc)
  void StartNotify();
  std::vector<Endpoint> WhereToJoin();
  void Seal(DocumentBody& body) const;  // a secret that is not
  std::unique_ptr<VolumeHandler> MakeVolumeHandler(const std::vector<Document>& documents);
  // ---- changing the cluster's keys (agent_keys.cc)
  BoxKeys OwnKeys() const;
  Result<bool> WorkOnKeys(const ChangeKeysCommand& command);
  void SealSecretsAgain(std::function<void(Result<void>)> done);
  void AskAboutKeys(NodeId whom, ChangeKeysCommand command, std::function<void(ApiResponse)> done);
  // ---- streams of engines (agent_streams.cc)
  void StartStreams();
  // ---- outputs of the box's other parts (agent_parts.cc)
  BoxBoot MakeParts(const std::vector<Document>& documents);
  void Do(StoreDocuments& output);
  void Do(DrawSecrets& output);
  void Do(LookAtAddresses& output);
  void Do(KeepAddresses& output);
  void Do(FollowEngine& output) { engines_->Do(output); }
  void Do(WriteFence& output) { engines_->Do(output); }
  void Do(CallFence& output) { engines_->Do(output); }
  void Do(ForgetFence& output) { engines_->Do(output); }
  void Do(ServeBus& output);
  BackupEffects EffectsForBackups();
  void Do(BackupTask& output) { copies_->Start(output); }
  void Do(DropDraft& output) { copies_->Drop(output.role); }
  // After a failure the folder stays as it is. No service uses it, and a later look finds it again.
  void Do(KeepFormerVolume& output) { (void)copies_->KeepFormer(output.volume); }
  void Do(BackUpCluster& output);
  void Do(MarkVolumeHome& output);
  void Do(CompareFolder& output);
  void Do(RenewLeases& output);
  void StartMirrors();
  void Do(LinkMirrors& output) { mirror_links_.Do(output, DataPath()); }
  void Do(SweepMirrorFolders& output);
  // Why nothing may begin to use the volume here; empty: there is no reason.
  std::string WhyMirrorBars(const std::string& volume);
  void Do(SecureDoor& output) { proxies_->door().Secure(std::move(output.sites)); }
  void Do(RequestCertificate& output) { orders_->Do(output); }
  void Do(TryDnsProvider& output) { orders_->Do(output); }
  void Do(CallPool& output) { pools_->Do(output); }
  void Do(JoinMachine& output) { pools_->Do(output); }
  // ---- tests and restores of backups (agent_backup_tests.cc)
  const DesiredService* ServiceWithCopiesOf(const std::string& volume) const;
  BackupTestOrder OrderOfBackupTest(const ServiceSpec& spec, const std::string& volume);
  Result<void> OpenSecretsOf(BackupTestOrder& order);
  Result<DumpLoad> PlanDumpLoad(const std::string& volume);
  std::shared_ptr<ByteSink> LoadDump(const std::string& volume, const std::filesystem::path& draft,
                                     bool accept_errors, std::shared_ptr<ByteSink> out);
  std::shared_ptr<ByteSink> StartBackupTest(const ServiceSpec& spec, const BackupPlan& plan,
                                            std::shared_ptr<ByteSink> out);
  BackupTestHost HostForBackupTests();
  void Do(RunBackupTests& output);
  void Do(YieldBackupTest&) { backup_tests_->Yield(); }
  // ---- one-off commands (agent_exec.cc)
  std::unique_ptr<OneOffs> MakeOneOffs(const MemberMeta& meta);
  Result<void> ClaimVolume(const ServiceSpec& spec, const std::string& volume);
  void LookAtOneOffs();
  // ---- replicas (agent_hosting.cc)
  void ReportPorts();
  void Do(GuardPorts& output);
  void Renumber(ReplicaId id);
  Labels OwnLabels();
  void TellBox();

  AgentOptions options_;
  DataDir directory_;
  boost::asio::io_context loop_{1};
  boost::asio::thread_pool logs_{1};  // reads output: not behind a bundle that waits for the disk
  ListenSockets sockets_;
  Endpoint advertised_;
  Endpoint door_endpoint_;
  Identity identity_;
  const Time born_ = ReadClocks().mono;
  bool ends_soon_ = false;  // and starts again, with other keys

  Facts facts_{*this};
  BoxDriver driver_{loop_, [this](BoxOutput& output) { CarryOut(output); }};
  const Node* node_ = nullptr;  // of `driver_`
  DiskWatch disk_{driver_, directory_.path()};
  FillWatch fills_{driver_, directory_.path()};
  LabelReader labels_{options_, directory_.path()};
  std::optional<StateWriter> store_;
  std::optional<Transport> transport_;
  std::optional<BundleHost> bundles_;
  std::optional<Proxies> proxies_;
  std::unique_ptr<ProcessHost> processes_;
  std::unique_ptr<OneOffs> one_offs_;
  std::set<std::string> claims_;  // new volumes of one-off commands, until their place is stored
  std::unique_ptr<VolumeHandler> volumes_;
  std::optional<PortGuard> guard_;
  std::unique_ptr<BackupIo> copies_;
  std::unique_ptr<BackupTestRunner> backup_tests_;
  std::unique_ptr<DumpLoader> loads_;
  std::unique_ptr<BackupVerbRunner> backup_verbs_;     // made at its first use, since it has threads
  std::unique_ptr<ClusterUploader> cluster_uploader_;  // the same
  std::optional<AddressHost> floating_;
  std::optional<PoolHost> pools_;
  std::unique_ptr<EngineHost> engines_;
  std::unique_ptr<Notifier> notify_;
  std::unique_ptr<PasteHandler> pasted_;
  std::optional<CertificateOrders> orders_;
  std::optional<AuditHost> audit_;
  record::Recorder recorder_;
  std::optional<RecordHost> record_;
  std::optional<RecordSearcher> searcher_;
  std::unique_ptr<SyslogForwarder> syslog_;
  std::unique_ptr<HttpServer> http_;
  std::unique_ptr<DataHost> data_;
  std::shared_ptr<TunnelProgram> streams_;
  std::unique_ptr<BusHost> bus_;
  std::unique_ptr<MirrorProgram> mirrors_;
  MirrorLinks mirror_links_;
  std::optional<LoadMeter> meter_;
  std::shared_ptr<MemoryWatch> memory_;

  boost::asio::steady_timer footprint_{loop_};
  boost::asio::steady_timer sense_timer_{loop_};
  bool socket_lost_ = false;
  boost::asio::signal_set signals_{loop_};
  Result<void> outcome_{};
  bool formed_ = false;
};

}  // namespace hs
