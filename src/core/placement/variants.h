// Which variants of its image a deploy gives a service. Pure.
//
// The variants are part of the service's version, so another set of them replaces its replicas. The set therefore has only
// what some box could run, and does not shrink when a box leaves.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/model/member.h"
#include "core/model/workload.h"

namespace hs {

struct WantedVariants {
  std::set<std::string> needed;    // architectures; not empty. The image must have at least one of them
  std::set<std::string> kept;      // further ones that are deployed already
  std::set<std::string> deployed;  // those of the present version, whatever its image
  // Names of the boxes that may run the service, by architecture. Boxes that say none are under "".
  std::map<std::string, std::vector<std::string>> boxes;
  bool constrained = false;  // the file says something about the architecture
};

// `service`: with its constraints, and the name of its image. `deployed`: its present version, or null. `assumed`: the
// architecture to take when no box says its own. Fails when the constraints allow no architecture.
Result<WantedVariants> WantVariants(const ServiceSpec& service, const ServiceSpec* deployed,
                                    const std::vector<Member>& members, const std::string& assumed);

// For people: "the boxes are amd64 and arm64", "the file asks for arm64".
std::string NeedsInWords(const WantedVariants& wanted);

}  // namespace hs
