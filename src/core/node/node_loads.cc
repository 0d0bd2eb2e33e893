// What was measured, on its way: from each node to its monitor, summed up there, on to the controller and its stand-by,
// and from there to the steward.
#include <algorithm>
#include <utility>

#include "core/node/node_impl.h"

namespace hs {

std::vector<MetricTarget> Node::Impl::MetricTargets() const {
  return MetricTargetsOf(supervisor_.statuses(), wanted_.asked());
}

const std::vector<ServiceLevel>& Node::Impl::Levels() const {
  static const std::vector<ServiceLevel> kNone;
  return controller_ && controller_->steward ? controller_->steward->levels.levels() : kNone;
}

void Node::Impl::Apply(const LoadMeasured& input) {
  EmitAll(metrics_.Step(now_.mono, NameOf(self_), input.metric_problems, supervisor_.statuses(),
                        wanted_.asked()));
  if (!IsIdle(input.report) || !input.report.calls.empty()) requests_at_ = now_.mono;
  SettleWatchedPaths(door_.table());
  LoadReport report = input.report;
  for (NodeLoad& node : report.nodes) node.documents = intent_.digest();
  Gather(self_, report);
}

void Node::Impl::Gather(NodeId from, const LoadReport& report) {
  if (from != self_) {
    for (const NodeLoad& node : report.nodes) {
      if (agreement_.HeardByLoads(node.node, node.documents)) steady_pace_.Stale();
    }
    load_book_.Take(now_.mono, from, report);
    return PassOn(false);
  }
  // Our own second is over.
  if (!report.nodes.empty() && strain_.Step(report.nodes.front())) {
    Emit({strain_.strained() ? "node.strained" : "node.relieved", meta_.name, strain_.cause()});
    lead_at_ = now_.mono;
  }
  const MonitorView* watcher = WatcherOf(region_, self_);
  if (watcher == nullptr || watcher->monitor == self_) {
    load_book_.Take(now_.mono, self_, report);
  } else if (load_told_.IsTime(now_.mono, report)) {
    SendLoad(watcher->monitor, report);
  }
  PassOn(true);
}

void Node::Impl::PassOn(bool own_moment) {
  const Time now = now_.mono;
  const auto own = std::ranges::find(region_.monitors, self_, &MonitorView::monitor);
  if (monitor_ && monitor_->summed.IsTime(now, load_book_, own_moment, &own->watches)) {
    const LoadReport sum = load_book_.SumOf(now, own->watches);
    if (!sum.nodes.empty() && monitor_->told.IsTime(now, sum)) {
      if (region_.controller != self_) SendLoad(region_.controller, sum);
      if (region_.standby != self_) SendLoad(region_.standby, sum);
    }
  }
  if (!controller_ || !controller_->loads_summed.IsTime(now, load_book_, own_moment, nullptr)) return;
  if (controller_->steward) return See().KnowsWhatRuns() ? MoveLevels() : void();
  const LoadReport sum = load_book_.Sum(now);
  if (!sum.nodes.empty() && controller_->loads_told.IsTime(now, sum)) SendLoad(steward_, sum);
}

void Node::Impl::MoveLevels() {
  const LoadReport load = load_book_.Sum(now_.mono);
  EmitAll(controller_->steward->levels.Step(See(), load, memory_.starts));
  if (ApplyLevels()) PlanNow();
  PullWriter::Outcome pulls = controller_->steward->pulls.Step(See(), load);
  EmitAll(std::move(pulls.events));
  WriteAsController(std::move(pulls.writes));
}

void Node::Impl::SendLoad(NodeId to, const LoadReport& report) {
  const Member* member = membership_.members().Find(to);
  if (!to || member == nullptr || !IsPresent(member->state)) return;
  outputs_.emplace_back(SendLink{to, member->meta->address, report});
}

}  // namespace hs
