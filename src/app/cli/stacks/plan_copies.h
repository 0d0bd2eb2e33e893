// The size and the time of the volumes that a deploy would copy into a mirror or out of one.
#pragma once

#include <string>

#include "api/json.h"
#include "app/cli/verbs.h"

namespace hs {

// Adds `bytes` and `seconds` to each entry of the plan's `mirror_copies`. A volume that its box did not measure gets neither.
void MeasureMirrorCopies(CliContext& context, json::value& plan);
// One line for each.
std::string MirrorCopiesInWords(const json::value& plan);

}  // namespace hs
