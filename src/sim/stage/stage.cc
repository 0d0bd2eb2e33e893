#include "sim/stage/stage.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <utility>

#include "base/hash.h"
#include "core/intent/desired.h"
#include "core/model/latency.h"

namespace hs::sim {
namespace {

constexpr Duration kWire = 500us;
constexpr Duration kStartUp = 1500ms;  // of a replica, at most twice as long
constexpr Duration kDrain = 2s;
constexpr Duration kReportPause = 200ms;  // changes of a box are told together
constexpr std::size_t kServicesOfStack = 20;
constexpr std::size_t kWitnesses = 2;
constexpr std::size_t kAcks = 8;     // of a document: boxes that say it is on their disks
constexpr double kPerReplica = 100;  // requests a second
constexpr const char* kZones[] = {"north", "east", "south", "west"};
constexpr const char* kWords[] = {"web",    "api",     "search", "checkout", "login",  "images",  "mail",
                                  "basket", "reviews", "stock",  "prices",   "orders", "invoice", "feed",
                                  "chat",   "export",  "audit",  "worker",   "geo",    "stats"};

double Share(std::uint64_t number) { return static_cast<double>(Mix64(number) >> 11) / 9007199254740992.0; }

}  // namespace

Stage::Stage(const StageOptions& options) : options_(options), prng_(options.seed) {
  for (std::size_t i = 0; i < options.boxes; ++i) {
    Extra extra;
    for (auto& byte : extra.id.bytes) byte = static_cast<std::uint8_t>(prng_.Below(256));
    extra.meta.name = "box" + std::to_string(i + 1);
    extra.meta.address = {
        IpAddress::V4(10, 0, static_cast<std::uint8_t>(i >> 8), static_cast<std::uint8_t>(i)), 7700};
    extra.meta.door = {extra.meta.address.ip, 80};
    extra.meta.inbound_http = 7701;
    extra.meta.capacity = {8000, 16ULL << 30};
    extra.meta.labels["zone"] = kZones[i % std::size(kZones)];
    extra.meta.roles.door = extra.meta.roles.worker = true;
    extra.meta.version = "sim";
    by_id_[extra.id] = i;
    extras_.push_back(std::move(extra));
  }
  Tunables tunables;
  tunables.region_max = 10'000;
  BootState boot;
  boot.cluster.bytes.fill(7);
  boot.node = extras_[0].id;
  boot.boot_id = BootId{1};
  boot.boot_counter = 1;
  boot.meta = extras_[0].meta;
  boot.meta.roles = {};
  boot.asks_lan = false;
  boot.seed = prng_.Next();
  node_ = std::make_unique<Node>(tunables, std::move(boot), Clocks());
  Feed(Tick{});
  RunFor(10s);  // alone it takes control, and keeps it when the others come
  for (std::size_t i = 1; i < options.boxes; ++i) Enter(i);
  Measure();
  RunFor(3s);
  Deploy();
}

// ---------------------------------------------------------------------------------------------------- time

void Stage::Later(Duration wait, std::function<void()> action) {
  events_.emplace(now_ + wait, std::move(action));
}

void Stage::RunFor(Duration span) {
  const Time end = now_ + span;
  while (true) {
    const Time event = events_.empty() ? kNever : events_.begin()->first;
    const Time tick = std::max(node_->NextDeadline(), now_);
    if (std::min(event, tick) > end) break;
    now_ = std::min(event, tick);
    if (tick < event) {
      Feed(Tick{});
      continue;
    }
    const std::function<void()> action = std::move(events_.begin()->second);
    events_.erase(events_.begin());
    action();
  }
  now_ = end;
}

bool Stage::Settle(Duration limit) {
  for (const Time end = now_ + limit; now_ < end;) {
    RunFor(500ms);
    if (node_->Steady().steady) return true;
  }
  return false;
}

void Stage::Feed(const Input& input) {
  Outputs outputs = node_->Step(Clocks(), input);
  for (Output& output : outputs) Carry(output);
}

// ---------------------------------------------------------------------------------------------------- people

void Stage::Write(std::vector<std::pair<std::string, DocumentBody>> documents, std::string author,
                  std::function<void(Result<Stamp>)> done) {
  const RequestId request{++last_request_};
  requests_[request] = std::move(done);
  Feed(ClientWrite{request, std::move(documents), std::move(author)});
}

void Stage::Deploy() {
  for (std::size_t first = 0; first < options_.services; first += kServicesOfStack) {
    StackSpec stack;
    stack.name = "team" + std::to_string(first / kServicesOfStack + 1);
    for (std::size_t i = first; i < std::min(first + kServicesOfStack, options_.services); ++i) {
      ServiceSpec service;
      service.short_name = kWords[i % std::size(kWords)];
      service.name = stack.name + "-" + service.short_name;
      service.command = {"serve"};
      service.replicas = 1 + static_cast<std::uint32_t>(prng_.Below(4));
      service.reserve = {200, 128ULL << 20};
      if (i % 10 == 1) service.scale = ScaleSpec{.min = 1, .max = 12};
      stack.services.push_back(std::move(service));
    }
    std::ranges::sort(stack.services, {}, &ServiceSpec::name);
    Write({{StackKey(stack.name, 1), std::move(stack)}}, "", [](const Result<Stamp>&) {});
    RunFor(20ms);
  }
}

std::size_t Stage::Find(const std::string& box) const {
  const auto found = std::ranges::find(extras_, box, [](const Extra& extra) { return extra.meta.name; });
  return found == extras_.end() ? 0 : static_cast<std::size_t>(found - extras_.begin());
}

std::size_t Stage::AnyAlive() {
  for (int tries = 0; tries < 100; ++tries) {
    const std::size_t index = prng_.Below(extras_.size());
    if (index != 0 && extras_[index].alive) return index;
  }
  return 0;
}

bool Stage::Kill(const std::string& box) {
  const std::size_t index = Find(box);
  if (index == 0) return false;
  Extra& extra = extras_[index];
  if (!std::exchange(extra.alive, false)) return true;
  extra.replicas.clear();
  if (std::ranges::find(held_, extra.id) != held_.end()) Feed(LinkDown{extra.id, LinkEnd::kReset});
  for (std::size_t i = 0; i < kWitnesses; ++i) {
    if (const std::size_t witness = AnyAlive(); witness != 0)
      Say(witness, RefusalClaim{extra.id, {extra.boot, 0}});
  }
  return true;
}

bool Stage::Start(const std::string& box) {
  const std::size_t index = Find(box);
  if (index == 0) return false;
  Extra& extra = extras_[index];
  if (std::exchange(extra.alive, true)) return true;
  ++extra.boot;
  extra.plan = {};
  Enter(index);
  return true;
}

// ---------------------------------------------------------------------------------------------------- the extras

std::size_t Stage::IndexOf(NodeId id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? 0 : found->second;
}

MemberUpdate Stage::WordOf(const Extra& extra) const {
  return {extra.id, BootId{extra.boot}, {extra.boot, 0}, MemberState::kAlive, extra.meta, {}};
}

void Stage::Enter(std::size_t index) {
  Say(index, News{}, {WordOf(extras_[index])});
  Report(index);
}

void Stage::Say(std::size_t index, GossipBody body, std::vector<MemberUpdate> updates) {
  Later(kWire, [this, index,
                message = GossipMessage{
                    .body = std::move(body), .wall_ms = Clocks().wall_ms, .updates = std::move(updates)}] {
    const Extra& from = extras_[index];
    if (from.alive) Feed(DatagramReceived{from.id, from.meta.address, message});
  });
}

void Stage::Answer(std::size_t index, const SendDatagram& asked) {
  if (!extras_[index].alive) return;
  const GossipBody& body = asked.message.body;
  if (const auto* ping = std::get_if<Ping>(&body)) {
    Say(index, Ack{ping->sequence});
  } else if (const auto* request = std::get_if<PingRequest>(&body)) {
    const std::size_t target = IndexOf(request->target);
    if (target == 0 || extras_[target].alive) return Say(index, Ack{request->sequence});
    Say(index, Nack{request->sequence});
  } else if (const auto* path = std::get_if<PathPing>(&body)) {
    Say(index, PathPong{path->sequence});
  } else if (const auto* claim = std::get_if<RefusalClaim>(&body)) {
    const std::size_t target = IndexOf(claim->target);
    if (target != 0 && !extras_[target].alive) Say(index, *claim);
  }
}

void Stage::Hear(std::size_t index, const LinkMessage& message) {
  if (const auto* records = std::get_if<RecordPush>(&message)) {
    for (const Record& record : records->records) {
      const auto* slice = std::get_if<PlanSlice>(record.body.get());
      if (slice != nullptr && IndexOf(slice->node) != 0) Obey(IndexOf(slice->node), *slice);
    }
  } else if (const auto* documents = std::get_if<DocumentPush>(&message)) {
    if (!documents->ack_to) return;
    for (const Document& document : documents->documents) {
      for (std::size_t i = 0; i < kAcks; ++i) {
        if (const std::size_t holder = AnyAlive(); holder != 0) Say(holder, DocumentAck{document.stamp});
      }
    }
  } else if (const auto* table = std::get_if<PushPull>(&message)) {
    if (table->reply_wanted)
      Later(kWire, [this, index] {
        Feed(LinkReceived{extras_[index].id, PushPull{false, {WordOf(extras_[index])}}});
      });
  }
}

void Stage::Obey(std::size_t index, const PlanSlice& slice) {
  Extra& extra = extras_[index];
  if (!extra.alive || slice.stamp <= extra.plan) return;
  extra.plan = slice.stamp;
  extra.allotments = slice.allotments;
  for (const Assignment& assignment : slice.assignments) {
    const auto known = extra.replicas.find(assignment.replica);
    if (assignment.stop_survivor) {
      if (known == extra.replicas.end() || known->second.state == ReplicaState::kDraining) continue;
      known->second.state = ReplicaState::kDraining;
      Later(kDrain, [this, index, id = assignment.replica] {
        extras_[index].replicas.erase(id);
        Report(index);
      });
    } else if (known == extra.replicas.end()) {
      ReplicaStatus status;
      status.id = assignment.replica;
      status.service = assignment.service;
      status.spec = assignment.spec;
      status.state = ReplicaState::kStarting;
      status.address = {extra.meta.address.ip, static_cast<std::uint16_t>(10'000 + prng_.Below(20'000))};
      status.pid = 1000;
      status.since_ms = Clocks().wall_ms;
      extra.replicas.emplace(status.id, std::move(status));
      Move(index, assignment.replica, ReplicaState::kRunning, prng_.Between(kStartUp, 2 * kStartUp));
    }
  }
  Report(index);
}

