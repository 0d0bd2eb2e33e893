#include "runtime/agent/proxies.h"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <thread>

#include "core/door/door_need.h"
#include "core/door/door_reach.h"
#include "core/door/door_table.h"
#include "core/model/notes.h"
#include "core/model/numbered.h"
#include "core/network/absent_boxes.h"
#include "core/network/call_paths.h"
#include "core/network/names.h"
#include "runtime/agent/log.h"
#include "runtime/door/files.h"
#include "runtime/door/wake_gate.h"
#include "runtime/network/conntrack_limit.h"
#include "runtime/network/range.h"
#include "runtime/network/rules.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::chrono::seconds kReloaded{3};
constexpr std::string_view kTrusted = "trusted-";

// What belongs to the usual ports of a door.
Endpoint TlsDoorOf(const Endpoint& door) {
  if (door.port == 80) return {door.ip, 443};
  if (door.port == kDefaultDoorPort) return {door.ip, kDefaultTlsDoorPort};
  return {};
}

// HAProxy's configuration names the file of trusted CAs, and each set of them has a file of its own. Where that was just
// written, HAProxy may still be about to read it.
bool HasRead(const std::string& dir, const std::string& trusted) {
  DoorConfig config;
  config.dir = dir;
  const std::string text = ReadFile(ConfigPath(config)).value_or("");
  if (text.find(" ca-file ") == std::string::npos || RunningMaster(config) == 0) return true;
  if (text.find("/" + std::filesystem::path(trusted).filename().string() + " ") == std::string::npos)
    return false;
  std::error_code unknown;
  const auto written = std::filesystem::last_write_time(ConfigPath(config), unknown);
  return !unknown && std::filesystem::file_time_type::clock::now() - written > kReloaded;
}

bool MayFilterPackets(const ServiceSpec& spec) {
  const auto allows = [](const std::string& name) { return name.ends_with("NET_ADMIN") || name == "ALL"; };
  return spec.container &&
         (spec.container->privileged || std::ranges::any_of(spec.container->cap_add, allows));
}

}  // namespace

Result<DoorPorts> Proxies::PrepareDoor(const AgentOptions& options, const Endpoint& door,
                                       const Endpoint& listen, const IpAddress& advertised) {
  if (auto written = MakeDoorKey("door.pem", false); !written) return std::unexpected(written.error());
  config_.dir = directory_.PathOf("door");
  config_.door = door;
  config_.tls_door = options.tls_door.value_or(TlsDoorOf(door));
  config_.trusted_proxies = options.trusted_proxies;
  config_.proxy_protocol = options.proxy_protocol;
  config_.threads = options.door_threads != 0 ? options.door_threads
                                              : std::clamp(std::thread::hardware_concurrency() / 2, 1U, 8U);
  config_.headers_kb = options.door_headers_kb.value_or(config_.headers_kb);
  config_.health_path = options.door_health;
  config_.advertised = advertised;
  config_.inbound_ip = listen.ip;
  config_.inbound_first = static_cast<std::uint16_t>(listen.port + 1);
  config_.certificate_pem = directory_.PathOf("door.pem");
  config_.ca_pem = TrustedFile();
  config_.worker = FindWorkerUser();
  config_.node = identity_.node.Hex();
  door_ = std::make_unique<HaproxyDoor>(
      box_.loop(), config_, [this](const DoorStatus& status) { box_.Feed(status); },
      [this](const std::string& server) {
        // All of a removed stack are idle at the same look.
        if (const auto id = ReplicaOf(server))
          names_->WhenIdle(server,
                           [this, id = *id] { idle_.Do([this, id] { box_.Feed(ReplicaIdle{id}); }); });
      },
      [this](const std::string& server) {
        if (const auto id = ReplicaOf(server)) box_.Feed(ReplicaBusy{*id});
      });
  door_->OnSamples([this](std::vector<ReplicaSample> samples) {
    for (ReplicaSample& sample : samples) connections_.RecordHttpSample(sample);
    box_.Feed(AnswersMeasured{std::move(samples)});
  });
  door_->KeepKinds(
      [this](const std::string& service) { return ReadKinds(service); },
      [this](const std::string& service, std::string text) { WriteKinds(service, std::move(text)); });
  return door_->Prepare();
}

