// What ails a service that has all its replicas.
#include <fmt/format.h>

#include <algorithm>

#include "api/load/loads.h"
#include "api/why/failing.h"
#include "api/why/futile_scaling.h"
#include "api/why/outliers.h"
#include "api/why/why_parts.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

// Below these nobody has to look at requests that are lost.
constexpr double kLostLeast = 0.5;  // a second
constexpr double kLostShare = 0.01;
constexpr double kLeftShare = 0.1;
constexpr std::uint32_t kRestartsMany = 3;
constexpr WallMs kLately = 10 * 60 * 1000;

// It ends again and again, and is healthy in between.
std::optional<Finding> EndsAgain(const NodeView& view, const std::string& service) {
  for (const ReplicaRow& row : ReplicasOf(view, service)) {
    if (row.status->restarts < kRestartsMany) continue;
    const std::string name = ReplicaName(row.status->service, row.status->id);
    const Event* event = NewestEvent(view, {name}, "replica.backoff");
    if (event == nullptr || event->at_ms < view.wall_ms - kLately) continue;
    return Finding{
        .cause = fmt::format("{} is running now, but its replica {} on {} exited {} times, last at {}: {}",
                             service, name, NodeName(view, row.node), row.status->restarts,
                             WhenText(event->at_ms), event->reason ? event->reason.about : event->cause),
        .advice = {"homeostat logs " + name + "  shows its logs"}};
  }
  return std::nullopt;
}

// It may have more replicas, and its safety orders them later than the default does.
bool IsHeldBack(const DesiredService& service) {
  if (service.fixed || service.replicas >= service.spec.scale->max) return false;
  return service.spec.scale->safety != 0 && service.spec.scale->safety < kSafetyDefault;
}

// What gives it more room.
std::vector<std::string> RoomAdvice(const NodeView& view, const DesiredService& service) {
  const std::string& name = service.spec.name;
  if (IsHeldBack(service))
    return {"raise x-scale.safety to add replicas sooner: homeostat sim --curve shows what each value costs"};
  if (!service.fixed) {
    if (service.replicas < service.spec.scale->max)
      return {"no action is needed: autoscaling adds replicas once it has measured the higher load"};
    return {fmt::format("raise x-scale.max in its compose file (currently {})", service.spec.scale->max)};
  }
  if (service.spec.scale && HasLive(view, ScaleKey(name)))
    return {fmt::format("turn autoscaling on again: homeostat scale {}=auto", name)};
  return {fmt::format("run more replicas: homeostat scale {}={}", name, service.replicas + 1),
          "or turn on autoscaling: add x-scale to its compose file"};
}

std::optional<Finding> LosesRequests(const NodeView& view, const DesiredService& service) {
  const auto loads = ServiceLoadsOf(view);
  const auto found = loads.find(service.spec.name);
  if (found == loads.end()) return std::nullopt;
  const ServiceLoad& load = found->second;
  // A request is counted when it arrives, and may fail in a later second.
  const double asked_s = std::max({load.arrivals_s, load.refused_s + load.completions_s, load.errors_s});
  const auto many = [&](double lost) { return lost >= std::max(kLostLeast, kLostShare * asked_s); };
  if (many(load.refused_s) && FutileScaling(view, service)) {
    return Finding{.cause = fmt::format("{} refuses {:.1f} of {:.1f} requests/s", service.spec.name,
                                        load.refused_s, asked_s),
                   .advice = {},
                   .code = ReasonCode::kLosesRequests};
  }
  const std::string replicas = CountText(CountService(view, service).healthy, "replica");
  if (many(load.refused_s) && load.completions_s == 0 && load.in_flight > 0) {
    return Finding{
        .cause = fmt::format("{} refuses {:.1f} of {:.1f} requests/s, and its {} answered none in the "
                             "last second: the app may hang, or wait for something that it calls",
                             service.spec.name, load.refused_s, asked_s, replicas),
        .advice = {"homeostat logs " + service.spec.name + "  shows its logs"},
        .code = ReasonCode::kLosesRequests};
  }
  // Without a queue, the clients may be leaving long polls.
  const bool is_left = load.queued > 0 && load.abandoned_s >= std::max(kLostLeast, kLeftShare * asked_s);
  if (many(load.refused_s) || is_left) {
    std::string cause = many(load.refused_s)
                            ? fmt::format("{} refuses {:.1f} of {:.1f} requests/s", service.spec.name,
                                          load.refused_s, asked_s)
                            : fmt::format("the clients of {:.1f} requests/s to {} leave before their answer",
                                          load.abandoned_s, service.spec.name);
    cause += fmt::format(": that is more traffic in total than its {} can handle", replicas);
    if (IsHeldBack(service))
      cause += fmt::format("; x-scale.safety is {}, so replicas are added only for sustained load",
                           service.spec.scale->safety);
    return Finding{
        .cause = std::move(cause), .advice = RoomAdvice(view, service), .code = ReasonCode::kLosesRequests};
  }
  if (many(load.errors_s)) {
    return Finding{.cause = fmt::format("{:.1f} of {:.1f} requests/s to {} fail: its replicas answer with a "
                                        "status of 500 or more, or drop the connection",
                                        load.errors_s, asked_s, service.spec.name),
                   .advice = {"homeostat logs " + service.spec.name + "  shows its logs"},
                   .code = ReasonCode::kLosesRequests};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Finding> Ailment(const NodeView& view, const DesiredService& service) {
  std::optional<Finding> lasting = LastingFailure(view, service);
  const FailingService* failure = FailureOf(view, service);
  if (failure != nullptr && failure->kind == FailureKind::kHang) return lasting;
  std::optional<Finding> ends = EndsAgain(view, service.spec.name);
  if (const auto row = ends ? std::nullopt : CrashingReplica(view, service)) ends = CrashLoop(view, *row);
  if (ends && lasting) ends->cause += "; " + lasting->cause;
  if (ends) return ends;
  std::optional<Finding> lost = LosesRequests(view, service);
  std::optional<Finding> shared = SharedFailure(view, service);
  if (!shared) shared = std::move(lasting);
  if (!lost || !shared) return lost ? lost : shared;
  lost->cause += "; " + shared->cause;
  std::erase_if(lost->advice,
                [&](const std::string& line) { return std::ranges::count(shared->advice, line) > 0; });
  lost->advice.insert(lost->advice.begin(), shared->advice.begin(), shared->advice.end());
  return lost;
}

}  // namespace hs
