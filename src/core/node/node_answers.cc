// How this box's replicas answer: told to the boxes that compare them, and judged here.
#include <algorithm>
#include <utility>

#include "core/model/numbered.h"
#include "core/model/sleep.h"
#include "core/node/judged_replicas.h"
#include "core/node/node_impl.h"
#include "core/worker/answer_routes.h"

namespace hs {
namespace {

// The first failures of a replica may complete a verdict on its version, and users fail until the next plan.
bool HasFirstFailures(const AnswerTable& answers, const AnswerReport& report) {
  return std::ranges::any_of(report.samples, [&](const ReplicaSample& sample) {
    const AnswerHistory* history = answers.Find(sample.replica);
    return history != nullptr && !history->start.steady && HasOnlyStatus500(sample.counts) &&
           history->start.broken_run <= sample.counts.errors + 2 * kFailuresBesideOld;
  });
}

// Requests that are known to last say nothing about a replica's speed.
AnswerReport WithoutLasting(AnswerReport report) {
  for (ReplicaSample& sample : report.samples)
    sample.waiting -= std::min(sample.waiting, std::exchange(sample.lasting, 0));
  return report;
}

}  // namespace

void Node::Impl::Apply(const AnswersMeasured& input) {
  AnswerReport own = OwnSamples(input.samples, supervisor_);
  if (own.samples.empty()) return;
  CorrectOwnAnswers(own);
  for (auto& [to, report] : RouteAnswers(See(), door_.table(), own))
    outputs_.emplace_back(SendLink{to, AddressOf(to), std::move(report)});
  RecordOwnAnswers(own);
  answers_.Take(now_.mono, WithoutLasting(own));
  if (HasFirstFailures(answers_, own)) PlanSoon();
  if (probation_.NextDeadline() != kNever) dirty_.statuses = true;
  JudgeAnswers();
}

void Node::Impl::JudgeAnswers() {
  std::vector<ReplicaStatus> own = supervisor_.statuses();
  std::erase_if(own,
                [this](const ReplicaStatus& status) { return IsOnProbation(probation_.StateOf(status.id)); });
  std::vector<OutlierStatus> before;
  before.reserve(own.size());
  for (const ReplicaStatus& status : own) before.push_back(outliers_.StatusOf(status.id));
  EmitAll(outliers_.Step(now_.mono, answers_, JudgedReplicas(See(), own)));
  for (std::size_t i = 0; i < own.size(); ++i) {
    if (outliers_.StatusOf(own[i].id) != before[i]) dirty_.statuses = true;
  }
}

// An ejected replica has no samples of its own. Those of its peers may end the ejection.
void Node::Impl::TakeAnswers(const AnswerReport& report) {
  failures_.RecordAnswers(now_.mono, report);
  answers_.Take(now_.mono, WithoutLasting(report));
  if (HasFirstFailures(answers_, report)) PlanSoon();
  if (outliers_.NextDeadline() == kNever) return;
  const auto is_concerned = [&](const ReplicaStatus& own) {
    if (outliers_.StatusOf(own.id).state != OutlierState::kEjected) return false;
    const DesiredService* service = FindDesired(wanted_.services(), own.service);
    return (service != nullptr && IsNumberOfSet(service->spec)) ||
           std::ranges::count(report.samples, own.spec, &ReplicaSample::spec) > 0;
  };
  if (std::ranges::any_of(supervisor_.statuses(), is_concerned)) JudgeAnswers();
}

}  // namespace hs
