// The autoscaler's inputs and output: a goal, a one-second sample of a service, and a decision.
//
// Every value is summed or averaged over the whole cluster and over one second. A value that could not be
// measured is absent, never zero.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"

namespace hs {

// What `x-scale` asks for.
struct ScaleGoal {
  enum class Target : std::uint8_t {
    kAutomatic,  // keep the response time near its unloaded value; capacity is learned
    kInFlight,   // requests in flight per replica
    kCpuShare,   // CPU used, as a share of what one replica may use
    kAppMetric,  // a number read from the app (a queue's length), per replica
    kMessages,   // messages a second on a subject of the bus, per replica; sampled as `app_metric`
  };
  std::int64_t min = 1;  // The minimum replica count, which is at least 1.
  std::int64_t max = 1;  // The maximum replica count, which is at least `min`.
  Target target = Target::kAutomatic;
  double target_value = 0;    // the target for each replica, above 0; unused with kAutomatic
  std::uint32_t safety = 50;  // from 1, the cheapest, to 100, the safest (safety.h)

  friend bool operator==(const ScaleGoal&, const ScaleGoal&) = default;
};

// Below this ScaleSample::coverage, some box has not reported.
inline constexpr double kCoverageFull = 0.999;

// One second of one service. Rates are per second; every number is finite and not negative.
struct ScaleSample {
  double arrivals = 0;     // all offered requests, including refused ones and retries
  double refused = 0;      // arrivals that got a 503 before any replica worked on them
  double completions = 0;  // The requests that replicas answered.
  double in_flight = 0;    // the mean number of requests that were queued or being served
  double queued = 0;       // the mean number of queued requests
  // The requests still queued at the end of the second.
  double backlog = 0;
  std::optional<double> response_mean_s;  // the mean response time of the completed requests
  // The healthy replicas' CPU use, as a fraction of the CPU that they may use.
  std::optional<double> cpu_share;
  std::optional<double> app_metric;  // The application's own metric, summed over the replicas.
  std::int64_t healthy = 0;
  std::int64_t starting = 0;
  std::int64_t draining = 0;
  // The fraction of the expected nodes and replicas that reported.
  double coverage = 1;
  Duration start_up = 1s;  // the measured time from a scaling decision until the replica serves
  double errors = 0;       // answers with a status of 500 or more, and broken connections
  double abandoned = 0;    // requests whose client left before the answer
  // False if the service's work does not show as answers: it scales by a metric, by messages, or by
  // connections that stay open.
  bool has_answers = true;
  // The replicas' boxes have no CPU left for them, and a pool may add a box.
  bool needs_box = false;
};

// A change of the verdict that more replicas bring no more answers (futility.h).
enum class FutilityNews : std::uint8_t {
  kNone,
  kFutile,  // The verdict was reached, or a retry confirmed it.
  // The verdict has ended:
  kHelpsAgain,     // A retry brought more answers.
  kAnswersRose,    // The same replicas give more answers.
  kUnconfirmed,    // A retry could not be judged.
  kOverloadEnded,  // The load is served.
};

struct ScaleDecision {
  enum class Cause : std::uint8_t {
    kHold,       // About as many replicas are needed as exist, so the replica count stays.
    kUp,         // More replicas are needed.
    kDown,       // Fewer replicas were needed for a whole scale-down window.
    kBounds,     // A change of min or max forced the replica count to change.
    kUncertain,  // The replica count would fall, but some load reports are missing.
    kFutile,     // The removed replicas brought no more answers.
  };
  // Whether the `safety` setting results in more or fewer replicas than its default would.
  enum class BySafety : std::uint8_t { kSame, kMore, kFewer };
  std::int64_t level = 1;  // replicas that should exist, those that are starting included
  Cause cause = Cause::kHold;
  bool changed = false;  // `level` differs from that of the previous decision.
  bool capped = false;   // More replicas are needed than max allows.
  BySafety by_safety = BySafety::kSame;
  // An explanation for operators, with the measured values. Set when `changed`.
  std::string reason;
  FutilityNews futility = FutilityNews::kNone;
};

}  // namespace hs
