// The curve of `homeostat sim --curve` for people and as JSON.
#pragma once

#include <string>

#include "sim/load/safety_curve.h"

namespace hs {

// A plot of missing replicas against cost, the table of its points, and the comparison with HPA.
std::string CurveText(const sim::RehearsalOptions& options, const sim::SafetyCurve& curve);

// One document, with a line end.
std::string CurveJson(const sim::RehearsalOptions& options, const sim::SafetyCurve& curve);

}  // namespace hs