std::string Proxies::ReadKinds(const std::string& name) const {
  const DoorService* service = FindInDoor(table_, name);
  if (service == nullptr) return {};
  return KindsNote(service->stack, name).In(box_.node().AllDocuments()).value_or(KnownKinds{}).text;
}

// A write that fails is made again later, since the note still differs.
void Proxies::WriteKinds(const std::string& name, std::string text) {
  const DoorService* service = FindInDoor(table_, name);
  if (service == nullptr || service->stack.empty()) return;
  box_.Write({KindsNote(service->stack, name).Write({std::move(text)})}, "", [](const Result<Stamp>&) {});
}

// Connections between services have a HAProxy, a port and a certificate of their own.
Result<std::uint16_t> Proxies::PrepareNames(const DoorPorts& ports, const AgentOptions& options) {
  if (auto written = MakeDoorKey("names.pem", true); !written) return std::unexpected(written.error());
  NamesConfig config{.haproxy = config_};
  config.haproxy.dir = directory_.PathOf("names");
  config.haproxy.certificate_pem = directory_.PathOf("names.pem");
  config.publishes = static_cast<bool>(config_.door);
  config.haproxy.inbound_first = static_cast<std::uint16_t>(std::max(ports.http, ports.tcp) + 1);
  names_ = std::make_unique<ServiceNames>(box_.loop(), config, [](const std::string& problem) {
    if (!problem.empty()) Log("the proxy for service names reports a problem: {}", problem);
  });
  ConnectGate(GateProxy::kDoor);
  ConnectGate(GateProxy::kNames);
  use_ = std::make_unique<UseMeter>(box_.loop(),
                                    std::vector<std::string>{config_.dir, directory_.PathOf("names")},
                                    [this](ServicesUsed used) { box_.Feed(std::move(used)); });
  NetworkOptions network;
  network.dir = directory_.PathOf("network");
  network.node = identity_.node;
  network.resolver = options.program_dir + "/homeostat-resolver";
  if (const Result<Subnet> range = ParseContainerRange(options.container_range)) network.range = *range;
  const Result<std::uint16_t> port = names_->Prepare(std::move(network));
  if (!port) return std::unexpected(port.error());
  if (auto written = WriteCarrierKeys(); !written) return std::unexpected(written.error());
  connections_.Watch(names_->network()->call_meter());
  for (const DoorConfig* proxy : {&config_, &config.haproxy}) {
    if (const auto listens = connections_.Listen(*proxy); !listens)
      Log("failed TCP connections are not detected: {}", listens.error().message);
  }
  return *port;
}

void Proxies::GuardDoor(std::string box_name, std::function<void()> changed) {
  DoorGuard::Callbacks callbacks;
  callbacks.worker = [this] { return door_->worker(); };
  callbacks.trouble_changed = [this, name = std::move(box_name), tell = std::move(changed)] {
    const std::optional<Condition>& trouble = guard_->trouble();
    box_.Feed(Happened{trouble ? Decision{"door.sheds", name, trouble->message, trouble->reason}
                               : Decision{"door.admits", name, "the door admits all connections again"}});
    tell();
  };
  guard_ = std::make_unique<DoorGuard>(box_.loop(), config_, std::move(callbacks));
}

void Proxies::MeasureUse() {
  use_->Look(table_);
  if (is_conntrack_sized_ || table_.services.empty()) return;
  is_conntrack_sized_ = RaiseConntrackLimit(static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) *
                                            static_cast<std::uint64_t>(getpagesize()));
}

WakeGate& Proxies::GateOf(GateProxy proxy) {
  return proxy == GateProxy::kDoor ? door_->gate() : names_->proxy().gate();
}

