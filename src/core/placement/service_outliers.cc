// A replica that stays sick is replaced by the steps of a move: its successor is healthy before it stops.
//
// The first successor starts on the same box. After a second sick replica there, the box is avoided as one where the version
// does not start (fault_tracker.h).
#include <algorithm>

#include "core/model/mounts.h"
#include "core/model/outlier_text.h"
#include "core/placement/outlier_rule.h"
#include "core/placement/service_plan.h"

namespace hs {

std::string WhySickOneStays(const ServiceSpec& spec) {
  if (spec.outliers.keep) return "x-outliers has replace: false";
  ServiceSpec movable = spec;
  movable.movable = true;
  if (WrittenPlace(spec) || !MayMove(movable)) return "it keeps data on its box";
  if (spec.global || spec.singleton != Singleton::kNone || spec.update.order == UpdateOrder::kStopFirst)
    return "its replacement cannot start while it runs";
  return "";
}

// Only while all replicas are healthy and of one version: a bad version is the rollout's matter.
void ServicePlan::ReplaceSick() {
  const auto sick = std::ranges::find_if(found_->pieces, [](const Piece& piece) {
    return !piece.leaving && piece.Healthy() && StaysSick(*piece.status);
  });
  if (sick == found_->pieces.end() || input_.sick == nullptr || service_->on_hold) return;
  const ServiceSpec& spec = service_->spec;
  const Counts counts = Count();
  const bool whole = started_ == 0 && counts.stay == service_->replicas && counts.good_healthy == counts.stay;
  if (!whole || !input_.intent_known || !hold_starts_.empty() || !WhySickOneStays(spec).empty()) return;
  if (const Time not_before = input_.sick->NotBefore(service_->hash); input_.now < not_before) {
    draft_.look_again_at = std::min(draft_.look_again_at, not_before);
    return;
  }
  const Member& member = fleet_.MemberOf(sick->box);
  const bool again = input_.sick->WasSickOn(service_->hash, member.id);
  const ServiceSpec anywhere = WhereItMayRun(spec, service_->hash);
  ServiceSpec preferred = anywhere;
  preferred.constraints.push_back({"node.id", member.id.Hex(), !again});
  BoxIndex box = fleet_.Place(preferred, spread_);
  if (box == kNoBox) box = fleet_.Place(anywhere, spread_);
  if (box == kNoBox || AwaitsMeasureOf(box)) return;
  Assignment assignment{.service = spec.name, .spec = service_->hash, .replaces = sick->id};
  assignment.cause = "it replaces " + ReplicaName(spec.name, sick->id) +
                     ", which kept failing or stayed slow: " + EvidenceText(sick->status->outlier);
  if (again && box != sick->box) {
    assignment.cause += "; that is the second failing or slow replica on " + BoxName(member);
    draft_.faults.emplace_back(service_->hash, member.id);
  }
  if (!sick->going) fleet_.MarkGoing(sick->box, spec.reserve, sick->charge);
  ++moves_under_way_;
  draft_.sick_replaced.emplace_back(service_->hash, member.id);
  Put(box, spec, std::move(assignment));
  draft_.decisions.back().kind = "plan.replace";
  const std::uint32_t earlier = input_.sick->Replacements(input_.now, service_->hash);
  if (const Duration wait = kReplacementTerms.SuspensionAfter(earlier + 1); wait > 0s) {
    draft_.decisions.push_back({kRemedySuspended, spec.name,
                                std::to_string(earlier) +
                                    " replacements of failing or slow replicas did not help, so further "
                                    "replacements are suspended for " +
                                    SuspensionText(wait)});
  }
}

}  // namespace hs
