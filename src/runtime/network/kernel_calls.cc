#include "runtime/network/kernel_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "runtime/network/keepalive.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr Duration kCallCheckPauseMax = 5s;
constexpr Duration kCallKeepalivePause = 30s;
constexpr Duration kCallListingShared = 200ms;  // Replicas that drain together need only one listing.

Time ReadCallClock() { return Time{std::chrono::steady_clock::now().time_since_epoch()}; }

// Several agents can share one conntrack table.
Result<std::vector<CallFlow>> ListOwnCallFlows(const Rules& rules, bool with_closed) {
  Result<std::vector<CallFlow>> flows =
      ListCallFlows(kCallMark, kCallMarkMask | (with_closed ? 0 : kCallClosed));
  if (!flows) return flows;
  std::erase_if(*flows, [&](const CallFlow& flow) {
    return flow.seen_as.ip != rules.plan.Gateway() &&
           !rules.plan.Services().Overlaps({NumberOf(flow.asked.ip), 32});
  });
  return flows;
}

// Calls `act` inside each container of this box that has sockets of these flows.
void ActOnCallSockets(const std::vector<CallFlow>& flows, const CallContainers& containers,
                      void (*act)(const std::set<SocketEnds>&)) {
  std::map<std::uint32_t, std::set<SocketEnds>> sockets;
  for (const CallFlow& flow : flows) {
    if ((flow.mark & kCallClosed) != 0) continue;
    sockets[NumberOf(flow.caller.ip)].emplace(flow.caller, flow.asked);
    sockets[NumberOf(flow.server.ip)].emplace(flow.server, flow.seen_as);
  }
  for (const auto& entry : sockets) {
    const auto container = containers.find(entry.first);
    if (container == containers.end()) continue;
    (void)InNamespaceOf(container->second.netns, [&]() -> Result<void> {
      act(entry.second);
      return {};
    });
  }
}

// The sockets are aborted first, because their resets need the translation to reach the other end.
void ResetCallFlows(const std::vector<CallFlow>& flows, const CallContainers& containers) {
  ActOnCallSockets(flows, containers, AbortConnections);
  ForgetCallFlows(flows);
}

bool HasCallForKernel(const CallScene& scene) {
  if (scene.containers.size() + scene.addresses.far.size() < 2) return false;
  return std::ranges::any_of(scene.table.services, [&](const DoorService& service) {
    return FindCallTarget(service, scene.addresses).proxy == ProxyReason::kNone;
  });
}

}  // namespace

void KernelCalls::SetProxyLags(bool lags) { proxy_lags_until_ = lags ? ReadCallClock() + 1s : Time{}; }

void KernelCalls::Inherit(const CarrierOrders& orders) {
  for (const auto& [address, target] : orders.to) ends_.Inherit(address, {target.box, target.service});
  for (CarrierBox box : orders.boxes) {
    box.watched = box.called = false;
    unknown_boxes_[box.id] = box;
  }
}

Result<void> KernelCalls::Load(const CallScene& scene) {
  if (!CanAbortConnections())
    return Fail(Reaction::kRetryLater, "the kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY)");
  if (const auto flows = ListOwnCallFlows(scene.rules, false); !flows) return std::unexpected(flows.error());
  if (auto added = SetCallRoutingRules(scene.addresses.self, scene.rules, true); !added) return added;
  return table_.Load(CallTableOf(scene.rules), RenderCallTable(scene.rules));
}

void KernelCalls::Prepare(const CallScene& scene) {
  LoadIfNeeded(scene);
  TrackEnds(scene);
}

void KernelCalls::LoadIfNeeded(const CallScene& scene) {
  if (std::exchange(blocked_, scene.blocked) != scene.blocked) chosen_ = false;
  if (!used_) used_ = HasTable(CallTableOf(scene.rules));
  if (loaded_ || ReadCallClock() < retry_at_ || !(*used_ || (enabled_ && HasCallForKernel(scene)))) return;
  const Result<void> done = Load(scene);
  loaded_ = done.has_value();
  chosen_ = false;
  if (!done) {
    problem_ = done.error().message.substr(0, done.error().message.find('\n'));
    retry_at_ = ReadCallClock() + std::chrono::seconds(1 << std::min(failures_++, 10));
    if (*used_) RemoveRules(CallTableOf(scene.rules));  // Its targets would become stale.
    return;
  }
  used_ = may_have_calls_ = true;
  failures_ = 0;
  applied_ = {};
  meter_.ResetCounters();
}