void Stage::Move(std::size_t index, ReplicaId replica, ReplicaState state, Duration after) {
  Later(after, [this, index, replica, state] {
    const auto known = extras_[index].replicas.find(replica);
    if (known == extras_[index].replicas.end() || known->second.state == ReplicaState::kDraining) return;
    known->second.state = state;
    known->second.health = Health::kHealthy;
    known->second.since_ms = Clocks().wall_ms;
    Report(index);
  });
}

void Stage::Report(std::size_t index) {
  if (std::exchange(extras_[index].reports, true)) return;
  Later(kReportPause, [this, index] {
    Extra& extra = extras_[index];
    extra.reports = false;
    if (!extra.alive) return;
    NodeReport report;
    for (const auto& [id, status] : extra.replicas) report.replicas.push_back(status);
    report.plan = extra.plan;
    report.allotments = extra.allotments;
    Record record{{RecordKind::kNodeReport, extra.id, 0},
                  {extra.boot, ++extra.sequence},
                  std::make_shared<const RecordBody>(std::move(report))};
    Feed(LinkReceived{extra.id, RecordPush{.records = {std::move(record)}, .flood = true}});
  });
}

// ---------------------------------------------------------------------------------------------------- load

ServiceLoad Stage::LoadAt(const std::string& service, Time at, std::uint32_t replicas) const {
  const std::uint64_t nature = Hash64(service);
  ServiceLoad load{.service = service, .replicas = replicas};
  const double seconds = ToSeconds(at.time_since_epoch());
  if (Share(nature) > 0.3) {
    const double usual = 5 * std::pow(40, Share(nature + 1));
    const double period = 120 + 600 * Share(nature + 2);
    const double wave = std::sin(2 * std::numbers::pi * (seconds / period + Share(nature + 3)));
    const double noise = Share(nature ^ static_cast<std::uint64_t>(seconds)) - 0.5;
    const double asked = usual * (1 + 0.6 * wave + 0.1 * noise);
    const double done = std::min(asked, kPerReplica * replicas);
    load.arrivals_s = static_cast<float>(asked);
    load.completions_s = static_cast<float>(done);
    load.refused_s = static_cast<float>(asked - done);
    load.in_flight = static_cast<float>(done * 0.02);
    const double typical = 0.01 + 0.05 * Share(nature + 4);
    for (int step = 0; step < 4; ++step) {
      load.latency.emplace_back(LatencyBucket(typical * (1 << step)),
                                static_cast<std::uint32_t>(std::ceil(done / (2 << step))));
    }
  }
  load.cpu = load.completions_s / static_cast<float>(kPerReplica) + 0.01F * static_cast<float>(replicas);
  load.memory_bytes = replicas * ((64ULL + nature % 192) << 20);
  return load;
}

