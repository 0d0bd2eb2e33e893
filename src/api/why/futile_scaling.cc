#include "api/why/futile_scaling.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace hs {
namespace {

std::string BottleneckAdvice(const std::string& service, const std::string& bottleneck) {
  if (bottleneck == service) return "add a box, or give the boxes more CPU cores";
  if (bottleneck.empty())
    return fmt::format("give more capacity to what {} calls, such as an external database or API", service);
  return fmt::format("give {} more capacity, or make {} ask less of it: homeostat top shows its load",
                     bottleneck, service);
}

}  // namespace

std::optional<Finding> FutileScaling(const NodeView& view, const DesiredService& service) {
  const std::string& name = service.spec.name;
  const auto verdict = std::ranges::find_if(view.steady.pending, [&](const Condition& pending) {
    return pending.reason.Is(ReasonCode::kScalingFutile, name);
  });
  if (verdict == view.steady.pending.end()) return std::nullopt;
  return Finding{.cause = verdict->message,
                 .advice = {BottleneckAdvice(name, verdict->reason.other),
                            "the autoscaler tests more replicas again, with pauses of 30 s to 5 minutes"},
                 .code = ReasonCode::kScalingFutile};
}

void AddFutileScaling(const NodeView& view, const DesiredService& service, Finding& found) {
  std::optional<Finding> futile = FutileScaling(view, service);
  if (!futile) return;
  if (!found.well) futile->cause += "; " + found.cause;
  futile->advice.insert(futile->advice.end(), found.advice.begin(), found.advice.end());
  // `status` lists the services that lose requests by their code.
  if (found.code != ReasonCode::kNone) futile->code = found.code;
  found = *std::move(futile);
}

}  // namespace hs