void KernelCalls::AddOrders(const DoorTable& table, const AddressMap& addresses,
                            CarrierOrders& orders) const {
  for (const auto& [address, id] : ends_.Lingering()) {
    const auto unknown = unknown_boxes_.find(id);
    if (unknown != unknown_boxes_.end() && std::ranges::count(orders.boxes, id, &CarrierBox::id) == 0)
      orders.boxes.push_back(unknown->second);
  }
  if (!enabled_ || !loaded_ || blocked_) return;
  std::set<NodeId> called;
  for (const DoorService& service : table.services) {
    const CallTarget target = FindCallTarget(service, addresses);
    if (target.proxy != ProxyReason::kNone) continue;
    const auto far = orders.to.find(target.address);
    if (far != orders.to.end() && far->second.routed) called.insert(target.box);
    orders.accepts_calls = orders.accepts_calls || target.box == addresses.self;
  }
  for (CarrierBox& box : orders.boxes)
    if (called.contains(box.id)) box.watched = box.called = true;
}

bool KernelCalls::RouteTo(const CallScene& scene, std::uint32_t address) {
  if (ports_.contains(address)) return true;
  const auto container = containers_.find(address);
  if (container == containers_.end()) return false;
  const Result<CallPort> port = FindCallPort(container->second.wire, container->second.netns);
  if (!port || !RouteCallsTo(scene.addresses.self, address, *port)) return false;
  ports_[address] = *port;
  return true;
}

void KernelCalls::ChoosePaths(const CallScene& scene) {
  CallRules wanted;
  std::string text;
  for (const auto& [from, to] : scene.rules.reach) {
    const auto caller = containers_.find(NumberOf(from));
    const auto service = scene.services.find(NumberOf(to));
    if (caller == containers_.end() || service == scene.services.end()) continue;
    const CallTarget target = FindCallTarget(*service->second, scene.addresses);
    const ProxyReason reason = ChooseCallPath(target, caller->first, scene.addresses, scene.paths.confirmed);
    std::string path = "proxy: ";
    if (!enabled_) {
      path += fmt::format("this box has the label {}={}", kServiceProxyLabel, kServiceProxyAlways);
    } else if (reason != ProxyReason::kNone && (loaded_ || reason != ProxyReason::kUnconfirmed)) {
      path += ToString(reason);
    } else if (blocked_) {
      path += "the box does not forward packets of containers";
    } else if (!loaded_) {
      path += problem_;
    } else if (!scene.rules.serving.contains(to)) {
      path += "the service does not accept connections yet";
    } else if (target.box == scene.addresses.self &&
               !(RouteTo(scene, caller->first) && RouteTo(scene, target.address))) {
      path += "the route to the container cannot be added";
    } else {
      path = "kernel";
      meter_.SetServer(service->first,
                       *std::ranges::find(service->second->servers, ServerState::kReady, &DoorServer::state));
      wanted.pairs.emplace(from, to);
      wanted.targets.emplace(to, AddressOf(target.address));
    }
    if (!caller->second.service.empty())
      text.append(caller->second.service)
          .append(" ")
          .append(service->second->name)
          .append(" ")
          .append(path) += '\n';
  }
  if (loaded_ && wanted != applied_) {
    loaded_ = ChangeCallElements(table_, applied_, wanted);
    applied_ = std::move(wanted);
    if (!loaded_) return LoadIfNeeded(scene);  // An empty table is safe, and the next Repair fills it.
  }
  chosen_ = true;
  if (text != listed_ && ReplaceFile(scene.dir / "call-paths", text, 0640)) listed_ = std::move(text);
}

void KernelCalls::TrackEnds(const CallScene& scene) {
  CallEndTracker::Facts facts{scene.table, scene.addresses, {}, {}, scene.paths.silent};
  for (const auto& [address, container] : scene.containers) facts.local[address] = container.id;
  for (const CarrierBox& box : scene.boxes) {
    if (box.lost) facts.lost.insert(box.id);
    if (box.agent_down) facts.without_agent.insert(box.id);
    unknown_boxes_.erase(box.id);
  }
  for (const auto& [id, box] : unknown_boxes_) facts.without_agent.insert(id);
  Result<std::vector<CallFlow>> flows;
  bool listed = !used_.value_or(false);
  facts.has_calls = [&](std::uint32_t address) {
    if (!std::exchange(listed, true)) flows = ListOwnCallFlows(scene.rules, false);
    return !flows || std::ranges::any_of(*flows, [&](const CallFlow& flow) {
      return NumberOf(flow.caller.ip) == address || NumberOf(flow.server.ip) == address;
    });
  };
  CallEndTracker::Ended fresh = ends_.Update(ReadCallClock(), facts);
  if (!used_.value_or(false)) return;
  ended_.callers.merge(fresh.callers);
  ended_.servers.merge(fresh.servers);
}