// One of the extras tells of all, as a monitor does.
void Stage::Measure() {
  Later(1s, [this] { Measure(); });
  LoadReport all;
  std::map<std::string, std::uint32_t> running;
  for (const Extra& extra : extras_) {
    if (!extra.alive || &extra == &extras_.front()) continue;
    for (const auto& [id, status] : extra.replicas) running[status.service] += IsServing(status) ? 1 : 0;
    const double busy = 0.2 + 0.6 * Share(Hash64(extra.meta.name));
    NodeLoad load{.node = extra.id};
    load.cores = 8;
    load.cpu = static_cast<float>(busy * 8 * (0.9 + 0.2 * prng_.Unit()));
    load.memory_total_bytes = 16ULL << 30;
    load.memory_used_bytes = (2ULL << 30) + extra.replicas.size() * (150ULL << 20);
    load.disk_total_bytes = 500ULL << 30;
    load.disk_free_bytes = static_cast<std::uint64_t>((1 - busy) * static_cast<double>(500ULL << 30));
    load.documents = node_->IntentDigest();
    all.nodes.push_back(load);
  }
  std::ranges::sort(all.nodes, {}, &NodeLoad::node);
  for (const auto& [service, replicas] : running) all.services.push_back(LoadAt(service, now_, replicas));
  if (const std::size_t monitor = AnyAlive(); monitor != 0)
    Feed(LinkReceived{extras_[1].alive ? extras_[1].id : extras_[monitor].id, std::move(all)});
  LoadReport own;
  own.nodes.push_back({.node = extras_[0].id,
                       .cpu = 1,
                       .cores = 8,
                       .memory_used_bytes = 3ULL << 30,
                       .memory_total_bytes = 16ULL << 30});
  Feed(LoadMeasured{std::move(own), {}});
}

