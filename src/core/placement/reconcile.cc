#include "core/placement/reconcile.h"

#include <algorithm>

#include "core/placement/mirror_boxes.h"
#include "core/placement/service_plan.h"

namespace hs {
namespace {

// What the replica holds of its box: by its own version's spec, which may not be the wanted one.
Resources ReserveOf(const ReconcileInput& input, const DesiredService* wanted, SpecHash hash) {
  if (wanted != nullptr && wanted->hash == hash) return wanted->spec.reserve;
  const auto spec = input.specs.find(hash);
  return spec == input.specs.end() ? Resources{} : spec->second.reserve;
}

// Those whose successors have been told to start.
std::set<ReplicaId> Replaced(const std::vector<Piece>& pieces) {
  std::set<ReplicaId> replaced;
  for (const Piece& piece : pieces) {
    if (!piece.leaving && piece.prior != nullptr && piece.prior->replaces)
      replaced.insert(piece.prior->replaces);
  }
  return replaced;
}

// Just after our own start the reports may not have come yet, or others, whose agents start as well, not be
// there: starting then would double what runs.
std::string WhyHoldStarts(const ReconcileInput& input, const Inventory& inventory) {
  if (input.now >= input.started_at + input.tunables.start_patience) return {};
  const auto& missing = inventory.unreported.empty() ? input.unmet : inventory.unreported;
  if (missing.empty()) return {};
  const std::string more =
      missing.size() > 1 ? " and " + std::to_string(missing.size() - 1) + " more have" : " has";
  return "the controller has just started, and " + missing.front() + more +
         (inventory.unreported.empty() ? " not been contacted yet" : " not reported yet");
}

// A former writer of a mirror writes nothing more, and may hang in the kernel for ever. Its successor does not wait for it.
void StopFormerWriters(const DesiredService& service, const Fleet& fleet, ServicePieces& found,
                       PlanDraft& draft) {
  if (!service.group.box || (!service.group.survives && !service.group.standby)) return;
  std::erase_if(found.pieces, [&](const Piece& piece) {
    const NodeId box = fleet.MemberOf(piece.box).id;
    if (box == service.group.box || piece.Ended()) return false;
    const std::string cause = "its volume is on another box";
    draft.nodes[box].push_back({piece.id, service.spec.name, piece.spec, piece.id, cause});
    if (!piece.leaving)
      draft.decisions.push_back({"plan.stop", ReplicaName(service.spec.name, piece.id), cause});
    draft.pending.push_back(service.spec.name + ": 1 replica stopping on " +
                            BoxName(fleet.MemberOf(piece.box)));
    return true;
  });
}

// A renamed service is as large as the one that it replaces, until it is measured.
void InheritFootprints(const ReconcileInput& input, const Inventory& inventory, Fleet& fleet) {
  for (const DesiredService& service : input.services) {
    for (const std::string& name : service.succeeds) {
      Footprint work = fleet.FootprintOf(service.spec.name);
      const auto before = inventory.services.find(name);
      if (work.IsMeasured() || before == inventory.services.end()) continue;
      for (const Piece& piece : before->second.pieces) {
        if (const ReplicaUse* use = fleet.UseOf(piece.box, piece.id))
          work.usual_bytes = std::max(work.usual_bytes, use->usual_bytes);
      }
      work.estimate.memory_bytes = std::max(work.estimate.memory_bytes, work.usual_bytes);
      work.is_confirmed = false;
      fleet.SetFootprint(service.spec.name, work);
    }
  }
}

// A box that returns starts its former replicas again, before its first report says so.
void ChargeReturningReplicas(const ReconcileInput& input, const Inventory& inventory, Fleet& fleet) {
  for (const auto& [node, seen] : input.reports) {
    const BoxIndex box = fleet.Find(node);
    if (box == kNoBox || seen.boot >= fleet.MemberOf(box).incarnation.boot) continue;
    for (const ReplicaStatus& status : seen.report->replicas) {
      const auto found = inventory.services.find(status.service);
      if (found == inventory.services.end() ||
          std::ranges::count(found->second.pieces, status.id, &Piece::id) == 0)
        fleet.RoomOf(box).Add(fleet.ChargeOf(box, status.service, &status));
    }
  }
}

// An agent can restart so quickly that its box is never missed. Only its report then shows the restart.
std::map<NodeId, Time> FindUnmeasuredBoxes(const ReconcileInput& input, const Fleet& fleet) {
  std::map<NodeId, Time> unmeasured;
  for (BoxIndex box = 0; box < fleet.size(); ++box) {
    if (fleet.RoomOf(box).is_measured()) continue;
    const Member& member = fleet.MemberOf(box);
    Time since = member.alive_since;
    if (const auto& before = input.memory.unmeasured_since)
      since = std::max(since, before->contains(member.id) ? before->at(member.id) : input.now);
    unmeasured.emplace(member.id, since);
  }
  return unmeasured;
}

}  // namespace

std::map<std::string, std::uint32_t> CountStaying(const ReconcileInput& input) {
  const Fleet fleet(input.now, input.members, input.drained);
  const Inventory inventory = TakeInventory(input, fleet);
  std::map<std::string, std::uint32_t> counts;
  for (const auto& [name, found] : inventory.services) {
    const auto service =
        std::ranges::find(input.services, name, [](const DesiredService& of) { return of.spec.name; });
    const bool wanted = service != input.services.end() && service->replicas > 0;
    counts[std::string(name)] =
        static_cast<std::uint32_t>(std::ranges::count_if(found.pieces, [wanted](const Piece& piece) {
          return !piece.leaving || (wanted && piece.MayStay());
        }));
  }
  return counts;
}

PlanDraft Reconcile(const ReconcileInput& input, Prng& prng) {
  PlanDraft draft;
  Fleet fleet(input.now, input.members, input.drained);
  fleet.Measure(input.services, input.reports);
  draft.memory.unmeasured_since = FindUnmeasuredBoxes(input, fleet);
  Inventory inventory = TakeInventory(input, fleet);
  InheritFootprints(input, inventory, fleet);
  ChargeReturningReplicas(input, inventory, fleet);
  draft.decisions = std::move(inventory.decisions);
  draft.pending = std::move(inventory.pending);

  std::map<std::string_view, const DesiredService*> wanted;
  for (const DesiredService& service : input.services) wanted.emplace(service.spec.name, &service);
  std::int64_t moves_under_way = 0;
  for (auto& [name, found] : inventory.services) {
    const auto it = wanted.find(name);
    const DesiredService* service = it == wanted.end() ? nullptr : it->second;
    if (service != nullptr && input.intent_known) StopFormerWriters(*service, fleet, found, draft);
    const auto stay = std::ranges::count(found.pieces, false, &Piece::leaving);
    // Where more are wanted by now, both stay.
    std::set<ReplicaId> replaced;
    if (service != nullptr && stay > service->replicas) replaced = Replaced(found.pieces);
    const bool renews = service != nullptr && IsRenewing(input, *service, found);
    if (renews) fleet.Unsettle();
    for (Piece& piece : found.pieces) {
      const Resources reserve = piece.Ended() ? Resources{} : ReserveOf(input, service, piece.spec);
      piece.charge = fleet.ChargeOf(piece.box, name, piece.status);
      fleet.Reserve(piece.box, reserve, piece.charge);
      if (const auto order = input.memory.displaced.find(piece.id); order != input.memory.displaced.end()) {
        piece.leaving = piece.displaced = true;
        draft.memory.displaced.insert(*order);
      }
      const bool moves = !piece.leaving && replaced.contains(piece.id);
      // What ends by itself takes room while it runs, and says nothing of how full its box is to be.
      const bool passing = piece.Ended() || (service != nullptr && service->spec.cron);
      piece.going = piece.leaving || moves || passing || (renews && piece.spec != service->hash);
      if (piece.going) fleet.MarkGoing(piece.box, reserve, piece.charge);
      moves_under_way += moves ? 1 : 0;
    }
  }
  for (BoxIndex box = 0; box < fleet.size(); ++box) {
    if (!inventory.box_lost[box]) draft.nodes[fleet.MemberOf(box).id];
  }
  ReserveOnStandbys(input.services, fleet);

  const std::string hold = WhyHoldStarts(input, inventory);
  ServicePlan plan(input, fleet, prng, hold, moves_under_way, draft);
  for (const auto& [name, service] : wanted) plan.Survey(*service, inventory.services[service->spec.name]);
  for (auto& [name, found] : inventory.services) {
    if (const auto held = input.held_by_callers.find(std::string(name));
        held != input.held_by_callers.end()) {
      plan.AwaitCaller(held->first, held->second, found.pieces);
      wanted.erase(name);
    } else if (!wanted.contains(name)) {
      plan.Remove(name, found.pieces);
    }
  }
  // What room there is goes to the greater priority first.
  std::vector<const DesiredService*> in_order;
  for (const auto& [name, service] : wanted) in_order.push_back(service);
  std::ranges::stable_sort(in_order, std::ranges::greater{},
                           [](const DesiredService* service) { return service->spec.priority; });
  for (const DesiredService* service : in_order)
    plan.Decide(*service, inventory.services[service->spec.name]);

  for (auto& [node, assignments] : draft.nodes) {
    std::sort(assignments.begin(), assignments.end(),
              [](const Assignment& a, const Assignment& b) { return a.replica < b.replica; });
  }
  return draft;
}

}  // namespace hs
