// Frees disk space for a release (core/worker/room_plan.h).
#include <utility>

#include "core/intent/format_check.h"
#include "core/node/node_impl.h"
#include "core/worker/room_plan.h"

namespace hs {

void Node::Impl::Apply(const RoomNeeded& input) {
  RoomFacts facts{
      .documents = intent_.documents(),
      .box = meta_.name,
      .in_use = BundlesNeeded({}, supervisor_),
      .awaited = local_bundles_.Awaited(now_.mono),
      .may_retire = KnowsPlaces() && (IsOnlyBox() || See().KnowsWhatRuns()) &&
                    CheckFormats({{"", SecretDoc{}}}, intent_.documents(), membership_.members())};
  for (const ReplicaStatus& status : supervisor_.statuses()) facts.running.insert(status.spec);
  for (const auto& [node, body] : board_.Reports()) {
    for (const ReplicaStatus& status : std::get<NodeReport>(*body).replicas)
      facts.running.insert(status.spec);
  }
  RoomPlan plan = PlanRoom(input, facts);
  if (plan.answer.declined) {
    local_bundles_.Decline(now_.mono, input.digest);
    Supervise(BundleFailed{input.digest, "it does not fit on the disk", true});
  }
  for (const Digest& digest : plan.bundles) {
    local_bundles_.Drop(now_.mono, digest);
    RemoveBundle(digest);
  }
  for (const Digest& digest : plan.layers) outputs_.emplace_back(DropBundle{digest, true});
  Write(std::move(plan.writes));
  EmitAll(std::move(plan.events));
  outputs_.emplace_back(std::move(plan.answer));
}

}  // namespace hs
