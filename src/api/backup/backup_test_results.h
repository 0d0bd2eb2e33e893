// The last results of `backup test`, as the documents keep them. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/backup/trial.h"
#include "core/node/view.h"

namespace hs {

std::optional<TrialResult> LastTrial(const NodeView& view, const std::string& volume);

struct FailedTrial {
  std::string service;
  std::string volume;
  TrialResult result;
};
// Of volumes that are tested on a schedule.
std::vector<FailedTrial> FailedTrials(const NodeView& view);

// {volume, result, copy, cause, at_ms, text}
std::string TrialJson(const std::string& volume, const TrialResult& result);

}  // namespace hs