void KernelCalls::EndLostCalls(const CallScene& scene) {
  std::set<std::uint32_t> due = ended_.servers;
  std::erase_if(due, [&](std::uint32_t address) {
    return ends_.IsAlive(address) &&
           ProxyTriesUnreachable(scene.table, address, ReadCallClock() < proxy_lags_until_);
  });
  if (due.empty() && ended_.callers.empty()) return;
  Result<std::vector<CallFlow>> flows = ListOwnCallFlows(scene.rules, true);
  if (!flows) return;
  std::erase_if(*flows, [&](const CallFlow& flow) {
    return !ended_.callers.contains(NumberOf(flow.caller.ip)) && !due.contains(NumberOf(flow.server.ip));
  });
  ResetCallFlows(*flows, containers_);
  ended_.callers.clear();
  for (const std::uint32_t address : due) ended_.servers.erase(address);
}

void KernelCalls::Follow(const CallScene& scene) {
  if (scene.containers != containers_) {
    // The counts so far belong to the containers that had the addresses until now.
    if (loaded_ && meter_.ReadCounters(scene, containers_)) may_have_calls_ = true;
    for (const auto& [address, before] : containers_) {
      const auto now = scene.containers.find(address);
      if (now == scene.containers.end() || now->second != before) ports_.erase(address);
    }
    containers_ = scene.containers;
  }
  ChoosePaths(scene);
  EndLostCalls(scene);
}

// Each listing walks a whole hash table of the kernel, so the pauses are 100 times as long, up to a limit.
void KernelCalls::CheckOpenCalls(const CallScene& scene) {
  const Time began = ReadCallClock();
  if (!may_have_calls_ || began < check_at_) return;
  const Result<std::vector<CallFlow>> flows = ListOwnCallFlows(scene.rules, false);
  if (!flows) return;
  std::vector<CallFlow> open, orphaned;
  for (const CallFlow& flow : *flows) {
    const bool alive = ends_.IsAlive(NumberOf(flow.caller.ip)) && ends_.IsAlive(NumberOf(flow.server.ip));
    (alive ? open : orphaned).push_back(flow);
  }
  ResetCallFlows(orphaned, containers_);
  meter_.RecordOpenCalls(scene, open);
  may_have_calls_ = !open.empty();
  check_at_ = began + std::min<Duration>(100 * (ReadCallClock() - began), kCallCheckPauseMax);
  if (began < keepalive_at_) return;
  keepalive_at_ = began + kCallKeepalivePause;
  std::erase_if(open, [](const CallFlow& flow) { return !flow.established; });
  ActOnCallSockets(open, containers_, SendKeepalives);
}

bool KernelCalls::Repair(const CallScene& scene) {
  const bool was_usable = loaded_ && !blocked_;
  const auto lingered = ends_.Lingering();
  const NodeId self = scene.addresses.self;
  loaded_ = loaded_ && table_.IsIntact() && SetCallRoutingRules(self, scene.rules, true);
  Prepare(scene);
  const auto lost_routes =
      std::erase_if(ports_, [&](const auto& port) { return !RouteCallsTo(self, port.first, port.second); });
  if (!chosen_ || lost_routes > 0) ChoosePaths(scene);
  EndLostCalls(scene);
  if (loaded_ && meter_.ReadCounters(scene, containers_)) may_have_calls_ = true;
  if (used_.value_or(false)) CheckOpenCalls(scene);
  return was_usable != (loaded_ && !blocked_) || lingered != ends_.Lingering();
}

bool KernelCalls::HasOpenCalls(const Rules& rules, ReplicaId replica) {
  const auto container =
      std::ranges::find(containers_, replica, [](const auto& entry) { return entry.second.id; });
  if (!loaded_ || container == containers_.end()) return false;
  if (ReadCallClock() >= busy_known_until_) {
    const Result<std::vector<CallFlow>> flows = ListOwnCallFlows(rules, false);
    if (!flows) return true;
    busy_.clear();
    for (const CallFlow& flow : *flows) busy_.insert(NumberOf(flow.server.ip));
    busy_known_until_ = ReadCallClock() + kCallListingShared;
  }
  return busy_.contains(container->first);
}

void KernelCalls::Remove(NodeId node, const Rules& rules) {
  if (HasTable(CallTableOf(rules))) RemoveRules(CallTableOf(rules));
  (void)SetCallRoutingRules(node, rules, false);
  used_ = loaded_ = false;
}

}  // namespace hs