// The inputs are posted, because a step may give a proxy its next table while it still applies this one.
void Proxies::ConnectGate(GateProxy proxy) {
  const auto feed = [&box = box_](BoxInput input) {
    boost::asio::post(box.loop(), [&box, input = std::move(input)] { box.Feed(input); });
  };
  WakeGate::Callbacks callbacks;
  callbacks.changed = [=](GateTable table, bool reached) {
    feed(GateChanged{proxy, std::move(table), reached});
  };
  callbacks.waits = [=](std::string backend, std::uint64_t request, std::size_t waiting_max) {
    feed(RequestWaits{proxy, std::move(backend), request, waiting_max});
  };
  GateOf(proxy).Connect(std::move(callbacks));
}

void Proxies::Do(const ReleaseRequests& output) { GateOf(output.proxy).Release(output.requests); }

// HAProxy proves to other boxes' that it is this box's, with a key that is worth nothing anywhere else: agents know a node
// by the key in its document. HAProxy reads certificate and key from one file.
Result<void> Proxies::MakeDoorKey(const std::string& file, bool below) {
  if (auto written = WriteTrustedFile(); !written) return written;
  const std::string key = GenerateKeyPem();
  const Result<std::string> open = PublicKeyPemOf(key);
  const Result<std::string> certificate =
      open ? IssueNodeCertificate(identity_.authority, identity_.cluster, identity_.node, *open, below)
           : open;
  if (!certificate) return std::unexpected(certificate.error());
  return directory_.Write(file, *certificate + key);
}

// HAProxy reads the CAs at a start and a reload, and reloads where its configuration changes: so each set of them has a
// name of its own.
std::string Proxies::TrustedFile() const {
  if (!identity_.other) return directory_.PathOf("ca.crt");
  const char* which = identity_.other->former ? "after-" : "before-";
  return directory_.PathOf(std::string(kTrusted) + which +
                           FingerprintOf(identity_.other->keys.authority.certificate_pem).Hex() + ".crt");
}

Result<void> Proxies::WriteTrustedFile() const {
  std::error_code ignored;
  for (const auto& file : PathsIn(directory_.path())) {
    if (file.filename().string().starts_with(kTrusted)) std::filesystem::remove(file, ignored);
  }
  if (!identity_.other) return {};
  const std::string both =
      identity_.authority.certificate_pem + identity_.other->keys.authority.certificate_pem;
  return directory_.Write(std::filesystem::path(TrustedFile()).filename().string(), both);
}

Result<void> Proxies::WriteCarrierKeys() const {
  const std::string path = directory_.PathOf("network") + "/" + kCarrierKeysFile;
  if (identity_.other)
    return ReplaceFile(path, identity_.gossip_secret + identity_.other->keys.gossip_secret, 0600);
  if (unlink(path.c_str()) != 0 && access(path.c_str(), F_OK) == 0) return SystemError(path);
  return {};
}

bool Proxies::HaveReadAuthorities() const {
  return HasRead(directory_.PathOf("door"), TrustedFile()) &&
         (!HasNames(table_) || HasRead(directory_.PathOf("names"), TrustedFile()));
}

void Proxies::Do(ApplyDoor& output) {
  table_ = *output.table;
  connections_.SetTable(table_);
  Apply();
}

