#include "runtime/agent/agent.h"

#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <thread>
#include <utility>

#include "core/door/door_table.h"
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
#include "runtime/agent/start_room.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/container/seeds.h"
#include "runtime/crypto/primitives.h"
#include "runtime/data/talk/stream.h"
#include "runtime/door/files.h"
#include "runtime/tunnel/files/folder.h"
#include "wire/codec.h"

#ifndef HS_VERSION
#define HS_VERSION "unknown"
#endif

namespace hs {
namespace {

// After this long a node has joined and exchanged its tables.
constexpr Duration kStartUpTime = 15s;
constexpr Duration kFootprintInterval = 60s;

Capacity MeasureCapacity() {
  Capacity capacity;
  capacity.cpu_millicores = static_cast<std::uint32_t>(std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN))) * 1000;
  struct sysinfo info {};
  if (::sysinfo(&info) == 0)
    capacity.memory_bytes = static_cast<std::uint64_t>(info.totalram) * info.mem_unit;
  return capacity;
}

bool HasOtherNodes(const std::vector<Document>& documents, NodeId self) {
  return std::ranges::any_of(documents, [self](const Document& document) {
    return document.key.starts_with("node/") && document.key != NodeKey(self) && !document.IsTombstone();
  });
}

// A start that is not kept makes the next one take this disk for a restored one, which only delays its services.
DiskStart KeepDiskStart(const DataDir& directory, const Identity& identity,
                        const std::vector<Document>& documents) {
  constexpr std::string_view kFile = "start";
  const DiskStart start = NextDiskStart(ParseDiskStart(directory.Read(kFile).value_or("")), identity.node,
                                        identity.boot_id, documents);
  if (const auto kept = directory.Write(kFile, ToText(start)); !kept)
    Log("this start was not kept: {}", kept.error().message);
  return start;
}

// What belongs to the usual ports of a door.
Endpoint TlsDoorOf(const Endpoint& door) {
  if (door.port == 80) return {door.ip, 443};
  if (door.port == kDefaultDoorPort) return {door.ip, kDefaultTlsDoorPort};
  return {};
}

}  // namespace

Agent::~Agent() {
  // What calls back into us goes first.
  engines_.reset();
  data_.reset();
  streams_.reset();
  http_.reset();
  links_.reset();
  own_lines_.reset();
  relay_.reset();
  tunnels_.reset();
  lines_.reset();
  gossip_.reset();
  lan_.reset();
  joins_.reset();
  telemetry_.reset();
  door_.reset();
  one_offs_.reset();
  loads_.reset();
  calls_.reset();
  names_.reset();
  processes_.reset();
  unpacking_.stop();  // what waits is left to the next agent
  unpacking_.join();
  disk_.join();
  logs_.join();
  store_.reset();
}

Result<void> Agent::OpenSockets() {
  auto sockets = Listen(options_.listen);
  if (!sockets) return std::unexpected(sockets.error());
  sockets_ = *sockets;
  advertised_ = options_.advertise ? *options_.advertise : OwnEndpointFor(sockets_.endpoint);
  door_endpoint_ = options_.door ? *options_.door : Endpoint{sockets_.endpoint.ip, kDefaultDoorPort};
  if (IsBarred(options_.labels, Role::kDoor)) door_endpoint_ = {};
  if (options_.name.empty()) options_.name = advertised_.ip.ToString();
  return {};
}

