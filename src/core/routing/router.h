// This node's routes to other members: it finds them, sends datagrams over them and relays datagrams of others.
//
// Invariant: the caller and the other nodes get each change of detours, lines, watched paths and reachability once.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/token_bucket.h"
#include "core/contract.h"
#include "core/model/member.h"
#include "core/routing/carry.h"
#include "core/routing/dialing.h"
#include "core/routing/routing.h"
#include "core/routing/way_out.h"

namespace hs {

class Router {
 public:
  // `members` includes this node and outlives the router.
  Router(const Tunables& tunables, NodeId self, const MemberTable& members, Prng prng)
      : self_(self),
        members_(members),
        routing_(tunables, self, prng),
        carrier_(self),
        dialing_(self),
        way_out_(self) {}

  std::vector<RoutingOutput> Step(Time now, const RoutingInput& input) {
    return routing_.Step(now, members_, input);
  }
  Time NextDeadline(bool dials_out) const;
  const Routing& routing() const { return routing_; }

  void Note(const std::optional<Member>& before, const Member& after);
  void Forget(NodeId id) { way_out_.Forget(id); }
  // True when this node's lateness has changed, and is due as an input.
  bool NoteLateness(Duration late) { return std::exchange(late_, late) != late; }
  void NoteSource(Time now, const DatagramReceived& datagram);

  // Sends the datagrams among `outputs` round cuts, and to where their receivers are now.
  void Direct(Time now, Outputs& outputs) const;
  // Over exactly these relays. No address: it cannot be sent.
  SendDatagram Over(NodeId to, const std::vector<NodeId>& relays, GossipMessage message) const {
    return way_out_.Over(members_, to, relays, std::move(message));
  }
  CarryDecision Relay(Time now, NodeId from, const Relayed& message) {
    return carrier_.Step(now, members_, from, message);
  }
  std::uint64_t relayed() const { return carrier_.counts().carried; }

  // Of a node that dials out, before Detours(). Whether relays are to be chosen anew now.
  bool IsDialingDue(Time now);
  // Null: they stay the same.
  const std::vector<NodeId>* ChooseRelays(Time now) {
    return dialing_.Step(now, members_, routing_) ? &dialing_.relays() : nullptr;
  }
  std::optional<UseLines> Lines(const std::vector<NodeId>& relays);

  std::optional<UseDetours> Detours();

  // The paths whose failures must be found before people's requests hang on them: to the boxes that this box's door
  // sends requests to, and to the relays of a node that dials out, which keeps the way back to it open besides.
  std::optional<WatchPaths> Watch(std::vector<NodeId> of_door, const std::vector<NodeId>& relays);
  std::optional<WatchPaths> Watch(const std::vector<NodeId>& relays) { return Watch(of_door_, relays); }

  // Whether everybody is told that a way to a member changed. A cut between two boxes is news for everybody; one between
  // many would be as many pieces of news.
  bool IsForAll(Time now, bool dials_out);

  // Reports the nodes that this node cannot reach. It is rate-limited, since every node gets each report.
  std::optional<ReachReport> Reach(Time now);

 private:
  const NodeId self_;
  const MemberTable& members_;
  Routing routing_;
  Carrier carrier_;
  Dialing dialing_;
  WayOut way_out_;
  Duration late_{};
  std::uint64_t version_ = 0;  // of the routes that `detours_` are from
  std::vector<Detour> detours_;
  bool addresses_changed_ = false;
  bool dialing_due_ = true;
  std::vector<std::pair<NodeId, Endpoint>> lines_;
  std::vector<NodeId> of_door_;  // sorted
  std::vector<NodeId> watched_;  // sorted
  std::uint64_t reach_version_ = 0;
  ReachReport reach_;
  Time reach_next_{};
  // Where packets get lost everywhere, or boxes are short of CPU, everybody's list changes all the time.
  TokenBucket reach_news_{5, 0.2};
  TokenBucket route_news_{4, 0.2};  // a path may come and go with every packet that is lost
};

}  // namespace hs
