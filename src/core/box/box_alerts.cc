#include "core/box/box_alerts.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/intent/keys.h"
#include "core/worker/sight.h"

namespace hs {
namespace {

constexpr Duration kAlertsEvery = 5s;
constexpr Duration kAlertsIdle = 20s;       // while there is no address
constexpr Duration kAlertListVisible = 5s;  // after its write
constexpr Duration kHeartbeatStartWait = 30s;
constexpr const char* kHeartbeatCallId = "heartbeat";

std::vector<NotifyAddress> AlertAddressesOn(const Node& node) {
  std::vector<NotifyAddress> addresses;
  for (const auto& [key, document] : DocumentsUnder(node.AllDocuments(), TypedNote<AlertTarget>::Keys())) {
    if (auto address = NotifyAddressIn(document)) addresses.push_back(*std::move(address));
  }
  return addresses;
}

bool GetsHeartbeats(const NotifyAddress& address) { return address.kind == NotifyKind::kHeartbeat; }

std::vector<AlertDestination> AlertDestinationsOn(const Node& node) {
  std::vector<AlertDestination> destinations;
  for (const NotifyAddress& address : AlertAddressesOn(node)) {
    const AlertFilter filter = AlertFilterNote(address.name).In(node.AllDocuments()).value_or(AlertFilter{});
    if (!GetsHeartbeats(address)) destinations.push_back({address, filter.severity_min});
  }
  return destinations;
}

void StoreAlertList(const Turn& turn, const SecretDoc& list) {
  turn.Do(StoreDocuments{++turn.writes, {{SecretKey(list.name), list}}, "the record of sent alerts"});
}

}  // namespace

void BoxAlerts::OnPulse(const Turn& turn) {
  if (source_ == nullptr) return;
  SendHeartbeats(turn);
  const Time now = turn.now.mono;
  const Sight sight = turn.node.See();
  if (sight.Leads() && sight.map.Several() && !sight.region_leader) return;
  if (!(sight.map.Several() ? sight.IsRegionLeader() : sight.Leads())) {
    // A call that is under way may still succeed, and the next leader has to know that.
    outbox_.Resign();
    leads_ = knows_sent_ = false;
    events_.reset();
    return;
  }
  if (now < due_) return;
  const std::vector<AlertDestination> destinations = AlertDestinationsOn(turn.node);
  due_ = now + (destinations.empty() ? kAlertsIdle : kAlertsEvery);
  if (destinations.empty()) {
    const NodeView view = turn.View();
    EmitEvents(turn, view.wall_ms, source_->find(view, {}));
    return outbox_.Resign();
  }
  // The former leader may be in the middle of a call. The next round knows how that ended.
  if (!std::exchange(leads_, true)) return;
  const NodeView view = turn.View();
  if (!std::exchange(knows_sent_, true)) outbox_.RestoreSent(source_->read_sent(view));
  const std::vector<ToldAlert> sent = outbox_.ToStore(turn.node.Members());
  const std::vector<Alert> alerts = source_->find(view, outbox_.Unresolved());
  EmitEvents(turn, view.wall_ms, alerts);
  for (AlertCall& call : outbox_.Step(now, view.wall_ms, destinations, alerts))
    turn.Do(SendAlert{std::move(call.id), std::move(call.address), std::move(call.message)});
  if (outbox_.ToStore(turn.node.Members()) != sent)
    StoreAlertList(turn, source_->pack_sent(outbox_.ToStore(turn.node.Members())));
}

void BoxAlerts::SendHeartbeats(const Turn& turn) {
  std::vector<NotifyAddress> addresses = AlertAddressesOn(turn.node);
  std::erase_if(addresses, std::not_fn(GetsHeartbeats));
  if (!addresses.empty()) {
    const Sight sight = turn.node.See();
    const NodeId leader = sight.map.Several() ? sight.region_leader : sight.region.controller;
    // A box that has been away may hold an address that was removed meanwhile.
    const bool is_current = sight.intent_known || sight.now - sight.started > kHeartbeatStartWait;
    if (!is_current || HeartbeatCaller(sight.members, leader) != turn.self) addresses.clear();
  }
  for (const NotifyAddress& address : heartbeats_.Step(turn.now.mono, addresses))
    turn.Do(SendAlert{kHeartbeatCallId, address, {}});
}

void BoxAlerts::EmitEvents(const Turn& turn, WallMs wall_ms, const std::vector<Alert>& alerts) {
  if (!events_) events_.emplace(started_);
  for (Decision& event : events_->Step(turn.now.mono, wall_ms, alerts)) turn.Tell(std::move(event));
}

void BoxAlerts::Sent(const Turn& turn, const AlertSent& result) {
  if (source_ == nullptr) return;
  RecordAddressResult(turn, result);
  if (result.id == kHeartbeatCallId)
    return heartbeats_.RecordResult(turn.now.mono, result.address, result.error.empty());
  if (!knows_sent_) outbox_.RestoreSent(source_->read_sent(turn.View()));  // another node may have sent more
  const std::vector<ToldAlert> sent = outbox_.ToStore(turn.node.Members());
  outbox_.RecordResult(turn.now.mono, result.id, result.address, result.error.empty());
  if (outbox_.ToStore(turn.node.Members()) != sent)
    StoreAlertList(turn, source_->pack_sent(outbox_.ToStore(turn.node.Members())));
}

void BoxAlerts::RecordAddressResult(const Turn& turn, const AlertSent& result) {
  const NodeView view = turn.View();
  std::erase_if(recent_, [&](const RecentResult& each) { return view.now - each.at > kAlertListVisible; });
  std::vector<FailingAddress> before = source_->read_failing(view);
  for (const RecentResult& each : recent_)
    before = NoteCall(std::move(before), each.address, each.error, view.wall_ms);
  std::vector<FailingAddress> failing = NoteCall(before, result.address, result.error, view.wall_ms);
  // A test is repeated by hand, perhaps after its address was replaced, so `recent_` may be outdated for it.
  if (failing == before && (recent_.empty() || !result.id.empty())) return;
  std::erase_if(recent_, [&](const RecentResult& each) { return each.address == result.address; });
  recent_.push_back({result.address, result.error, view.now});
  const std::vector<NotifyAddress> addresses = AlertAddressesOn(turn.node);
  std::erase_if(failing, [&](const FailingAddress& each) {
    return std::ranges::count(addresses, each.name, &NotifyAddress::name) == 0;
  });
  StoreAlertList(turn, source_->pack_failing(failing));
}

}  // namespace hs