Result<void> Agent::Start() {
  // A first start fails on a full disk: a person is there to read why.
  if (directory_.Has("identity") && !directory_.Has("forming"))
    room_made_ = MakeRoomForStart(directory_.path());
  if (auto opened = OpenSockets(); !opened) return opened;
  auto entry = EnterCluster(loop_, directory_, options_, options_.name);
  if (!entry) return std::unexpected(entry.error());
  identity_ = entry->identity;
  auto tls = MakeTlsContext(identity_);
  if (!tls) return std::unexpected(tls.error());
  tls_ = *tls;

  StoreContent content;
  const StoreCodec codec{[](const Document& document) { return EncodeDocument(document); },
                         [](std::string_view bytes) { return DecodeDocument(bytes); }};
  auto store = Store::Open(loop_, directory_.PathOf(kStateFile), codec, content);
  if (!store) return std::unexpected(store.error());
  store_ = std::move(*store);
  for (const std::string& warning : content.warnings) Log("documents: {}", warning);
  unreadable_ = content.warnings;
  reads_all_ = unreadable_.empty();
  // Nobody can join before the first documents are on disk: with others known, they were.
  formed_ = entry->formed && content.peers.empty();
  if (auto started = StartNode(std::move(*entry), std::move(content)); !started) return started;
  if (!formed_) CheckHint();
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
  meta.capacity = MeasureCapacity();
  meta.version = HS_VERSION;
  meta.dials_out = options_.dial_out;
  return meta;
}

// Connections between services have a HAProxy, a port and a certificate of their own.
Result<std::uint16_t> Agent::StartNames(const DoorConfig& door, const DoorPorts& ports) {
  if (auto written = MakeDoorKey("names.pem", true); !written) return std::unexpected(written.error());
  NamesConfig config{.haproxy = door};
  config.haproxy.dir = directory_.PathOf("names");
  config.haproxy.certificate_pem = directory_.PathOf("names.pem");
  config.haproxy.door = door_endpoint_;
  config.publishes = static_cast<bool>(door_endpoint_);
  config.haproxy.inbound_first = static_cast<std::uint16_t>(std::max(ports.http, ports.tcp) + 1);
  names_ = std::make_unique<ServiceNames>(loop_, std::move(config), [](const std::string& problem) {
    if (!problem.empty()) Log("names of services: {}", problem);
  });
  NetworkOptions network;
  network.dir = directory_.PathOf("network");
  network.node = identity_.node;
  network.resolver = options_.program_dir + "/homeostat-resolver";
  names_->OnClash([this](ReplicaId id) { Renumber(id); });
  return names_->Prepare(std::move(network));
}

