#include "core/door/connection_tracker.h"

#include <algorithm>
#include <utility>

#include "core/door/door_table.h"
#include "core/door/request_outcome.h"
#include "core/model/comparison.h"

namespace hs {
namespace {

// A working server closes within this time after its client.
constexpr Duration kServerCloses = 1s;
// A client that has sent data within this time may still be uploading.
constexpr Duration kUploadPauses = 3s;
// A client that has sent data repeatedly may pause for longer.
constexpr Duration kLongUploadPauses = 15s;
constexpr std::size_t kKnownClientsMax = 4096;
constexpr int kAwaitedBound = 10;
constexpr std::size_t kUndecidedMax = 4096;

constexpr EndedRequest kPortRefused{EndedRequest::By::kFault, EndedRequest::Phase::kConnect};
constexpr EndedRequest kReplicaClosed{EndedRequest::By::kFault, EndedRequest::Phase::kHeaders};

EndedRequest ClientLeftAfter(Duration waited) {
  return {.by = EndedRequest::By::kClient, .phase = EndedRequest::Phase::kHeaders, .lasted = waited};
}

}  // namespace

void ConnectionTracker::SetTable(const DoorTable& table) {
  const std::map<ReplicaId, Replica> before = std::exchange(replicas_, {});
  for (const DoorService& service : table.services) {
    for (const DoorServer& server : service.local) {
      const auto id = ReplicaOf(server.name);
      if (!id) continue;
      const auto known = before.find(*id);
      Replica& replica =
          replicas_.try_emplace(*id, known == before.end() ? Replica{} : known->second).first->second;
      replica.service = service.set.empty() ? service.name : service.set;
      replica.address = server.address;
      replica.by_tcp = replica.by_tcp || !service.networks.empty() ||
                       !std::ranges::all_of(service.ports, &PublishedPort::http);
      replica.owns_ip = service.any_port && !service.networks.empty() && !server.address.ip.IsLoopback();
      replica.routed =
          replica.routed || service.http || std::ranges::any_of(service.ports, &PublishedPort::http);
      replica.sample.replica = *id;
    }
  }
  std::erase_if(ports_, [&](const auto& entry) { return FindInDoor(table, entry.first) == nullptr; });
}

bool ConnectionTracker::NeedsSockets() const {
  return std::ranges::any_of(replicas_, [](const auto& entry) {
    const Replica& replica = entry.second;
    return replica.by_tcp || replica.stalled || replica.sample.uploading > 0;
  });
}

// Each replica of a plain process has one port, with a number of its own.
ConnectionTracker::Port& ConnectionTracker::PortOf(const Replica& replica, const Endpoint& target) {
  return ports_[replica.service][replica.owns_ip ? target.port : 0];
}

void ConnectionTracker::CountResponse(Replica& replica, int status) {
  AnswerCounts& counts = replica.sample.counts;
  const EndedRequest request{.status = status};
  CountRequest(request, counts);
  if (ClassifyRequest(request) != RequestOutcome::kFailed) ++counts.connections;
  if (!replica.routed) ++counts.timed[0];
}

void ConnectionTracker::RecordEnd(const EndedConnection& connection) {
  using End = EndedConnection::End;
  const auto found = replicas_.find(connection.replica);
  if (found == replicas_.end() || connection.end == End::kByProxy) return;
  Replica& replica = found->second;
  if (connection.end == End::kRefused || connection.end == End::kConnectTimeout) {
    // A service may publish a port that it never opens, and a scanner tries them all.
    const auto& ports = ports_[replica.service];
    if (ports.empty() ? connection.asked : !replica.owns_ip || ports.contains(connection.target.port)) {
      // A frozen replica stops accepting once its backlog is full. That counts like a client that gave up.
      CountRequest(connection.end == End::kRefused ? kPortRefused : ClientLeftAfter(kClientWaited),
                   replica.sample.counts);
    }
    return;
  }
  Port& port = PortOf(replica, connection.target);
  port.answers = port.answers || connection.answered;
  if (connection.status != 0 && connection.target == replica.address) replica.sample.speaks_http = true;
  // A scanner gets a 4xx status for some of its attempts.
  if (connection.answered && connection.status / 100 != 4 && port.clients.size() < kKnownClientsMax)
    port.clients.insert(connection.client.ip);
  const auto open = open_.extract({connection.source, connection.target});
  if (open && open.mapped().abandoned) {
    // The request is counted already. Its late response shows that the replica is overloaded, and does not hang.
    if (connection.answered && open.mapped().received_bytes == 0) {
      ++replica.sample.counts.timed[TimeClassOf(connection.lasted)];
      replica.changed = true;
    }
    return;
  }
  if (connection.answered) return CountResponse(replica, connection.status);
  if (connection.end != End::kClosed) return JudgeUnanswered(connection, connection.end == End::kClientReset);
  if (undecided_.size() < kUndecidedMax) undecided_.push_back(connection);
}

void ConnectionTracker::JudgeUnanswered(const EndedConnection& connection, bool client_left) {
  const auto found = replicas_.find(connection.replica);
  if (found == replicas_.end()) return;
  Replica& replica = found->second;
  Port& port = PortOf(replica, connection.target);
  const bool brief = connection.lasted < kClientWaited;
  if (!connection.asked && (client_left || !brief)) return;  // a scan, or an idle connection
  if (brief) port.awaited = std::clamp(port.awaited + (client_left ? -3 : 1), -kAwaitedBound, kAwaitedBound);
  if (!client_left) {
    if (port.answers || port.awaited > 1) CountRequest(kReplicaClosed, replica.sample.counts);
    const bool knows_all = !port.clients.empty() && port.clients.size() < kKnownClientsMax;
    if (knows_all && !port.clients.contains(connection.client.ip)) ++replica.sample.rejected;
  } else if (port.answers) {
    CountRequest(ClientLeftAfter(connection.lasted), replica.sample.counts);
  } else if (brief) {
    CountResponse(replica, 0);  // A one-way message was delivered.
  }
}

ConnectionTracker::Open ConnectionTracker::JudgeOpen(Replica& replica, const SocketState& socket) {
  const auto known = open_.find({socket.local, socket.peer});
  Open open = known == open_.end() ? Open{socket.received_bytes, socket.sent_bytes} : known->second;
  const bool received = std::exchange(open.received_bytes, socket.received_bytes) < socket.received_bytes;
  if (std::exchange(open.sent_bytes, socket.sent_bytes) < socket.sent_bytes && socket.has_sent) ++open.sends;
  if (received) open.sends = 0;
  const bool uploads =
      socket.phase == SocketState::Phase::kOpen && open.sends > 1 && socket.sent_ago < kLongUploadPauses;
  if (uploads && replica.routed) ++replica.sample.uploading;
  if (!replica.by_tcp) return open;
  Port& port = PortOf(replica, socket.peer);
  port.answers = port.answers || socket.received_bytes > 0;
  if (!replica.routed && received) CountResponse(replica, 0);
  if (socket.phase == SocketState::Phase::kOpen) {
    const bool has_asked = socket.has_sent && socket.sent_ago >= kUploadPauses && !uploads;
    if (!replica.routed && port.answers && has_asked && socket.received_bytes == 0) ++replica.sample.waiting;
    return open;
  }
  if (socket.acked_ago < kServerCloses || std::exchange(open.judged, true)) return open;
  // The last ACK is that of the client's FIN. A client that half-closes right after its request is still waiting.
  const bool unanswered = socket.received_bytes == 0 || socket.sent_ago < socket.received_ago;
  const EndedRequest request = ClientLeftAfter(socket.sent_ago - socket.acked_ago);
  open.abandoned = unanswered && ClassifyRequest(request) == RequestOutcome::kAbandoned;
  if (open.abandoned) CountRequest(request, replica.sample.counts);
  return open;
}

void ConnectionTracker::RecordSockets(const std::vector<SocketState>* sockets) {
  const std::vector<EndedConnection> undecided = std::exchange(undecided_, {});
  std::map<Endpoint, Replica*> targets;  // Port 0 stands for all ports.
  for (auto& [id, replica] : replicas_) {
    replica.sample.uploading = 0;
    targets.emplace(replica.address, &replica);
    if (replica.owns_ip) targets.emplace(Endpoint{replica.address.ip, 0}, &replica);
    if (!replica.routed && std::exchange(replica.sample.waiting, 0) > 0) replica.changed = true;
  }
  if (sockets == nullptr) {
    for (const EndedConnection& connection : undecided) JudgeUnanswered(connection, true);
    return;
  }
  std::map<Ends, Open> open;
  std::set<Ends> closed;
  std::set<Endpoint> dismissed;  // peers that had not closed when this box did
  for (const SocketState& socket : *sockets) {
    if (socket.phase == SocketState::Phase::kClosed) {
      closed.emplace(socket.local, socket.peer);
      dismissed.insert(socket.peer);
      continue;
    }
    auto target = targets.find(socket.peer);
    if (target == targets.end()) target = targets.find({socket.peer.ip, 0});
    if (target == targets.end()) continue;
    Replica& replica = *target->second;
    open[{socket.local, socket.peer}] = JudgeOpen(replica, socket);
    replica.changed = replica.changed || (!replica.routed && replica.sample.waiting > 0);
  }
  open_ = std::move(open);
  for (const EndedConnection& connection : undecided) {
    const auto replica = replicas_.find(connection.replica);
    if (replica == replicas_.end()) continue;
    // The receiver of a one-way message may close before the proxy has passed on the client's FIN.
    const bool waited =
        dismissed.contains(connection.client) || PortOf(replica->second, connection.target).answers;
    JudgeUnanswered(connection, closed.contains({connection.source, connection.target}) || !waited);
  }
}

void ConnectionTracker::RecordHttpSample(ReplicaSample& sample) {
  const auto found = replicas_.find(sample.replica);
  if (found == replicas_.end()) return;
  found->second.routed = true;
  found->second.sample.waiting = sample.waiting;
  found->second.sample.crowded = sample.crowded;
  found->second.stalled = sample.waiting > 0 && sample.counts.requests == 0;
  sample.uploading = found->second.sample.uploading;
}

std::vector<ReplicaSample> ConnectionTracker::TakeSamples() {
  std::vector<ReplicaSample> samples;
  for (auto& [id, replica] : replicas_) {
    if (std::exchange(replica.changed, false) || replica.sample.counts.requests > 0)
      samples.push_back(replica.sample);
    replica.sample.counts = {};
    replica.sample.rejected = 0;
  }
  return samples;
}

}  // namespace hs
