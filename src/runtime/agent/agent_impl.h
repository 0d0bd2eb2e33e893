// The inside of the agent; for the files of this folder.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/box/box.h"
#include "core/membership/address_watch.h"
#include "core/observation/history.h"
#include "runtime/address/address_host.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/data_program.h"
#include "runtime/agent/disk_survey.h"
#include "runtime/agent/enter.h"
#include "runtime/agent/options.h"
#include "runtime/alerting/notifier.h"
#include "runtime/backup/backup_io.h"
#include "runtime/backup/dump_loader.h"
#include "runtime/backup/trial_runner.h"
#include "runtime/backup/verb_runner.h"
#include "runtime/bundle/bundle.h"
#include "runtime/bus/bus_host.h"
#include "runtime/certificates/certificate_orders.h"
#include "runtime/container/devices.h"
#include "runtime/crypto/data_dir.h"
#include "runtime/door/door.h"
#include "runtime/door/telemetry.h"
#include "runtime/engines/engine_host.h"
#include "runtime/exec/one_offs.h"
#include "runtime/http/backend.h"
#include "runtime/http/client.h"
#include "runtime/http/server.h"
#include "runtime/logs/log_pruner.h"
#include "runtime/mirror/agent/mirror_program.h"
#include "runtime/network/port_guard.h"
#include "runtime/network/service_names.h"
#include "runtime/paste/paste_handler.h"
#include "runtime/process/pacer.h"
#include "runtime/process/process_host.h"
#include "runtime/sense/metric_reader.h"
#include "runtime/sense/sense.h"
#include "runtime/store/store.h"
#include "runtime/transport/gossip_socket.h"
#include "runtime/transport/hint_check.h"
#include "runtime/transport/join.h"
#include "runtime/transport/lan_member.h"
#include "runtime/transport/line_dialer.h"
#include "runtime/transport/line_host.h"
#include "runtime/transport/link_host.h"
#include "runtime/transport/relay_server.h"
#include "runtime/transport/sockets.h"
#include "runtime/transport/tls.h"
#include "runtime/transport/tunnels.h"
#include "runtime/volumes/volume_handler.h"

namespace hs {

class TunnelProgram;
class CallTelemetry;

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
  void AwaitDoor(std::function<void()> done) override;
  void Write(std::vector<std::pair<std::string, DocumentBody>> documents, std::string author,
             std::function<void(Result<Stamp>)> done) override;
  void TestNotify(std::function<void(ApiResponse)> done) override {
    notify_->Test([done](const Notifier::Errors& errors) { done(NotifyTested(errors)); });
  }
  void ReadCompose(ReadComposeCommand command, std::function<void(ApiResponse)> done) override {
    pasted_->Read(std::move(command), std::move(done));
  }
  void WorkOnBackups(const BackupCommand& command, std::function<void(ApiResponse)> done) override;
  void FindRemovals(std::vector<SeedChange> changes, std::string volumes,
                    std::function<void(std::vector<FolderRemoval>)> done) override;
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
  std::filesystem::path UploadPath(Digest digest) override { return bundles_->DraftPath(digest); }
  void AdoptBundle(Digest digest, std::filesystem::path file,
                   std::function<void(Result<void>)> done) override;
  ApiResponse ReadHistory(const ReadHistoryCommand& command) override;
  void ReadLogs(const ReadLogsCommand& command, std::shared_ptr<ByteSink> sink) override;
  std::shared_ptr<ByteSink> Exec(const ExecCommand& command, std::shared_ptr<ByteSink> out) override;
  std::shared_ptr<ByteSink> CopyVolume(const CopyVolumeCommand& command,
                                       std::shared_ptr<ByteSink> out) override;
  void MeasureVolumes(std::function<void(VolumeSizes)> done) override { volumes_->Measure(std::move(done)); }
  std::string FolderReport(const std::string& volume) override { return volumes_->FolderReport(volume); }
  void FetchFrom(NodeId node, std::string target, std::shared_ptr<ByteSink> sink) override;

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
    std::string MirrorLack() const override { return agent_.mirrors_.lack; }
    std::uint32_t ClusterBoxes() const override;
    Result<std::string> Open(const SecretDoc& secret) const override;
    Result<CertificateClerk::Span> SpanOf(const std::string& pem, const std::string& host) const override;
    std::string Thumbprint(const std::string& account_key) const override;

