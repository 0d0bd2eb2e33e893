// Ends this node: it leaves the cluster, is removed from it, or its box shuts down.
#include <algorithm>
#include <utility>

#include "core/model/shutdown_label.h"
#include "core/node/node_impl.h"
#include "core/node/object_holders.h"
#include "core/worker/needs.h"

namespace hs {

void Node::Impl::Apply(const LeaveRequested& input) {
  if (input.returns) return BeginShutdown(input.at_once);
  if (shutdown_.IsAsked() || !departure_.Ask(input.at_once)) return;
  dirty_.statuses = true;  // for the start note
  Emit({"member.leaving", meta_.name,
        input.at_once ? "asked to leave at once: it stops its replicas"
                      : "asked to leave: it moves its work to other nodes first"});
  if (!input.at_once) Write({{DrainKey(self_), DrainOrder{self_}}});
  // The API has made sure that other boxes have its objects, or that a person gave them up.
  if (input.at_once) Write(GiveUpObjects(intent_.documents(), self_));
}

// A node that already stops its work to leave for good goes on with that.
void Node::Impl::BeginShutdown(bool at_once) {
  if (departure_.FollowsNobody()) return;
  if (!shutdown_.Ask(now_.mono + (at_once ? Duration{} : tunables_.rollout_deadline),
                     now_.mono + (at_once || !is_load_balanced_ ? Duration{} : kLoadBalancerPatience)))
    return;
  dirty_.serving = true;   // for the door's health check
  dirty_.statuses = true;  // for the start note
  Emit({"member.shutdown", meta_.name, "its box shuts down: work moves to other boxes, and the rest stops"});
  Supervise(BoxShutsDown{StopOrderOf(wanted_.services(), supervisor_)});
  meta_.labels = WithShutdown(meta_.labels);
  AsMember(Membership::SetMeta{meta_});
}

void Node::Impl::SettleParting() {
  const bool removed = excluded_.removed().contains(self_);
  const auto here = supervisor_.statuses();
  const bool hands_over = departure_.WaitsForSuccessors(now_.mono) && HandsMembersOver();
  const bool keeps_copy = departure_.stage() == Departure::Stage::kDraining &&
                          (mirrors_.IsCopyNeeded(See(), KnowsPlaces()) ||
                           HasObjectsToMove(membership_.members(), intent_.documents(), self_));
  switch (departure_.Step({.now = now_.mono,
                           .removed = removed,
                           .drained = excluded_.drained().contains(self_),
                           .idle = here.empty() && !hands_over,
                           .ended = !hands_over && std::ranges::all_of(here,
                                                                       [](const ReplicaStatus& status) {
                                                                         return status.state ==
                                                                                ReplicaState::kDone;
                                                                       }),
                           .keeps_copy = keeps_copy})) {
    case Departure::Next::kNothing:
      return;
    case Departure::Next::kStay:
      return Emit({"member.staying", meta_.name, "the drain was cancelled: it does not leave"});
    case Departure::Next::kStopWork:
      return StopAll(removed ? "this node was removed from the cluster" : "this node leaves");
    case Departure::Next::kSayGoodbye:
      return SayGoodbye();
  }
}

// It ends without a goodbye: a member that has left counts neither for majorities nor as a holder of objects.
void Node::Impl::SettleShutdown() {
  Shutdown::Input input{.now = now_.mono, .has_processes = supervisor_.HasProcesses()};
  if (shutdown_.stage() == Shutdown::Stage::kMoving) {
    input.moving = ServicesToMove(See(), supervisor_, Slice());
    input.moving.merge(mirrors_.ServicesToMove(See(), KnowsPlaces()));
    input.shortages = steady_.state().shortages;
  }
  switch (shutdown_.Step(input)) {
    case Shutdown::Next::kNothing:
      return;
    case Shutdown::Next::kStopWork:
      for (const std::string& service : input.moving)
        Emit({"replica.not-moved", service, meta_.name + " shuts down before another box has taken over"});
      return Supervise(BoxShutsDown{StopOrderOf(wanted_.services(), supervisor_), true});
    case Shutdown::Next::kEnd:
      outputs_.emplace_back(Gone{});
      return;
  }
}

void Node::Impl::StopAll(const std::string& cause) {
  SliceReceived order;
  order.slice.node = self_;
  for (const ReplicaStatus& status : supervisor_.statuses())
    order.slice.assignments.push_back({status.id, status.service, status.spec, status.id, cause});
  Supervise(order);
  // What the order makes due now is not left for a deadline that has passed.
  if (supervisor_.NextDeadline() <= now_.mono) Supervise(Tick{});
}

void Node::Impl::SayGoodbye() {
  if (excluded_.removed().contains(self_)) {
    // Nobody listens to it any more.
    const std::string cause =
        "this node was removed from cluster " + cluster_.Short() + ", which no longer trusts its key";
    Note({"member.removed", meta_.name, cause});
    outputs_.emplace_back(Gone{cause});
    return;
  }
  // A box that comes back takes work again.
  if (excluded_.drained().contains(self_)) Write({{DrainKey(self_), std::monostate{}}});
  AsMember(Membership::Leave{});
}

}  // namespace hs