Result<void> Agent::StartNode(Entry entry, StoreContent content) {
  auto bundles = BundleStore::Open(directory_.PathOf("bundles"), options_.program_dir + "/homeostat-bundle");
  if (!bundles) return std::unexpected(bundles.error());
  bundles_ = std::move(*bundles);

  if (auto written = MakeDoorKey("door.pem", false); !written) return written;
  DoorConfig door_config;
  door_config.dir = directory_.PathOf("door");
  door_config.door = door_endpoint_;
  door_config.tls_door = options_.tls_door.value_or(TlsDoorOf(door_endpoint_));
  door_config.trusted_proxies = options_.trusted_proxies;
  door_config.threads = options_.door_threads != 0
                            ? options_.door_threads
                            : std::clamp(std::thread::hardware_concurrency() / 2, 1U, 8U);
  door_config.inbound_ip = sockets_.endpoint.ip;
  door_config.inbound_first = static_cast<std::uint16_t>(sockets_.endpoint.port + 1);
  door_config.certificate_pem = directory_.PathOf("door.pem");
  door_config.ca_pem = TrustedFile();
  door_config.worker = FindWorkerUser();
  door_config.node = identity_.node.Hex();
  door_ = std::make_unique<HaproxyDoor>(
      loop_, door_config, [this](const DoorStatus& status) { Feed(status); },
      [this](const std::string& server) {
        // All of a removed stack are idle at the same look.
        if (const auto id = ReplicaOf(server))
          names_->WhenIdle(server, [this, id = *id] { idle_.Do([this, id] { Feed(ReplicaIdle{id}); }); });
      },
      [this](const std::string& server) {
        if (const auto id = ReplicaOf(server)) Feed(ReplicaBusy{*id});
      });
  auto ports = door_->Prepare();
  if (!ports) return std::unexpected(ports.error());
  telemetry_ = std::make_unique<DoorTelemetry>(loop_, door_config, [] { return ReadClocks().mono; });
  if (auto opened = telemetry_->Open([this] { door_->LookAtLimits(); }); !opened)
    return std::unexpected(opened.error());

  sense_.emplace(directory_.path());
  for (const std::string& words : sense_->Missing()) Log("load: {}", words);

  bus_ = std::make_unique<BusHost>(DataPath(), identity_.node);
  MemberMeta meta = MakeMeta(*ports);
  const Result<std::uint16_t> names_port = StartNames(door_config, *ports);
  if (!names_port) return std::unexpected(names_port.error());
  meta.inbound_names = *names_port;
  processes_ = std::make_unique<ProcessHost>(loop_, HostingOf(meta), [this](Input input) {
    const auto* failed = std::get_if<ReplicaStartFailed>(&input);
    if (failed != nullptr) DoubtDisk(failed->reason);
    const bool runs = std::holds_alternative<ReplicaStarted>(input);
    if (runs && processes_->ShimPort().port != ShimPortOf(*node_->Members().at(identity_.node).meta))
      TellBox();
    Feed(std::move(input));
    if (runs) GuardPorts();
  });

  AdoptSeededVolumes(directory_.path(), content.documents);
  volumes_ = MakeVolumeHandler(content.documents);
  copies_ = std::make_unique<BackupIo>(loop_, HandsForCopies());
  trials_ = std::make_unique<TrialRunner>(loop_, HostForTrials());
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
  if (const Endpoint shims = processes_->ShimPort(); shims.port != 0 && shims.ip == advertised_.ip)
    boot.meta.labels[kShimPortLabel] = std::to_string(shims.port);
  std::set<ReplicaId> living;
  for (const AdoptedReplica& replica : boot.replicas) living.insert(replica.id);
  names_->network()->Scan(living);
  one_offs_ = MakeOneOffs(meta);
  TidyLayers(boot.replicas);
  boot.bundles = bundles_->List();
  boot.containment = processes_->WeakContainment();
  guard_.emplace(identity_.node, advertised_.ip);
  if (const std::string open = guard_->WhyNot(); !open.empty())
    boot.containment += (boot.containment.empty() ? "" : "; ") + open;
  const bool nobody_kept = content.peers.empty();
  former_peers_ = content.peers;
  boot.peers = std::move(content.peers);
  boot.peers.insert(boot.peers.end(), entry.peers.begin(), entry.peers.end());
  // Kept at once: a box that is killed just after it joined must find the others again.
  if (nobody_kept && !entry.peers.empty() && entry.peers.front().first) store_->SavePeers(entry.peers);
  // A cluster of one has nobody to look for, also where its token names the address it had before.
  knows_others_ = HasOtherNodes(boot.documents, identity_.node);
  const bool alone = !knows_others_ && std::ranges::any_of(boot.documents, [this](const Document& document) {
    return document.key == NodeKey(identity_.node);
  });
  if (boot.peers.empty() && !alone) boot.peers = std::move(entry.fallback);
  std::erase_if(boot.peers,
                [&](const auto& peer) { return peer.first == identity_.node || peer.second == advertised_; });
  boot.asks_lan = options_.discovery;
  boot.seed = RandomU64();
  const DiskStart start = KeepDiskStart(directory_, identity_, boot.documents);
  const BoxBoot parts = MakeParts(boot.documents);
  box_ = std::make_unique<Box>(options_.tunables, std::move(boot), parts, facts_, ReadClocks(), &start);
  node_ = &box_->node();
  StartNotify();
  return {};
}

// One that is wrong must not keep a member from starting: it may know better itself.
void Agent::CheckHint() {
  const auto hint = Endpoint::Parse(options_.join, kDefaultPort);
  if (!hint || *hint == advertised_) return;
  const auto is_alone = [this] {
    return std::ranges::count_if(node_->Members(),
                                 [](const auto& entry) { return IsPresent(entry.second.state); }) <= 1;
  };
  hint_.emplace(
      loop_, *hint, FingerprintOf(identity_.authority.certificate_pem), is_alone,
      [](const std::string& found) {
        Log("--join: nobody of this cluster is at {}; going on with what this box knows, and still trying",
            found);
      });
}

