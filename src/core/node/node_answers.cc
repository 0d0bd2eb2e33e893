// How this box's replicas answer: told to the boxes that compare them, and judged here.
#include <algorithm>
#include <utility>

#include "core/node/node_impl.h"
#include "core/worker/answer_routes.h"

namespace hs {

void Node::Impl::Apply(const AnswersMeasured& input) {
  AnswerReport own = OwnSamples(input.samples, supervisor_);
  if (own.samples.empty()) return;
  for (auto& [to, report] : RouteAnswers(See(), door_.table(), own))
    outputs_.emplace_back(SendLink{to, AddressOf(to), std::move(report)});
  TakeAnswers(own);
}

void Node::Impl::TakeAnswers(const AnswerReport& report) { answers_.Take(now_.mono, report); }

}  // namespace hs
