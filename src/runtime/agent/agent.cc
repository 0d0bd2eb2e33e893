#include "runtime/agent/agent.h"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "base/quote.h"
#include "core/intent/closed_ports.h"
#include "core/intent/keys.h"
#include "core/intent/start_notes.h"
#include "core/leadership/roles.h"
#include "core/model/shim_port.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/footprint.h"
#include "runtime/agent/key_follower.h"
#include "runtime/agent/log.h"
#include "runtime/agent/memory_watch.h"
#include "runtime/agent/service_passwords.h"
#include "runtime/agent/start_address.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/container/preloads.h"
#include "runtime/crypto/primitives.h"
#include "runtime/data/talk/stream.h"
#include "runtime/os/files.h"
#include "runtime/tunnel/files/folder.h"

namespace hs {
namespace {

// After this long a node has joined and exchanged its tables.
constexpr Duration kStartUpTime = 15s;
constexpr Duration kFootprintInterval = 60s;
constexpr Duration kStartAgainPause = 250ms;
constexpr int kStartAgainTries = 12;

// A start that is not kept makes the next one take this disk for a restored one, which only delays its services.
DiskStart KeepDiskStart(const DataDir& directory, const Identity& identity,
                        const std::vector<Document>& documents) {
  constexpr std::string_view kFile = "start";
  const DiskStart start = NextDiskStart(ParseDiskStart(directory.Read(kFile).value_or("")), identity.node,
                                        identity.boot_id, documents);
  if (const auto kept = directory.Write(kFile, ToText(start)); !kept)
    Log("the file 'start', which is used to detect a restored or cloned disk, could not be saved: {}",
        kept.error().message);
  return start;
}

}  // namespace

Agent::~Agent() {
  // What calls back into us goes first.
  disk_.StopSentinel();
  engines_.reset();
  data_.reset();
  streams_.reset();
  http_.reset();
  audit_.reset();
  searcher_.reset();
  record_.reset();
  transport_.reset();
  meter_.reset();
  memory_.reset();
  if (bundles_) bundles_->room().Stop();
  one_offs_.reset();
  loads_.reset();
  proxies_.reset();
  processes_.reset();
  if (bundles_) bundles_->Stop();
  disk_.thread().join();
  logs_.join();
  store_.reset();
}

Result<void> Agent::OpenSockets() {
  const bool finds_address = options_.listen.ip.IsUnspecified() && !options_.advertise;
  const std::optional<IpAddress> awaited = finds_address ? AwaitNetwork(directory_) : std::nullopt;
  // A socket on 0.0.0.0 does not answer at an IPv6 address. One on :: answers at both.
  if (options_.listen.ip.IsUnspecified() &&
      !awaited.value_or(options_.advertise.value_or(StartEndpointFor(directory_, {})).ip).IsV4())
    options_.listen.ip = {};
  auto sockets = Listen(options_.listen);
  if (!sockets) return std::unexpected(sockets.error());
  sockets_ = *sockets;
  advertised_ = options_.advertise ? *options_.advertise : StartEndpointFor(directory_, sockets_.endpoint);
  if (awaited) advertised_.ip = *awaited;
  if (finds_address) RememberAddress(directory_, advertised_.ip);
  door_endpoint_ = options_.door ? *options_.door : Endpoint{sockets_.endpoint.ip, kDefaultDoorPort};
  if (IsBarred(options_.labels, Role::kDoor)) door_endpoint_ = {};
  if (options_.name.empty()) options_.name = advertised_.ip.ToString();
  return {};
}

Result<void> Agent::Start() {
  // The kernel kills the agent last, and HAProxy, etcd and the shims, which inherit this. Refused without CAP_SYS_RESOURCE.
  (void)WriteInPlace("/proc/self/oom_score_adj", "-900");
  // A first start fails on a full disk: a person is there to read why.
  if (directory_.Has("identity") && !directory_.Has("forming")) disk_.MakeRoom();
  if (auto opened = OpenSockets(); !opened) return opened;
  auto entry = EnterCluster(loop_, directory_, options_, options_.name);
  if (!entry) return std::unexpected(entry.error());
  identity_ = entry->identity;
  auto tls = MakeTlsContext(identity_);
  if (!tls) return std::unexpected(tls.error());
  transport_.emplace(driver_, identity_, *tls, sockets_, advertised_, options_.discovery);

  StoreContent content;
  store_.emplace(driver_, directory_, identity_);
  if (auto opened = store_->Open(content); !opened) return opened;
  // Nobody can join before the first documents are on disk: with others known, they were.
  formed_ = entry->formed && content.peers.empty();
  if (auto started = StartNode(std::move(*entry), std::move(content)); !started) return started;
  if (!formed_) transport_->CheckHint(options_.join);
  return StartTransport();
}

MemberMeta Agent::MakeMeta(const DoorPorts& ports) {
  MemberMeta meta;
  meta.name = options_.name;
  meta.address = advertised_;
  // Others are told an address they can use.
  meta.door = {door_endpoint_.ip.IsUnspecified() ? advertised_.ip : door_endpoint_.ip, door_endpoint_.port};
  meta.inbound_http = ports.http;
  meta.inbound_tcp = ports.tcp;
  meta.labels = OwnLabels();
  meta.version = HS_VERSION;
  meta.dials_out = options_.dial_out;
  return meta;
}

Result<void> Agent::StartNode(Entry entry, StoreContent content) {
  auto bundles = BundleStore::Open(directory_.PathOf("bundles"), options_.program_dir + "/homeostat-bundle");
  if (!bundles) return std::unexpected(bundles.error());
  bundles_.emplace(driver_, disk_, *transport_, std::move(*bundles));

  proxies_.emplace(driver_, *transport_, directory_, identity_);
  const auto ports = proxies_->PrepareDoor(options_, door_endpoint_, sockets_.endpoint, advertised_.ip);
  if (!ports) return std::unexpected(ports.error());
  meter_.emplace(driver_, *proxies_, directory_, identity_.node, recorder_);
  if (auto opened = meter_->Open(); !opened) return opened;

  bus_ = std::make_unique<BusHost>(DataPath(), identity_.node);
  MemberMeta meta = MakeMeta(*ports);
  const Result<std::uint16_t> names_port = proxies_->PrepareNames(*ports, options_);
  if (!names_port) return std::unexpected(names_port.error());
  meta.inbound_names = *names_port;
  proxies_->names().OnClash([this](ReplicaId id) { Renumber(id); });
  processes_ = std::make_unique<ProcessHost>(loop_, HostingOf(meta), [this](Input input) {
    const auto hide = [this](ReplicaId id, std::string& sentence) {
      const ServiceSpec* spec = processes_->SpecOf(id);
      if (spec == nullptr) sentence = HideQuotes(sentence);
      if (spec != nullptr) HideServicePasswords(*spec, node_->AllDocuments(), identity_, sentence);
    };
    if (auto* probed = std::get_if<ProbeResult>(&input)) hide(probed->id, probed->detail);
    if (auto* failed = std::get_if<ReplicaStartFailed>(&input)) {
      disk_.Doubt(failed->reason);
      hide(failed->id, failed->reason);
    }
    const bool runs = std::holds_alternative<ReplicaStarted>(input);
    if (runs && processes_->ShimPort().port != ShimPortOf(*node_->Members().at(identity_.node).meta))
      TellBox();
    // A deploy that sees the replica healthy must also see what its network lacks.
    if (runs && !proxies_->names().network()->Troubles().empty()) TellBox();
    Feed(std::move(input));
    if (runs) ReportPorts();
  });

  AdoptPreloadedVolumes(directory_.path(), content.documents);
  volumes_ = MakeVolumeHandler(content.documents);
  copies_ = std::make_unique<BackupIo>(loop_, EffectsForBackups());
  backup_tests_ = std::make_unique<BackupTestRunner>(loop_, HostForBackupTests());
  loads_ = std::make_unique<DumpLoader>(loop_);
  BootState boot;
  boot.cluster = identity_.cluster;
  boot.node = identity_.node;
  boot.boot_id = identity_.boot_id;
  boot.boot_counter = identity_.boot_counter;
  boot.meta = meta;
  boot.documents = std::move(content.documents);
  std::vector<std::string> problems;
  boot.replicas = processes_->Scan(&problems);
  for (const std::string& problem : problems) Log("replicas: {}", problem);
  boot.meta.capacity = meter_->MeasureCapacity(boot);
  if (const Endpoint shims = processes_->ShimPort(); shims.port != 0 && shims.ip == advertised_.ip)
    boot.meta.labels[kShimPortLabel] = std::to_string(shims.port);
  std::set<ReplicaId> living;
  for (const AdoptedReplica& replica : boot.replicas) living.insert(replica.id);
  proxies_->names().network()->Scan(living);
  one_offs_ = MakeOneOffs(meta);
  if (options_.syslog) syslog_ = MakeSyslogForwarder(*options_.syslog, directory_.path(), meta.name);
  bundles_->Start(processes_->containers(), boot.replicas);
  boot.bundles = bundles_->store().List();
  boot.containment = processes_->WeakContainment();
  guard_.emplace(identity_.node, advertised_.ip);
  if (const std::string open = guard_->WhyNot(); !open.empty())
    boot.containment += (boot.containment.empty() ? "" : "; ") + open;
  const bool nobody_kept = content.peers.empty();
  boot.peers = std::move(content.peers);
  boot.peers.insert(boot.peers.end(), entry.peers.begin(), entry.peers.end());
  // Kept at once: a box that is killed just after it joined must find the others again.
  if (nobody_kept && !entry.peers.empty() && entry.peers.front().first) store_->SavePeers(entry.peers);
  // A cluster of one has nobody to look for, also where its token names the address it had before.
  const bool alone =
      !store_->knew_others() && std::ranges::any_of(boot.documents, [this](const Document& document) {
        return document.key == NodeKey(identity_.node);
      });
  if (boot.peers.empty() && !alone) boot.peers = std::move(entry.fallback);
  std::erase_if(boot.peers,
                [&](const auto& peer) { return peer.first == identity_.node || peer.second == advertised_; });
  boot.asks_lan = options_.discovery;
  boot.is_load_balanced = !options_.door_health.empty();
  boot.seed = RandomU64();
  const DiskStart start = KeepDiskStart(directory_, identity_, boot.documents);
  const BoxBoot parts = MakeParts(boot.documents);
  driver_.Start(
      std::make_unique<Box>(options_.tunables, std::move(boot), parts, facts_, ReadClocks(), &start));
  node_ = &driver_.node();
  record_.emplace(driver_, *transport_, recorder_, identity_.node, directory_.path());
  searcher_.emplace(driver_, *transport_, identity_.node, directory_.path());
  StartNotify();
  return {};
}

Result<void> Agent::StartTransport() {
  audit_.emplace(driver_, *transport_, identity_.node, directory_.path());
  http_ = std::make_unique<HttpServer>(loop_.get_executor(), *this);
  LinkHostHandlers handlers;
  handlers.http = [this](TlsStream&& stream, std::optional<NodeId> peer) {
    http_->ServeTls(std::move(stream), peer);
  };
  handlers.passed[kDataServer] = [this](int connection) { return data_->program().Pass(connection); };
  handlers.passed[tunnel::kServerName] = [this](int connection) { return streams_->Pass(connection); };
  if (auto started = transport_->Start(MakeJoinService(), std::move(handlers)); !started) return started;
  data_ = std::make_unique<DataHost>(driver_, options_, directory_.path(), identity_, advertised_, formed_,
                                     *store_, *transport_, std::bind_front(&Agent::Write, this));
  data_->on_audit = [this] { audit_->NoteDataEntries(); };
  StartStreams();
  StartMirrors();
  return http_->ListenUnix(directory_.PathOf("api.sock"));
}

// A new cluster's first token, and this node's key where nobody else wrote it down.
void Agent::WriteFirstDocuments() {
  std::vector<std::pair<std::string, DocumentBody>> documents;
  const bool is_known = node_->FindDocument(NodeKey(identity_.node)) != nullptr;
  if (formed_ && !is_known) {
    const hs::JoinToken token = NewToken(FingerprintOf(identity_.authority.certificate_pem), {advertised_});
    if (auto kept = directory_.Write(kTokenFile, ToText(token)); !kept)
      Log("the join token could not be saved: {}", kept.error().message);
    documents.emplace_back(TokenKey(token.id), DocumentOf(token, 0, false));
  }
  // Only who holds the others' keys can tell that nobody wrote this one down. A removed box that lost its
  // documents would let itself in again.
  if (!is_known && (formed_ || store_->knew_others())) {
    const auto certificate = ReadNodeCertificate(identity_.node_certificate_pem);
    if (certificate)
      documents.emplace_back(NodeKey(identity_.node),
                             NodeDoc{identity_.node, options_.name, certificate->public_key});
  }
  if (formed_ && node_->FindDocument(ClosedPortsKey()) == nullptr)
    documents.emplace_back(ClosedPortsKey(), ClosedPortsMark());
  if (documents.empty()) return Announce();
  Write(std::move(documents), "", [this](Result<Stamp> result) {
    if (!result && formed_) {
      // Without its token nobody could ever join: the next start is the first again.
      const std::string state(kStateFile);
      for (const std::string& file : {std::string("identity"), state, state + "-wal", state + "-shm"})
        directory_.Remove(file);
      FinishForming(directory_);
      outcome_ = Fail(result.error().reaction, "no cluster could be formed: " + result.error().message);
      return loop_.stop();
    }
    if (!result) Log("the cluster's initial configuration could not be written: {}", result.error().message);
    Announce();
  });
}

void Agent::Announce() {
  Log("node {} ({}) of cluster {} listens on {}", options_.name, identity_.node.Short(),
      identity_.cluster.Short(), advertised_.ToString());
  if (door_endpoint_)
    Log("door: http://{}", node_->View(ReadClocks()).members.empty() ? "" : MakeMeta({}).door.ToString());
  FinishForming(directory_);
  if (!formed_) return;
  // The token never ends: it belongs on a screen, not into a journal.
  std::string words =
      "A new cluster was created. 'homeostat token show' on this box prints the token that other boxes need "
      "to join it.\n";
  if (::isatty(STDOUT_FILENO) == 1) {
    if (const auto token = JoinToken())
      words = fmt::format(
          "A new cluster was created. To add a box, run this on it:\n\n  homeostat up --join {}\n\n", *token);
  }
  WriteAtOnce(STDOUT_FILENO, words);
}

void Agent::OnSignal() {
  signals_.async_wait([this](const boost::system::error_code& failure, int number) {
    if (failure) return;
    Log("{}: the agent exits; its replicas and the door keep running",
        number == SIGINT ? "SIGINT" : "SIGTERM");
    loop_.stop();
  });
}

Result<void> Agent::Run() {
  signals_.add(SIGINT);
  signals_.add(SIGTERM);
  OnSignal();
  boost::asio::post(loop_, [this] {
    Feed(Tick{});
    TellBox();
    store_->Start();
    WriteFirstDocuments();
    disk_.Start(options_.tunables.mirror_patience);
    memory_ = std::make_shared<MemoryWatch>(driver_, *processes_, *one_offs_, identity_.node, DataPath());
    memory_->ReadLevels();
    proxies_->GuardDoor(node_->Members().at(identity_.node).meta->name, [this] { TellBox(); });
    ArmPulse();
    // The others may have ended the change of keys that this box is in the middle of.
    if (identity_.other && identity_.other->former) {
      FollowKeys(
          loop_, [this] { return OwnKeys(); }, [this] { return node_->View(ReadClocks()).members; },
          [this](ChangeKeysCommand step, auto done) { ChangeKeys(std::move(step), std::move(done)); });
    }
    if (options_.on_ready) options_.on_ready();
  });
  ArmFootprint(kStartUpTime);
  loop_.run();
  return outcome_;
}

void Agent::ArmFootprint(Duration wait) {
  footprint_.expires_after(wait);
  footprint_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    GiveBackUnused();
    transport_->RefreshLan();
    // Version 0.1 formed it. By now this node has what others wrote: a second mark would open what followed the first.
    if (node_->FindDocument(ClosedPortsKey()) == nullptr)
      Write({{ClosedPortsKey(), ClosedPortsMark()}}, "", [](const Result<Stamp>&) {});
    ArmFootprint(kFootprintInterval);
  });
}

Result<void> RunAgent(const AgentOptions& options) {
  AllocateSparingly();
  // After a start in place, a child that is just being spawned may still have the former lock and ports.
  for (int tries_left = 0;;) {
    auto directory = DataDir::Open(options.data_dir);
    std::optional<Agent> agent;
    const Result<void> started = directory ? agent.emplace(options, std::move(*directory)).Start()
                                           : std::unexpected(directory.error());
    if (!started) {
      if (tries_left-- == 0) return started;
      std::this_thread::sleep_for(kStartAgainPause);
      continue;
    }
    auto outcome = agent->Run();
    if (outcome || outcome.error().reaction != Reaction::kReconnect) return outcome;
    Log("starting again: {}", outcome.error().message);
    tries_left = kStartAgainTries;
  }
}

}  // namespace hs
