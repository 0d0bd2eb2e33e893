// What the cluster would lose if one box died now and never came back: data, recent writes, and service.
//
// The answer errs on the careful side: a backup counts only if it is recorded, has a place beyond the box, and has not failed
// a test. Objects are not counted one by one, because only the data programs know them. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/routes.h"

namespace hs {

// The worst first.
enum class LossKind : std::uint8_t {
  kData,          // a volume or folder, whole
  kWrites,        // what was written since the last backup
  kOutage,        // a service stops until a person acts
  kInterruption,  // a service stops until it has started elsewhere, or goes on with fewer replicas
};

struct Loss {
  LossKind kind = LossKind::kData;
  std::string volume;  // at most one of these two is set
  std::string service;
  std::string text;  // whole sentences
};

struct BoxLoss {
  std::string box;
  std::vector<Loss> losses;  // the worst first
};

// One for each present box that would be missed, the worst first.
std::vector<BoxLoss> LossesOf(const NodeView& view);
// The answer in one sentence.
std::string LossSummary(const std::vector<BoxLoss>& boxes);

ApiResult GetLosses(const RouteCall& call);

}  // namespace hs