void Proxies::Apply() {
  const std::vector<Detour>& detours = transport_.detours();
  DoorTable table = table_;
  for (DoorService& service : table.services) {
    for (DoorServer& server : service.servers) {
      const auto node = server.tls ? NodeId::FromHex(server.name) : std::nullopt;
      if (!node || std::ranges::find(detours, *node, &Detour::peer) == detours.end()) continue;
      const bool tcp =
          std::ranges::any_of(service.ports, [](const PublishedPort& port) { return !port.http; });
      const Endpoint http = transport_.TunnelTo(*node, TunnelService::kInboundHttp);
      const Endpoint bytes = tcp ? transport_.TunnelTo(*node, TunnelService::kInboundTcp) : Endpoint{};
      const Endpoint names =
          service.networks.empty() ? Endpoint{} : transport_.TunnelTo(*node, TunnelService::kInboundNames);
      if (!http || (tcp && !bytes)) continue;
      server.address = http;
      if (tcp) server.tcp_port = bytes.port;
      server.names_port = names.port;
    }
  }
  TellWays();
  std::map<std::string, std::uint16_t> http_ports;
  std::set<std::string> self_filtering;
  for (const DesiredService& service : box_.node().Services()) {
    const ServiceSpec& spec = service.spec;
    if (MayFilterPackets(spec))
      self_filtering.insert(
          {spec.name, spec.set.name, spec.network_mode.substr(spec.network_mode.find(':') + 1)});
    if (config_.door && spec.container && !spec.ports.empty() && spec.http_protocol == HttpProtocol::kHttp1)
      http_ports[IsNumberOfSet(spec) ? spec.set.name : spec.name] = spec.container->port;
  }
  names_->proxy().SetHttpPorts(std::move(http_ports));
  absent_ = FindAbsentBoxes(ReadClocks().mono, box_.node().Members(), absent_);
  names_->Apply(AwaitAbsentBoxes(table, box_.node().Services(), absent_));
  names_->SetSelfFiltering(std::move(self_filtering));
  table = ForDoor(std::move(table), config_.door.port);
  has_services_ = !table.services.empty();
  const bool needed = NeedsHaproxy(box_.node().Services(), table, static_cast<bool>(config_.door));
  door_->Apply(std::move(table), needed);
}

void Proxies::FollowMembers() {
  if (!absent_.empty() && absent_ != FindAbsentBoxes(ReadClocks().mono, box_.node().Members(), absent_))
    return Apply();
  TellWays();
}

void Proxies::TellWays() {
  if (!HasNames(table_)) return;
  if (HasConfinedContainers(table_)) {
    if (const auto first = IpAddress::Parse(ReadFile(directory_.PathOf("network/range")).value_or("")))
      door_->Confine(AddressPlan{NumberOf(*first)}.Closed().ToString());
  }
  const Time now = ReadClocks().mono;
  const Member* const self = box_.node().Members().Find(identity_.node);
  if (self != nullptr) {
    const auto label = self->meta->labels.find(kServiceProxyLabel);
    names_->EnableKernelCalls(label == self->meta->labels.end() || label->second != kServiceProxyAlways);
  }
  const std::vector<Detour>& detours = transport_.detours();
  std::vector<CarrierBox> boxes;
  for (const auto& [id, member] : box_.node().Members()) {
    if (member.state == MemberState::kLeft) continue;
    const MemberMeta& meta = *member.meta;
    CarrierBox box{
        .id = id,
        .address = {meta.address.ip, meta.inbound_names},
        .old = FormatOfVersion(meta.version) <= kFormatSecond,
        .dials_out = meta.dials_out,
        // A box behind NAT pings its relays, so that they know where it is.
        .watched = self != nullptr && std::ranges::binary_search(self->meta->relays, id),
        .name = BoxName(member),
        .lost = member.state == MemberState::kUnreachable && now - member.state_since >= kCallsOutlastBox,
        .agent_down = member.state == MemberState::kAgentDown};
    const auto detour = std::ranges::lower_bound(detours, box.id, {}, &Detour::peer);
    if (detour != detours.end() && detour->peer == id) {
      for (const auto& relay : detour->relays) box.detour.push_back(relay.first);
    }
    boxes.push_back(std::move(box));
  }
  names_->See(std::move(boxes), box_.node().DatagramsRelayed());
}

void Proxies::Shutdown(std::function<void()> done) {
  guard_.reset();
  door_->Shutdown([this, done = std::move(done)] { names_->Shutdown(done); });
}

}  // namespace hs