// ---------------------------------------------------------------------------------------------------- outputs

void Stage::Carry(Output& output) {
  if (const auto* send = std::get_if<SendDatagram>(&output)) {
    if (const std::size_t index = IndexOf(send->to); index != 0) Answer(index, *send);
  } else if (const auto* link = std::get_if<SendLink>(&output)) {
    if (const std::size_t index = IndexOf(link->to); index != 0 && extras_[index].alive)
      Hear(index, link->message);
  } else if (const auto* hold = std::get_if<HoldLinks>(&output)) {
    const std::vector<NodeId> before = std::exchange(held_, {});
    for (const auto& [id, address] : hold->peers) {
      held_.push_back(id);
      if (std::ranges::find(before, id) == before.end() && extras_[IndexOf(id)].alive)
        Later(kWire, [this, id] { Feed(LinkUp{id}); });
    }
  } else if (const auto* attempt = std::get_if<TryConnect>(&output)) {
    const auto at = std::ranges::find(extras_, attempt->address.ip,
                                      [](const Extra& extra) { return extra.meta.address.ip; });
    const bool there = at != extras_.end() && at->alive;
    Later(kWire, [this, number = attempt->attempt, there] {
      Feed(ConnectOutcome{number, there ? ConnectResult::kAccepted : ConnectResult::kRefused});
    });
  } else if (const auto* persist = std::get_if<Persist>(&output)) {
    Later(1ms, [this, id = persist->id] { Feed(Persisted{id}); });
  } else if (const auto* start = std::get_if<StartReplica>(&output)) {
    own_[start->id] = 1000;
    Later(10ms, [this, id = start->id] {
      Feed(ReplicaStarted{id, 1000, {extras_[0].meta.address.ip, 10'000}});
    });
  } else if (const auto* probe = std::get_if<ProbeReplica>(&output)) {
    Later(kWire, [this, told = *probe] {
      Feed(ProbeResult{told.id, told.probe, own_.contains(told.id), "", told.address});
    });
  } else if (const auto* signal = std::get_if<SignalReplica>(&output)) {
    if (own_.erase(signal->id) > 0) Later(10ms, [this, id = signal->id] { Feed(ReplicaExited{id, 0, 15}); });
  } else if (const auto* kill = std::get_if<KillReplica>(&output)) {
    if (own_.erase(kill->id) > 0) Later(1ms, [this, id = kill->id] { Feed(ReplicaExited{id, 0, 9}); });
  } else if (const auto* fetch = std::get_if<FetchBundle>(&output)) {
    Later(50ms, [this, digest = fetch->digest] { Feed(BundleReady{digest}); });
  } else if (const auto* unpack = std::get_if<UnpackImage>(&output)) {
    Later(50ms, [this, version = unpack->version] { Feed(ImageUnpacked{version}); });
  } else if (auto* reply = std::get_if<Reply>(&output)) {
    const auto waiting = requests_.extract(reply->request);
    if (!waiting.empty()) waiting.mapped()(std::move(reply->result));
  }
}

}  // namespace hs::sim
