#include "sim/load/safety_curve.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/control/levels.h"
#include "sim/door/request_queue.h"
#include "sim/load/hpa.h"

namespace hs::sim {
namespace {

constexpr std::uint32_t kCurveSafeties[] = {1, 5, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100};
constexpr std::size_t kCurveWarmUp =
    600;  // seconds of the trace's beginning, played backwards and not counted
constexpr std::size_t kBoxesWarmUp = 3600;
constexpr std::size_t kCurveSecondsMin = 60;  // four of HPA's decisions
constexpr int kCurveReplicasMax = 10000;      // that the peak may need

// What a scaling law sees of a second.
struct CurveSecond {
  double arrivals = 0, refused = 0, completions = 0, backlog = 0;
  double busy = 0;  // mean share of the ready replicas' capacity
  int ready = 0, starting = 0;
};
// The replicas that should exist from the next second on.
using ScalingLaw = std::function<int(const CurveSecond&)>;

// Replicas that are ready, and those that are on their way.
class CurveReplicas {
 public:
  explicit CurveReplicas(int ready) : ready_(ready) {}
  // Returns how many were started. A surplus ends those on their way first.
  int Order(int level, double ready_at) {
    const int started = std::max(0, level - all());
    starting_.insert(starting_.end(), static_cast<std::size_t>(started), ready_at);
    while (all() > level && !starting_.empty()) starting_.pop_back();
    ready_ = std::min(ready_, level);
    return started;
  }
  void Advance(double now) {
    for (; !starting_.empty() && starting_.front() <= now + 1e-9; ++ready_) starting_.pop_front();
  }
  int ready() const { return ready_; }
  int all() const { return ready_ + static_cast<int>(starting_.size()); }

 private:
  int ready_;
  std::deque<double> starting_;  // the second at which each is ready, in order
};

class CurveRuns {
 public:
  CurveRuns(const RehearsalOptions& options, const ServiceSpec& spec, RoomForReplicas room = {})
      : options_(options), spec_(spec), room_(std::move(room)) {
    const std::vector<double>& trace = options.traffic.rate;
    warm_up_ = std::min(room_ ? kBoxesWarmUp : kCurveWarmUp, trace.size());
    rate_.assign(trace.rend() - static_cast<std::ptrdiff_t>(warm_up_), trace.rend());
    rate_.insert(rate_.end(), trace.begin(), trace.end());
    first_level_ = Bounded(static_cast<int>(Needed(rate_.front())));
  }

  CurvePoint OfHpa() const {
    return Play([this, hpa = Hpa(), level = first_level_](const CurveSecond& second) mutable {
      level = Bounded(hpa.Step(second.busy, second.ready, level - second.ready, level));
      return level;
    });
  }

  CurvePoint OfSafety(std::uint32_t safety) const {
    std::vector<DesiredService> services(1);
    services[0].spec = spec_;
    services[0].spec.scale->safety = safety;
    services[0].fixed = false;
    const std::map<std::string, Duration> start_up{{spec_.name, options_.start_up}};
    const std::map<std::string, ServiceLevel> published;
    std::map<std::string, ServiceCounts> counts;
    Levels levels;
    Time now{};
    int on_its_way = first_level_;
    CurvePoint point = Play([&](const CurveSecond& second) {
      now += 1s;
      counts[spec_.name] = {static_cast<std::uint32_t>(second.ready),
                            static_cast<std::uint32_t>(second.starting)};
      const std::vector<ServiceLoad> loads{LoadOf(second)};
      const LevelsOutcome outcome = levels.Step(now, {services, counts, loads, 1, start_up, published});
      // Reports take up to a second to reach the controller.
      return std::exchange(on_its_way, static_cast<int>(outcome.levels.front().wanted));
    });
    point.safety = safety;
    return point;
  }

 private:
  double Needed(double rate) const {
    return std::max(1.0, std::ceil(rate / options_.traffic.per_replica_s - 1e-9));
  }
  int Bounded(int level) const {
    return std::clamp(level, std::max(1, static_cast<int>(spec_.scale->min)),
                      static_cast<int>(spec_.scale->max));
  }

  ServiceLoad LoadOf(const CurveSecond& second) const {
    ServiceLoad load{.service = spec_.name};
    load.arrivals_s = static_cast<float>(second.arrivals);
    load.refused_s = static_cast<float>(second.refused);
    load.completions_s = static_cast<float>(second.completions);
    load.queued = static_cast<float>(second.backlog);
    load.in_flight = static_cast<float>(second.backlog + second.completions / options_.traffic.per_replica_s);
    load.cpu = static_cast<float>(second.busy * second.ready * options_.traffic.cores);
    load.replicas = static_cast<std::uint32_t>(second.ready);
    return load;
  }

