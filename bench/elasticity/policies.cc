// The published algorithms with their documented defaults, the clairvoyant, and ours.
#include <algorithm>
#include <cmath>

#include "bench/elasticity/world.h"
#include "core/control/scaler.h"
#include "sim/load/hpa.h"

namespace hs::elasticity {
namespace {

double Mean(const std::vector<Second>& past, std::size_t from, std::size_t to, double Second::*field) {
  double sum = 0;
  for (std::size_t i = from; i < to; ++i) sum += past[i].*field;
  return to > from ? sum / static_cast<double>(to - from) : 0;
}

class HpaPolicy : public Policy {
 public:
  int Decide(const std::vector<Second>& past, int level) override {
    if (past.empty()) return level;
    return hpa_.Step(past.back().cpu, past.back().ready_now, past.back().starting_now, level);
  }

 private:
  sim::Hpa hpa_;
};

// Knative Pod Autoscaler (knative.dev, config-autoscaler defaults): tick 2 s, concurrency averaged over 60 s
// and 6 s, target 70 % of what a replica serves at once (1), panic when the 6 s want at least 200 % of the
// ready ones, for 60 s after the last such moment, no fall meanwhile; up at most x1000, down at most /2.
class Kpa : public Policy {
 public:
  int Decide(const std::vector<Second>& past, int level) override {
    const auto now = past.size();
    if (now % 2 != 0 || now < 6) return level;
    const double stable = Mean(past, now - std::min<std::size_t>(now, 60), now, &Second::in_flight);
    const double burst = Mean(past, now - 6, now, &Second::in_flight);
    const int ready = std::max(1, past.back().ready_now);
    const auto bounded = [&](double concurrency) {
      const double raw = std::ceil(concurrency / kTarget - 1e-9);
      return static_cast<int>(std::clamp(raw, std::floor(ready / 2.0), ready * 1000.0));
    };
    const int want_stable = bounded(stable), want_burst = bounded(burst);
    if (static_cast<double>(want_burst) / ready >= 2.0) {
      panic_until_ = now + 60;
    }
    if (now < panic_until_) {
      panic_most_ = std::max({panic_most_, want_burst, want_stable, level});
      return panic_most_;
    }
    panic_most_ = 0;
    return want_stable;
  }

 private:
  static constexpr double kTarget = 0.7;
  std::size_t panic_until_ = 0;
  int panic_most_ = 0;
};

class Follower : public Policy {
 public:
  explicit Follower(Plan plan) : plan_(std::move(plan)) {}
  int Decide(const std::vector<Second>& past, int /*level*/) override { return plan_.ready[past.size()]; }

 private:
  Plan plan_;
};

class Homeostat : public Policy {
 public:
  Homeostat(double startup_s, int level, std::uint32_t safety)
      : startup_(Duration(static_cast<std::int64_t>(startup_s * 1e9))),
        scaler_(Time{}, ScaleGoal{.min = 1, .max = kReplicasMax, .safety = safety}, level) {}
  double Lag() const override { return 0.5; }
  int Decide(const std::vector<Second>& past, int level) override {
    if (past.empty()) return level;
    const Second& last = past.back();
    ScaleSample sample{.arrivals = last.arrivals,
                       .refused = last.refused,
                       .completions = last.completions,
                       .in_flight = last.in_flight,
                       .queued = last.queued,
                       .backlog = last.backlog,
                       .response_mean_s = last.response_mean,
                       .cpu_share = last.cpu,
                       .healthy = last.ready_now,
                       .starting = last.starting_now,
                       .start_up = startup_};
    const Time now = Time{} + 1s * static_cast<std::int64_t>(past.size());
    return static_cast<int>(scaler_.Step(now, sample).level);
  }

 private:
  Duration startup_;
  Scaler scaler_;
};

}  // namespace

Plan Optimum(const std::vector<int>& demand, double startup_s) {
  Plan plan;
  plan.ready = demand;
  const int most = *std::max_element(demand.begin(), demand.end());
  const int seconds = static_cast<int>(demand.size());
  double starts = 0;
  for (int rank = 1; rank <= most; ++rank) {
    int last = -1;  // the last second in which this many were needed
    for (int second = 0; second < seconds; ++second) {
      if (demand[static_cast<std::size_t>(second)] < rank) continue;
      const int gap = second - last - 1;
      if (last >= 0 && gap > 0 && gap <= startup_s) {
        for (int i = last + 1; i < second; ++i) {
          plan.ready[static_cast<std::size_t>(i)] = std::max(plan.ready[static_cast<std::size_t>(i)], rank);
        }
      } else if (gap > 0 && second >= kWarmUp) {
        starts += startup_s;
      }
      last = second;
    }
  }
  for (int second = kWarmUp; second < seconds; ++second) {
    plan.replica_seconds += plan.ready[static_cast<std::size_t>(second)];
  }
  plan.replica_seconds += starts;
  return plan;
}

std::unique_ptr<Policy> MakeHomeostat(double startup_s, int level, std::uint32_t safety) {
  return std::make_unique<Homeostat>(startup_s, level, safety);
}
std::unique_ptr<Policy> MakeHpa() { return std::make_unique<HpaPolicy>(); }
std::unique_ptr<Policy> MakeKpa() { return std::make_unique<Kpa>(); }
std::unique_ptr<Policy> MakeFollower(Plan plan) { return std::make_unique<Follower>(std::move(plan)); }

}  // namespace hs::elasticity
