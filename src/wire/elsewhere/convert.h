// Turns what other systems run into a compose file, for a person to go on with: containers of Docker, manifests of
// Kubernetes, jobs of Nomad, units of systemd and crontabs.
//
// Where Kubernetes splits one thing into many objects (a Deployment, its Service, its Ingress, its ConfigMap), a compose
// file has one service with all of it. Each key of the input is carried over, on a list of harmless ones, or named in a
// comment (field.h). No route is wider than it was (routes.h), and `config` accepts the result (units/accepted.h).
//
// Pure functions: texts in, text out.
#pragma once

#include <span>
#include <string>

#include "base/result.h"
#include "wire/units/convert.h"

namespace hs {

// Of all texts together.
inline constexpr std::size_t kConvertBytesMax = 64 << 20;

// The texts say themselves what they are. Fails where one cannot be read, or where nothing in them runs.
Result<std::string> ComposeOf(std::span<const UnitText> texts, const ConvertOptions& options);

}  // namespace hs