   private:
    Agent& agent_;
  };
  struct Mirrors {
    std::unique_ptr<MirrorProgram> program;
    std::optional<std::map<std::string, std::string>> links;  // as they are on the disk; none: not known
    std::string link_error;
    std::string lack;  // why this box cannot keep a side of a mirror
    std::optional<Time> lack_seen;
  };

  std::filesystem::path DataPath() const { return std::filesystem::absolute(directory_.path()); }

  // ---- start (agent.cc)
  Result<void> OpenSockets();
  Result<void> StartNode(Entry entry, StoreContent content);
  Result<void> StartTransport();
  JoinService MakeJoinService();
  std::optional<TokenDoc> FindToken(const std::string& id) const;
  void StartLan();
  void CheckHint();
  void WriteFirstDocuments();
  MemberMeta MakeMeta(const DoorPorts& ports);
  ProcessHostOptions HostingOf(const MemberMeta& meta);
  Result<void> MakeDoorKey(const std::string& file, bool below);
  Result<std::uint16_t> StartNames(const DoorConfig& door, const DoorPorts& ports);
  void Announce();
  void EndWithBox();
  void OnSignal();

  // ---- loop (agent.cc)
  void Feed(BoxInput input);
  void ArmTimer();
  void ArmSense();
  void ArmFootprint(Duration wait);
  void KeepSocket();
  bool KeepsAddress();
  void MeasureLoad(Time due);
  void CheckDisk(bool test);
  void DoubtDisk(const std::string& reason);
  void LookAtCalls(Time now);
  void AddCallsTo(LoadReport& own, Time now) const;
  void TakeLoad(const std::vector<ServiceLoad>& doors, const MetricReader::Round& metrics);

  // ---- outputs (agent_outputs.cc)
  void CarryOut(BoxOutput& output);
  void Do(Output& output);
  void Do(SendDatagram& output);
  void Do(SendLink& output);
  void Do(HoldLinks& output);
  void Do(UseDetours& output);
  void Do(UseLines& output);
  void Do(TryConnect& output);
  void Do(Persist& output);
  void SettleFormat();
  void Do(StartReplica& output) { processes_->Start(output); }
  void Do(SignalReplica& output) { processes_->Signal(output); }
  void Do(KillReplica& output) { processes_->Kill(output); }
  void Do(ForgetReplica& output) {
    names_->Forget(output.id);
    processes_->Forget(output);
  }
  void Do(ProbeReplica& output) { processes_->Probe(output); }
  void Do(FetchBundle& output);
  void Do(DropBundle& output);
  void Do(DropVolume& output) { volumes_->Drop(output.name, output.erase); }
  void Do(ApplyDoor& output);
  void Do(Reply& output);
  void Do(EmitEvent& output);
  void Do(TakeNewIdentity& output);
  void Do(Gone& output);
  void Do(AskLan&);
  // ---- routes (agent_routes.cc)
  void StartRoutes();
  void GuardPorts();
  void TellWays();
  void Renumber(ReplicaId id);
  void ApplyDoorTable();
  void StartNotify();
  Endpoint PortOf(NodeId node, TunnelService service) const;
  bool IsMember(TlsStream& stream, NodeId node) const;
  std::vector<Endpoint> WhereToJoin();
  void Seal(DocumentBody& body) const;  // a secret that is not
  void CallNode(NodeId node, HttpCall call, std::shared_ptr<ByteSink> sink);
  std::shared_ptr<ByteSink> Converse(NodeId node, std::string target, std::string body,
                                     std::shared_ptr<ByteSink> out);
  std::unique_ptr<VolumeHandler> MakeVolumeHandler(const std::vector<Document>& documents);
  bool IsTrusted(NodeId node, const Digest& key) const;
  // ---- changing the cluster's keys (agent_keys.cc)
  BoxKeys OwnKeys() const;
  std::string TrustedFile() const;
  Result<void> WriteTrustedFile() const;
  Result<bool> WorkOnKeys(const ChangeKeysCommand& command);
  void SealSecretsAgain(std::function<void(Result<void>)> done);
  void AskAboutKeys(NodeId whom, ChangeKeysCommand command, std::function<void(ApiResponse)> done);
  // ---- objects (agent_data.cc)
  void StartData();
  void ReadWorldDocuments(const Now& now);
  DataWorld LookAtWorld();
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
  CopyHands HandsForCopies();
  void Do(BackupTask& output) { copies_->Start(output); }
  void Do(DropDraft& output) { copies_->Drop(output.role); }
  // After a failure the folder stays as it is. No service uses it, and a later look finds it again.
  void Do(KeepFormerVolume& output) { (void)copies_->KeepFormer(output.volume); }
  void Do(MarkVolumeHome& output);
  void Do(CompareFolder& output);
  void Do(RenewLeases& output);
  void StartMirrors();
  bool CanKeepMirrors();
  void Do(LinkMirrors& output);
  void Do(SweepMirrorFolders& output);
  // Why nothing may begin to use the volume here; empty: there is no reason.
  std::string WhyMirrorBars(const std::string& volume);
  void Do(SecureDoor& output) { door_->Secure(std::move(output.sites)); }
  void Do(RequestCertificate& output) { orders_->Do(output); }
  void Do(TryDnsProvider& output) { orders_->Do(output); }
  // ---- tests and restores of backups (agent_trials.cc)
  const DesiredService* ServiceWithCopiesOf(const std::string& volume) const;
  TrialOrder OrderOfTrial(const ServiceSpec& spec, const std::string& volume);
  Result<void> OpenSecretsOf(TrialOrder& order);
  Result<DumpLoad> PlanDumpLoad(const std::string& volume);
  std::shared_ptr<ByteSink> LoadDump(const std::string& volume, const std::filesystem::path& draft,
                                     std::shared_ptr<ByteSink> out);
  std::shared_ptr<ByteSink> StartTrial(const ServiceSpec& spec, const CopyPlan& plan,
                                       std::shared_ptr<ByteSink> out);
  TrialHost HostForTrials();
  void LookAtTrials();
  // ---- one-off commands (agent_exec.cc)
  std::unique_ptr<OneOffs> MakeOneOffs(const MemberMeta& meta);
  Result<void> ClaimVolume(const ServiceSpec& spec, const std::string& volume);
  void LookAtOneOffs();
  // ---- devices (agent_hosting.cc)
  Labels OwnLabels();
  void LookAtDevices();
  void TellBox();
  // ---- layers of images (agent_layers.cc)
  void UnpackLater();
  void UnpackImages();
  void TidyLayers(const std::vector<AdoptedReplica>& replicas);
  void FetchNext(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::string reason);

  AgentOptions options_;
  DataDir directory_;
  boost::asio::io_context loop_{1};
  boost::asio::thread_pool disk_{1};  // bundles and test writes; before what uses it, so that it ends after
  boost::asio::thread_pool unpacking_{1};  // layers of images, which may take long
  boost::asio::steady_timer unpack_timer_{loop_};
  bool unpack_due_ = false;
  std::set<Digest> fetches_;          // of bundles, under way
  boost::asio::thread_pool logs_{1};  // reads output: not behind a bundle that waits for the disk
  ListenSockets sockets_;
  Endpoint advertised_;
  Endpoint door_endpoint_;
  Identity identity_;
  const Time born_ = ReadClocks().mono;
  bool ends_soon_ = false;  // and starts again, with other keys
  std::shared_ptr<TlsContext> tls_;

  Facts facts_{*this};
  std::unique_ptr<Box> box_;
  const Node* node_ = nullptr;  // of `box_`
  DocumentsSeen documents_;     // all requests share them
  std::unique_ptr<Store> store_;
  std::unique_ptr<GossipSocket> gossip_;
  std::unique_ptr<LinkHost> links_;
  std::unique_ptr<JoinServer> joins_;
  std::unique_ptr<LanMember> lan_;  // null: not asked for, or not possible here
  std::optional<HintCheck> hint_;   // of an address that a person gave
  std::unique_ptr<Tunnels> tunnels_;
  std::unique_ptr<RelayServer> relay_;
  std::shared_ptr<LineHost> lines_;        // of others to this node
  std::unique_ptr<LineDialer> own_lines_;  // of this node to others, while it dials out
  std::vector<Detour> detours_;
  DoorTable door_table_;  // as the node said; HAProxy gets tunnels in place of what is not reached directly
  std::unique_ptr<ProcessHost> processes_;
  std::unique_ptr<OneOffs> one_offs_;
  std::set<std::string> claims_;  // new volumes of one-off commands, until their place is stored
  std::unique_ptr<VolumeHandler> volumes_;
  std::optional<PortGuard> guard_;
  DeviceWatch devices_;
  Time devices_seen_{};
  std::uint64_t devices_asked_ = 0;  // digest of the documents that ask for them
  std::unique_ptr<BackupIo> copies_;
  int trial_looks_ = 0;
  std::unique_ptr<TrialRunner> trials_;
  std::unique_ptr<DumpLoader> loads_;
  std::unique_ptr<BackupVerbRunner> backup_verbs_;  // made at its first use, since it has threads
  std::unique_ptr<HaproxyDoor> door_;
  bool door_has_services_ = false;
  std::optional<AddressHost> floating_;
  std::unique_ptr<EngineHost> engines_;
  std::unique_ptr<Notifier> notify_;
  std::unique_ptr<PasteHandler> pasted_;
  std::optional<CertificateOrders> orders_;
  std::unique_ptr<ServiceNames> names_;
  std::shared_ptr<CallTelemetry> calls_;
  std::shared_ptr<const CallTotalsByPair> call_totals_;
  Pacer idle_{loop_, 8, 5ms};  // drained replicas that have nothing left to do
  std::unique_ptr<DoorTelemetry> telemetry_;
  std::optional<BundleStore> bundles_;
  std::unique_ptr<HttpServer> http_;
  std::unique_ptr<DataProgram> data_;
  std::shared_ptr<TunnelProgram> streams_;
  std::unique_ptr<BusHost> bus_;
  Mirrors mirrors_;
  DataWorld world_;  // as it was told last
  std::uint64_t world_digest_ = 0;
  Time world_read_{};

  std::deque<BoxInput> inputs_;
  bool feeding_ = false;
  Duration asleep_ = TimeAsleep();
  boost::asio::steady_timer timer_{loop_};
  Time timer_at_ = kNever;
  Time timer_armed_{};
  boost::asio::steady_timer footprint_{loop_};
  boost::asio::steady_timer sense_timer_{loop_};
  std::optional<Sense> sense_;
  MetricReader metrics_{loop_};
  LagMeter lag_;
  History history_;
  std::shared_ptr<const LocalLoad> load_;                   // of the last second; null: none yet
  std::shared_ptr<const DoorTotalsByService> door_totals_;  // the same
  bool tests_disk_ = false;
  DiskSurveyor surveyor_{directory_.path()};
  LogPruner log_pruner_{directory_.path()};
  std::vector<Decision> room_made_;  // for this start, to be told once the node runs
  bool socket_lost_ = false;
  AddressWatch address_watch_;
  boost::asio::steady_timer save_peers_{loop_};
  bool saves_peers_ = false;
  std::vector<std::pair<NodeId, Endpoint>> former_peers_;  // of its last life
  boost::asio::signal_set signals_{loop_};
  std::map<RequestId, std::function<void(Result<Stamp>)>> requests_;
  std::uint64_t next_request_ = 0;
  std::multiset<Format> formats_under_way_;  // of documents on their way to the disk
  bool reads_all_ = true;                    // of what was on the disk at the start
  std::vector<std::string> unreadable_;      // of this box's own disk, to be told once the node runs
  std::uint64_t refused_messages_ = 0;       // authentic, but not decodable: another release, or a defect
  Result<void> outcome_{};
  bool formed_ = false;
  bool knows_others_ = false;  // by the documents on its disk
};

}  // namespace hs
