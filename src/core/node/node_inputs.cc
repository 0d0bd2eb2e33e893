// What comes in, handed to the mechanisms it concerns.
#include <algorithm>
#include <utility>

#include "core/model/shutdown_label.h"
#include "core/node/node_impl.h"
#include "core/node/object_holders.h"

namespace hs {
namespace {

// Of the writes that a leaving node makes for itself. Nobody waits for their answers.
constexpr RequestId kDrainRequest{~std::uint64_t{0}};
constexpr RequestId kGiveUpRequest{~std::uint64_t{0} - 2};

}  // namespace

void Node::Impl::Apply(const Tick&) {
  const Time now = now_.mono;
  if (now >= started_ + tunables_.start_patience) TakeEarlyWrites();
  if (membership_.NextDeadline() <= now) AsMember(Tick{});
  if (intent_.NextDeadline() <= now) Intend(Tick{});
  if (board_.NextDeadline() <= now) Observe(Tick{});
  if (supervisor_.NextDeadline() <= now) Supervise(Tick{});
  if (routing_.NextDeadline() <= now) Reach(RoutingTick{});
  if (lan_.NextDeadline() <= now) Search(Tick{});
  if (leadership_.NextDeadline() <= now) lead_at_ = now;
}

// ------------------------------------------------------------------------------------------------ messages

void Node::Impl::Apply(const DatagramReceived& input) {
  if (removed_.contains(input.from)) return;
  if (input.from == self_) return AsMember(input);  // a copy of this node, or its former life
  if (routing_.AnyDialsOut()) way_out_.Note(now_.mono, membership_.members(), input.from, input.address);
  if (const auto* relayed = std::get_if<Relayed>(&input.message.body)) return HearRelayed(input, *relayed);
  if (routing_.InTrouble(input.from)) Reach(HeardDirectly{input.from});
  if (const auto* ping = std::get_if<PathPing>(&input.message.body))
    return SendOver(input.from, {}, GossipMessage{.body = PathPong{ping->sequence}});
  if (const auto* pong = std::get_if<PathPong>(&input.message.body))
    return Reach(PathAnswered{input.from, pong->sequence, true});
  Hear(input, true);
}

// The sender of a datagram is proven; that the source said it rests on the relay's word, as all news does that members
// pass on (docs/decisions/relays-and-encryption.md).
void Node::Impl::HearRelayed(const DatagramReceived& datagram, const Relayed& relayed) {
  if (removed_.contains(relayed.source)) return;
  CarryDecision decision = carrier_.Step(now_.mono, membership_.members(), datagram.from, relayed);
  if (auto* on = std::get_if<CarryOn>(&decision)) {
    if (const Endpoint address = AddressOf(on->next))
      outputs_.emplace_back(SendDatagram{on->next, address, GossipMessage{.body = std::move(on->message)}});
    return;
  }
  const auto* here = std::get_if<DeliverHere>(&decision);
  if (here == nullptr) return;
  if (const auto* ping = std::get_if<PathPing>(&relayed.inner->body))
    return SendOver(here->source, here->way_back, GossipMessage{.body = PathPong{ping->sequence}});
  if (const auto* pong = std::get_if<PathPong>(&relayed.inner->body))
    return Reach(PathAnswered{here->source, pong->sequence});
  const Endpoint address = AddressOf(here->source);
  if (!address) return;  // a stranger: it has to come in through the relay's own words first
  Hear({here->source, address, *relayed.inner}, false);
}

void Node::Impl::Hear(const DatagramReceived& datagram, bool straight) {
  hears_straight_ = straight;
  if (const auto* ack = std::get_if<DocumentAck>(&datagram.message.body))
    Intend(DocumentAcked{datagram.from, ack->stamp});
  AsMember(datagram);
}

void Node::Impl::SendOver(NodeId to, const std::vector<NodeId>& relays, GossipMessage message) {
  message.wall_ms = now_.wall_ms;
  SendDatagram datagram = way_out_.Over(membership_.members(), to, relays, std::move(message));
  if (datagram.address) outputs_.emplace_back(std::move(datagram));
}

void Node::Impl::Apply(const LinkUp& input) {
  if (removed_.contains(input.peer)) return;
  AsMember(input);
  Intend(input);
  Observe(input);
}

void Node::Impl::Apply(const LinkDown& input) {
  if (input.end == LinkEnd::kTimeout && routing_.ForLinks(input.peer).empty())
    Reach(DirectSilence{input.peer});
  AsMember(input);
  Intend(input);
  Observe(input);
}

void Node::Impl::Apply(const LinkReceived& input) {
  if (removed_.contains(input.from)) return;
  struct Visitor {
    Impl& node;
    NodeId from;
    void operator()(const PushPull& message) {
      node.AsMember(from, message);
      if (std::exchange(node.table_known_, true)) return;
      node.dirty_.members = node.dirty_.names = true;
      node.lead_at_ = node.now_.mono;
    }
    void operator()(const DocumentPush& message) { node.Intend(DocumentsReceived{from, message}); }
    void operator()(const DocumentOffer& message) { node.Intend(DocumentOfferReceived{from, message}); }
    void operator()(const RecordPush& message) { node.Observe(from, message); }
    void operator()(const RecordOffer& message) { node.Observe(from, message); }
    void operator()(const LoadReport& message) { node.Gather(from, message); }
  };
  std::visit(Visitor{*this, input.from}, input.message);
}

void Node::Impl::Apply(const ConnectOutcome& input) {
  AsMember(input);
  Weigh(input);
}

void Node::Impl::Apply(const LanHeard& input) {
  const Member* member = membership_.members().Find(input.from);
  const bool in_sight =
      member != nullptr && IsPresent(member->state) && member->meta->address == input.address;
  if (!in_sight) Search(input);
}

// ------------------------------------------------------------------------------------------------ people's wishes

// Before the others are found, a write could neither be stamped by their clocks nor kept in more than one place.
void Node::Impl::Apply(const ClientWrite& input) {
  if (!table_known_ && now_.mono < started_ + tunables_.start_patience) {
    early_writes_.push_back(input);
  } else {
    Take(input);
  }
}

void Node::Impl::Take(const ClientWrite& write) {
  for (const auto& [key, body] : write.documents) {
    if (!write.author.empty()) changed_by_[key] = write.author;
  }
  const auto fits = CheckFormats(write.documents, intent_.documents(), membership_.members());
  if (fits) return Intend(write);
  outputs_.emplace_back(Reply{write.request, std::unexpected(fits.error())});
}

void Node::Impl::TakeEarlyWrites() {
  for (const ClientWrite& write : std::exchange(early_writes_, {})) Take(write);
}

void Node::Impl::Apply(const LeaveRequested& input) {
  if (input.returns) return BeginShutdown(input.at_once);
  if (shutdown_.IsAsked() || !departure_.Ask(input.at_once)) return;
  dirty_.statuses = true;  // for the start note
  Emit({"member.leaving", meta_.name,
        input.at_once ? "asked to leave at once: it stops what it runs"
                      : "asked to leave: it moves its work to other nodes first"});
  if (!input.at_once) Intend(ClientWrite{kDrainRequest, {{DrainKey(self_), DrainOrder{self_}}}});
  // The API has made sure that other boxes have its objects, or that a person gave them up.
  if (Writes writes = input.at_once ? GiveUpObjects(intent_.documents(), self_) : Writes{}; !writes.empty())
    Intend(ClientWrite{kGiveUpRequest, std::move(writes)});
}

// A node that already stops its work to leave for good goes on with that.
void Node::Impl::BeginShutdown(bool at_once) {
  if (departure_.FollowsNobody()) return;
  if (!shutdown_.Ask(now_.mono + (at_once ? Duration{} : tunables_.rollout_deadline))) return;
  dirty_.statuses = true;  // for the start note
  Emit({"member.shutdown", meta_.name, "its box shuts down: work moves to other boxes, and the rest stops"});
  Supervise(BoxShutsDown{StopOrderOf(wanted_.services(), supervisor_)});
  meta_.labels = WithShutdown(meta_.labels);
  AsMember(Membership::SetMeta{meta_});
}

// ------------------------------------------------------------------------------------------------ this box

void Node::Impl::Apply(const Persisted& input) { Intend(input); }
void Node::Impl::Apply(const PersistFailed& input) {
  Apply(DiskChecked{.fault = input.fault, .reason = "documents could not be written: " + input.reason});
  Intend(input);
}

void Node::Impl::Apply(const DiskChecked& input) {
  const bool was_tight = disk_.tight();
  const bool changed = disk_.Step(now_.mono, input);
  if (disk_.tight() && !was_tight) dirty_.bundles = true;
  if (!changed) return;
  lead_at_ = now_.mono;
  dirty_.statuses = true;
  const bool well = disk_.fault() == DiskFault::kNone;
  Emit({well ? "disk.ok" : "disk.failed", meta_.name, well ? disk_.cause() : disk_.Trouble()});
}

void Node::Impl::Apply(const ReplicaStarted& input) { Supervise(input); }
void Node::Impl::Apply(const ReplicaStartFailed& input) { Supervise(input); }
void Node::Impl::Apply(const ReplicaExited& input) { Supervise(input); }
void Node::Impl::Apply(const ProbeResult& input) { Supervise(input); }
void Node::Impl::Apply(const ReplicaIdle& input) { Supervise(input); }

void Node::Impl::Apply(const ReplicaBusy& input) { Supervise(input); }

void Node::Impl::Apply(const BundleReady& input) {
  if (shelf_.Add(input.digest)) dirty_.statuses = true;
  Supervise(input);
}

void Node::Impl::Apply(const BundleFailed& input) {
  if (shelf_.Lose(input.digest)) {
    Emit({"bundle.lost", input.digest.Short(), input.reason + "; it is fetched again"});
    dirty_.statuses = true;
  } else {
    Emit({"bundle.failed", input.digest.Short(), "the bundle could not be fetched: " + input.reason});
  }
  Supervise(input);
}

void Node::Impl::Apply(const SiteTroubles& input) {
  for (const Condition& trouble : input.troubles) {
    if (std::ranges::count(site_troubles_, trouble) == 0)
      Emit({"door.certificate", meta_.name, trouble.message});
  }
  site_troubles_ = input.troubles;
  dirty_.statuses = true;
}

void Node::Impl::Apply(const MirrorsSeen& input) {
  mirrors_ = input.mirrors;
  own_report_.SetMirrors(input.mirrors);
  dirty_.statuses = true;
}

void Node::Impl::Apply(const EnginesSeen& input) {
  own_report_.SetEngines(input.engines);
  dirty_.statuses = true;
}

void Node::Impl::Apply(const DoorStatus& input) {
  if (!own_report_.SetDoorError(input.error, input.services)) return;
  dirty_.statuses = true;
  const bool ok = input.error.empty();
  Emit({ok ? "door.ok" : "door.failed", meta_.name, ok ? "the door serves its table" : input.error});
}

void Node::Impl::Apply(const BoxSeen& input) {
  Labels labels = input.labels;
  if (shutdown_.IsAsked()) labels = WithShutdown(std::move(labels));
  if (claim_) labels = WithStartRank(std::move(labels), claim_->rank());
  const bool relabelled = labels != meta_.labels;
  const bool news = !std::exchange(devices_known_, true) || relabelled;
  dirty_.statuses = dirty_.statuses || news;  // what waits for a device
  if (relabelled) {
    meta_.labels = std::move(labels);
    AsMember(Membership::SetMeta{meta_});
  }
  if (input.troubles == box_troubles_) return;
  const auto before = std::exchange(box_troubles_, input.troubles);
  dirty_.statuses = true;
  for (const Condition& trouble : box_troubles_) {
    if (std::ranges::find(before, trouble) == before.end())
      Emit({"node.trouble", meta_.name, trouble.message});
  }
}

void Node::Impl::Apply(const Unreadable& input) {
  const std::string words = (input.from == self_ ? "its own disk" : NameOf(input.from)) +
                            " holds what it cannot read: " + input.words;
  if (!own_report_.AddTrouble(now_.mono, words)) return;
  dirty_.statuses = true;
  Emit({"node.trouble", meta_.name, words});
}

}  // namespace hs
