// An image's own words below those of the compose file: together they are what a service runs.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/model/workload.h"
#include "runtime/image/fetch.h"
#include "runtime/image/manifest.h"
#include "wire/compose/compose.h"

namespace hs {

// Completes `spec`, whose container is set. Returns warnings, each without the service's name.
Result<std::vector<std::string>> MergeImage(const ImageSource& source, const ImageConfig& image,
                                            ServiceSpec& spec);

struct MergedVariants {
  std::vector<std::string> warnings;
  std::vector<std::string> volumes;  // the VOLUME paths of all variants
  std::map<std::string, std::string>
      left_out;  // by architecture: the compose key in which it differs and must not
};

// Completes `spec` with the variants of one image, which are sorted by architecture. `may_differ`: in their command and
// environment; in nothing else they may. Of two that cannot run side by side, one of the `deployed` architectures stays.
Result<MergedVariants> MergeVariants(const ImageSource& source, const std::vector<FetchedImage>& variants,
                                     const std::set<std::string>& deployed, bool may_differ,
                                     ServiceSpec& spec);

}  // namespace hs