Result<void> Agent::StartTransport() {
  const auto refuse = [this](const Error& error) {
    // Authentic but not understood: said once, counted always.
    if (refused_messages_++ == 0)
      Log("a member sent what this release does not understand: {}", error.message);
  };
  gossip_ = std::make_unique<GossipSocket>(
      loop_, sockets_.udp, GossipSeal(identity_.gossip_secret, identity_.node, identity_.boot_id),
      [this, refuse](NodeId from, const Endpoint& address, std::string_view bytes) {
        auto message = DecodeGossip(bytes);
        if (!message) return refuse(message.error());
        Feed(DatagramReceived{from, address, std::move(*message)});
      });
  if (identity_.other)
    gossip_->Accept(GossipSeal(identity_.other->keys.gossip_secret, identity_.node, identity_.boot_id));
  if (options_.discovery) StartLan();
  joins_ = std::make_unique<JoinServer>(identity_, MakeJoinService());
  http_ = std::make_unique<HttpServer>(loop_.get_executor(), *this);
  LinkHostHandlers handlers;
  handlers.up = [this](NodeId peer) { Feed(LinkUp{peer}); };
  handlers.down = [this](NodeId peer, LinkEnd end) { Feed(LinkDown{peer, end}); };
  handlers.received = [this, refuse](NodeId from, std::string_view bytes) {
    std::vector<std::string> left_out;
    auto message = DecodeLinkMessage(bytes, left_out);
    if (!message) {
      refuse(message.error());
      return Feed(Unreadable{from, message.error().message});
    }
    for (std::string& words : left_out) Feed(Unreadable{from, std::move(words)});
    Feed(LinkReceived{from, std::move(*message)});
  };
  handlers.allowed = [this](NodeId node, const Digest& key) { return IsTrusted(node, key); };
  StartRoutes();
  handlers.dial_at = [this](NodeId peer, const Endpoint& address) {
    const Endpoint tunnel = tunnels_->For(peer, TunnelService::kAgent);
    return tunnel ? tunnel : address;
  };
  handlers.relay = [this](TlsStream&& stream, NodeId from) { relay_->Serve(std::move(stream), from); };
  handlers.line = [this](TlsStream&& stream, NodeId from) { lines_->Park(std::move(stream), from); };
  // A removed box whose own disk does not know it yet.
  handlers.why_denied = [this](NodeId node) {
    const Document* document = node_->FindDocument(NodeKey(node));
    if (document == nullptr || !document->IsTombstone()) return std::string();
    return EncodeLinkMessage(DocumentPush{{*document}, false, {}});
  };
  handlers.http = [this](TlsStream&& stream, std::optional<NodeId> peer) {
    http_->ServeTls(std::move(stream), peer);
  };
  handlers.join = [this](TlsStream&& stream) { joins_->Serve(std::move(stream)); };
  handlers.passed[kDataServer] = [this](int connection) { return data_->Pass(connection); };
  handlers.passed[tunnel::kServerName] = [this](int connection) { return streams_->Pass(connection); };
  LinkHostConfig config;
  config.tcp_fd = sockets_.tcp;
  config.listen = sockets_.endpoint;
  auto links = LinkHost::Start(loop_, identity_, config, std::move(handlers));
  if (!links) return std::unexpected(links.error());
  links_ = std::move(*links);
  StartData();
  StartStreams();
  StartMirrors();
  return http_->ListenUnix(directory_.PathOf("api.sock"));
}

void Agent::StartLan() {
  LanService service;
  service.find_token = [this](const std::string& id) { return FindToken(id); };
  service.now = ReadClocks;
  service.members = [this] { return node_->Members().size(); };
  service.heard = [this](NodeId from, const Endpoint& address) { Feed(LanHeard{from, address}); };
  auto lan = LanMember::Open(loop_, sockets_.endpoint, advertised_, identity_, std::move(service));
  if (!lan) return Log("{}", lan.error().message);
  lan_ = std::move(*lan);
}

