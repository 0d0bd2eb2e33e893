// What differs between two versions of a service, in the words of compose files.
//
// Values that may be secret (environment, commands, secrets) are never told, only where they differ. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/model/workload.h"

namespace hs {

// Empty: nothing that a file says. "image nginx:1.26 -> nginx:1.27", "environment: LOG_LEVEL", "replicas 2 -> 3".
std::vector<std::string> DifferencesOf(const ServiceSpec& before, const ServiceSpec& after);

}  // namespace hs
