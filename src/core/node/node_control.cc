// This node's region, its roles in it, and the plans that it makes as the controller.
#include <algorithm>
#include <utility>

#include "core/node/node_impl.h"

namespace hs {

void Node::Impl::SettleRegion() {
  if (regions_.Divide(now_.mono, membership_.PresentCount(),
                      static_cast<std::size_t>(tunables_.region_max))) {
    dirty_.plans = dirty_.serving = true;
    if (const RegionId home = regions_.map().Home(membership_.members()); home != regions_.map().own())
      EnterRegion(home);
  }
  SettleScope();
}

void Node::Impl::EnterRegion(RegionId region) {
  const RegionId before = regions_.map().own();
  const std::size_t leaves = regions_.map().leaves().size();
  Decision news{IsWithin(region, before) ? "region.split" : "region.merged", meta_.name,
                "region " + std::to_string(before) + " is now " + std::to_string(region) + ": " +
                    std::to_string(membership_.PresentCount()) + " members in " + std::to_string(leaves) +
                    (leaves == 1 ? " region" : " regions")};
  regions_.Enter(now_.mono, region);
  Leads() ? Emit(std::move(news)) : Note(std::move(news));
  meta_.region = region;
  roles_.ElectSoon(now_.mono);
  PlanNow();
  if (controller_) controller_->voice().Drop();
  dirty_.reports = true;
  AsMember(Membership::SetMeta{meta_});
}

// Updates which nodes' reports this node keeps, and which nodes it holds links to.
void Node::Impl::SettleScope() {
  auto change = regions_.Rescope(now_.mono);
  if (!change) return;
  if (regions_.map().Several() && controller_)
    controller_->KeepOnly(regions_.map().Here(membership_.members()));
  if (change->linked) AsMember(Membership::SetRegion{std::move(*change->linked)});
  if (!change->told) return;
  dirty_.serving = true;  // of whom there is no report any more, the summary counts
  door_.ForgetReports();
  Observe(std::move(*change->told));
}

void Node::Impl::SettleLeadership() {
  LeadershipOutcome outcome =
      roles_.Elect(now_.mono, regions_.map().Here(membership_.members()), regions_.map().own(),
                   excluded_.drained(), table_known_, !supervisor_.statuses().empty());
  loads_.Follow(roles_.region());
  if (!Leads()) controller_.reset();
  if (Leads() && !controller_) {
    controller_.emplace(self_, now_.mono);
    share_.ReadAnew();
  }
  SettleRegionLeader();
  if (outcome.own == meta_.roles) return;
  meta_.roles = outcome.own;
  AsMember(Membership::SetMeta{meta_});
  for (RoleChange& change : outcome.changes) {
    // What every node is from its start is not told as news.
    const bool given = change.role != Role::kWorker && change.role != Role::kDoor;
    const std::string kind = std::string("role.") + ToString(change.role);
    if (given || !change.taken) Emit({change.taken ? kind : kind + "-ended", meta_.name, change.cause});
    if (change.taken) {
      own_report_.TakeRole({change.role, now_.wall_ms, std::move(change.cause)});
    } else {
      own_report_.DropRole(change.role);
    }
    dirty_.statuses = true;
  }
}

void Node::Impl::SettleRegionLeader() {
  regions_.FindRegionLeader(roles_.region().controller);
  if (!controller_) return;
  std::optional<RegionLeader>& region_leader = controller_->region_leader;
  if (!IsRegionLeader()) return region_leader.reset();
  if (region_leader) return;
  region_leader.emplace();
  EmitAll(region_leader->levels.Open(See()));
  ApplyLevels();
}

// ------------------------------------------------------------------------------------------------ plans

void Node::Impl::PlanSoon() {
  if (controller_)
    controller_->PlanSoon(regions_.map().Several() ? regions_.map().Here(membership_.members()).size()
                                                   : membership_.PresentCount());
}

void Node::Impl::PlanNow() {
  if (controller_) controller_->PlanNow(now_.mono);
}

void Node::Impl::SettlePlan() {
  if (controller_->IsTimeToPlan(now_.mono)) Plan();
  if (auto report = controller_->voice().TakeDue(now_.mono))
    Publish(RecordKind::kRegionReport, 0, std::move(*report));
}

void Node::Impl::Plan() {
  // Quotas come and go, and boxes with them, also where nothing is measured.
  const auto& region_leader = controller_->region_leader;
  if (region_leader && region_leader->levels.IsOverdue(now_.mono) && See().KnowsWhatRuns()) MoveLevels();
  if (region_leader && See().KnowsWhatRuns()) {
    if (auto news = controller_->region_leader->levels.Wake(See(), memory_.starts)) {
      EmitAll(*std::move(news));
      ApplyLevels();
    }
  }
  if (ActsAlone()) sync_.GoOnAlone();
  Controller::Input input{.evidence = evidence_.verdicts(), .uncompared = comparisons_.Pending(now_.mono)};
  for (const NodeId& id : company_.unseen()) {
    if (!excluded_.removed().contains(id)) input.unmet.push_back(NameOf(id));
  }
  Controller::Outcome outcome = controller_->Plan(See(), input, memory_, share_, prng_);
  EmitAll(std::move(outcome.events));
  for (PlanSlice& slice : outcome.slices) {
    const std::uint64_t sub = slice.node.Prefix64();
    dirty_.plans = true;
    Publish(RecordKind::kPlanSlice, sub, std::move(slice));
  }
  if (outcome.report) Publish(RecordKind::kRegionReport, 0, std::move(*outcome.report));
  Write(std::move(outcome.writes));
}

void Node::Impl::WatchEvidence() {
  const bool judges = Leads() || roles_.region().standby == self_;
  const bool watch = judges || loads_.monitors();
  if (!std::exchange(evidence_watched_, watch) && !watch) return;
  const Sight sight = See();
  const auto is_down = [](const auto& entry) { return entry.second.state == MemberState::kAgentDown; };
  const bool calm = !judges || (evidence_.IsIdle() && std::ranges::none_of(sight.Here(), is_down));
  const NodeReports reports = calm ? NodeReports{} : sight.Reports();
  Weigh(EvidenceWatch{judges, &sight.Here(), &reports, &wanted_.specs(), self_, loads_.monitors()});
}

}  // namespace hs