// A new cluster's first token, and this node's key where nobody else wrote it down.
void Agent::WriteFirstDocuments() {
  std::vector<std::pair<std::string, DocumentBody>> documents;
  const bool is_known = node_->FindDocument(NodeKey(identity_.node)) != nullptr;
  if (formed_ && !is_known) {
    const hs::JoinToken token = NewToken(FingerprintOf(identity_.authority.certificate_pem), {advertised_});
    if (auto kept = directory_.Write(kTokenFile, ToText(token)); !kept)
      Log("the join token was not kept: {}", kept.error().message);
    documents.emplace_back(TokenKey(token.id), DocumentOf(token, 0, false));
  }
  // Only who holds the others' keys can tell that nobody wrote this one down. A removed box that lost its
  // documents would let itself in again.
  if (!is_known && (formed_ || knows_others_)) {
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
    if (!result) Log("the first documents could not be written: {}", result.error().message);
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
      "A new cluster. 'homeostat token show' on this box prints the token for the next one.\n";
  if (::isatty(STDOUT_FILENO) == 1) {
    if (const auto token = JoinToken())
      words = fmt::format("A new cluster. On the next box:\n\n  homeostat up --join {}\n\n", *token);
  }
  WriteAtOnce(STDOUT_FILENO, words);
}

void Agent::OnSignal() {
  signals_.async_wait([this](const boost::system::error_code& failure, int number) {
    if (failure) return;
    Log("{}: the agent ends; its replicas and the door go on", number == SIGINT ? "SIGINT" : "SIGTERM");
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
    SettleFormat();
    for (std::string& words : std::exchange(unreadable_, {}))
      Feed(Unreadable{identity_.node, std::move(words)});
    WriteFirstDocuments();
    for (Decision& decision : std::exchange(room_made_, {})) Feed(Happened{std::move(decision)});
    CheckDisk(true);
    ArmSense();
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
    if (lan_) lan_->Refresh();
    // Version 0.1 formed it. By now this node has what others wrote: a second mark would open what followed the first.
    if (node_->FindDocument(ClosedPortsKey()) == nullptr)
      Write({{ClosedPortsKey(), ClosedPortsMark()}}, "", [](const Result<Stamp>&) {});
    ArmFootprint(kFootprintInterval);
  });
}

// ------------------------------------------------------------------------------------------------ loop

void Agent::Feed(BoxInput input) {
  const Input* news = std::get_if<Input>(&input);
  if (std::get_if<BundleReady>(news) != nullptr || std::get_if<Persisted>(news) != nullptr) UnpackLater();
  inputs_.push_back(std::move(input));
  if (feeding_) return;  // an output of the step under way caused it
  feeding_ = true;
  if (const Duration asleep = TimeAsleep(); asleep > asleep_ + 1s) {
    Log("this box was suspended for {} s", (asleep - std::exchange(asleep_, asleep) + 500ms) / 1s);
    inputs_.push_front(BoxSlept{});
  }
  while (!inputs_.empty()) {
    const BoxInput next = std::move(inputs_.front());
    inputs_.pop_front();
    for (BoxOutput& output : box_->Step(ReadClocks(), next)) CarryOut(output);
  }
  feeding_ = false;
  ArmTimer();
}

void Agent::ArmTimer() {
  const Time due = box_->NextDeadline();
  if (due == timer_at_) return;
  timer_at_ = due;
  timer_armed_ = ReadClocks().mono;
  if (due == kNever) {
    timer_.cancel();
    return;
  }
  timer_.expires_at(ToSteady(due));
  timer_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    lag_.Ran(timer_armed_, timer_at_, ReadClocks().mono);
    timer_at_ = kNever;
    Feed(Tick{});
  });
}

Result<void> RunAgent(const AgentOptions& options) {
  AllocateSparingly();
  while (true) {
    auto directory = DataDir::Open(options.data_dir);
    if (!directory) return std::unexpected(directory.error());
    Agent agent(options, std::move(*directory));
    if (auto started = agent.Start(); !started) return started;
    auto outcome = agent.Run();
    if (outcome || outcome.error().reaction != Reaction::kReconnect) return outcome;
    Log("starting again: {}", outcome.error().message);
  }
}

}  // namespace hs