  CurvePoint Play(const ScalingLaw& law) const {
    constexpr double kTick = 1.0 / RequestQueue::kTicks;
    RequestQueue queue(Prng(options_.seed).Fork(), options_.traffic.deadline_s);
    CurveReplicas replicas(first_level_);
    CurvePoint point;
    double arrivals = 0, refused = 0;
    for (std::size_t at = 0; at < rate_.size(); ++at) {
      const double needed = Needed(rate_[at]);
      CurveSecond second;
      double capacity = 0, missing = 0;
      for (int tick = 0; tick < RequestQueue::kTicks; ++tick) {
        replicas.Advance(static_cast<double>(at) + tick * kTick);
        const double capacity_s = replicas.ready() * options_.traffic.per_replica_s;
        const RequestQueue::Passed passed = queue.Tick(rate_[at], capacity_s);
        second.arrivals += passed.arrivals;
        second.refused += passed.arrivals - passed.taken;
        second.completions += passed.done;
        capacity += capacity_s * kTick;
        missing += std::max(0.0, needed - replicas.ready()) / needed * kTick;
      }
      second.backlog = queue.backlog();
      second.busy = second.completions / capacity;
      second.ready = replicas.ready();
      second.starting = replicas.all() - replicas.ready();
      const int existed = replicas.all();
      const int level = law(second);
      const int started = replicas.Order(room_ ? room_(level) : level,
                                         static_cast<double>(at + 1) + ToSeconds(options_.start_up));
      if (at < warm_up_) continue;
      arrivals += second.arrivals;
      refused += second.refused;
      point.replicas += existed;
      point.missing_percent += 100 * missing;
      point.starts += static_cast<std::uint64_t>(started);
    }
    const auto seconds = static_cast<double>(rate_.size() - warm_up_);
    point.replicas /= seconds;
    point.missing_percent /= seconds;
    point.refused_percent = arrivals > 0 ? 100 * refused / arrivals : 0;
    return point;
  }

  const RehearsalOptions& options_;
  const ServiceSpec& spec_;
  RoomForReplicas room_;      // null: all have a box
  std::vector<double> rate_;  // with the warm-up
  std::size_t warm_up_ = 0;
  int first_level_ = 1;
};

Result<void> CheckForCurve(const ServiceSpec& spec, const TrafficOptions& traffic) {
  if (!spec.scale)
    return BadInput(spec.name + " has no x-scale, so it has no safety: add x-scale with a max");
  if (spec.scale->min == spec.scale->max)
    return BadInput(spec.name +
                    " has the same min and max in x-scale, so no safety changes anything: raise the max");
  if (spec.scale->target == ScaleTarget::kMetric || spec.scale->target == ScaleTarget::kSubject) {
    return BadInput(spec.name + " scales by " + spec.scale->metric +
                    ", which a trace of requests does not give: use the target automatic, in-flight or cpu");
  }
  if (traffic.rate.size() < kCurveSecondsMin) {
    return BadInput("the trace covers " + std::to_string(traffic.rate.size()) +
                    " s, and a curve needs at least " + std::to_string(kCurveSecondsMin) + " s");
  }
  if (!(std::ranges::max(traffic.rate) / traffic.per_replica_s <= kCurveReplicasMax)) {
    return BadInput("the peak of the trace needs more than " + std::to_string(kCurveReplicasMax) +
                    " replicas: check --per-replica and --peak");
  }
  return {};
}

}  // namespace

Result<ServiceSpec> ServiceOfCurve(const RehearsalOptions& options) {
  const auto spec = std::ranges::find(options.stack.services, options.traffic.service, &ServiceSpec::name);
  if (spec == options.stack.services.end())
    return BadInput("the stack has no service " + options.traffic.service);
  if (auto fits = CheckForCurve(*spec, options.traffic); !fits) return std::unexpected(fits.error());
  return *spec;
}

CurvePoint PlayOnBoxes(const RehearsalOptions& options, const ServiceSpec& spec, bool by_hpa,
                       RoomForReplicas room) {
  const CurveRuns runs(options, spec, std::move(room));
  return by_hpa ? runs.OfHpa() : runs.OfSafety(spec.scale->safety == 0 ? kSafetyDefault : spec.scale->safety);
}

Result<SafetyCurve> MeasureSafetyCurve(const RehearsalOptions& options) {
  const auto spec = ServiceOfCurve(options);
  if (!spec) return std::unexpected(spec.error());
  const CurveRuns runs(options, *spec);
  std::map<std::uint32_t, CurvePoint> known;
  const auto point_of = [&](std::uint32_t safety) {
    if (!known.contains(safety)) known[safety] = runs.OfSafety(safety);
    return known[safety];
  };
  SafetyCurve curve;
  curve.hpa = runs.OfHpa();
  curve.own = point_of(spec->scale->safety == 0 ? kSafetyDefault : spec->scale->safety);
  for (const std::uint32_t safety : kCurveSafeties) point_of(safety);
  std::map<std::uint32_t, CurvePoint> shown = known;
  const auto safety =
      SafetyAtCost(curve.hpa.replicas, [&](std::uint32_t each) { return point_of(each).replicas; });
  if (safety) curve.at_hpa_cost = shown[*safety] = point_of(*safety);
  for (const auto& entry : shown) curve.points.push_back(entry.second);
  return curve;
}

}  // namespace hs::sim
