// What each `safety` of x-scale costs on one load, and how much is missing with it, beside a model of Kubernetes' HPA.
//
// The levels come from the controller's code (core/control/levels.h). There is no cluster around it: boxes never fail or
// run out, and no quota applies. All points meet the same requests, queue, start-up time, min and max.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/result.h"
#include "sim/load/rehearsal.h"

namespace hs::sim {

struct CurvePoint {
  std::uint32_t safety = 0;  // 0: HPA
  double replicas = 0;       // mean over time, those that are starting included
  // Share of the needed replicas that were not ready, as a mean over time (theta_u of SPEC RG cloud). Needed are as many
  // as answer the trace's rate of that second.
  double missing_percent = 0;
  double refused_percent = 0;  // of the requests
  std::uint64_t starts = 0;    // of replicas
};

struct SafetyCurve {
  std::vector<CurvePoint> points;  // by rising safety; `own` and `at_hpa_cost` are among them
  CurvePoint hpa;
  CurvePoint own;  // of the service's safety
  std::optional<CurvePoint>
      at_hpa_cost;  // costs at most as much as HPA; none: even the lowest safety costs more
};

// Reads the stack, traffic, start-up time and seed of `options`. An error when the load cannot move the service's level,
// or is too short or too high to judge.
Result<SafetyCurve> MeasureSafetyCurve(const RehearsalOptions& options);

// The service that takes the load, or the error of MeasureSafetyCurve.
Result<ServiceSpec> ServiceOfCurve(const RehearsalOptions& options);

// Called each second with the replicas that are wanted, also during the warm-up before the trace. Returns how many have a box.
using RoomForReplicas = std::function<int(int)>;
// One point, of HPA or of the service's own safety, where boxes can run out. The warm-up is long enough for boxes to settle.
CurvePoint PlayOnBoxes(const RehearsalOptions& options, const ServiceSpec& spec, bool by_hpa,
                       RoomForReplicas room);

}  // namespace hs::sim
