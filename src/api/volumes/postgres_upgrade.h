// Advises an upgrade by dump when a deploy changes the major version of PostgreSQL, which cannot open the data
// directory of another major version.
#pragma once

#include <string>

#include "core/node/view.h"

namespace hs {

// Returns the steps of the upgrade. The result is empty unless both are PostgreSQL images that write the same
// volume, and `next` has the higher major version.
std::string PostgresUpgradeAdvice(const ServiceSpec& running, const ServiceSpec& next);

// Compares the service's newest revision with the version that ran before it.
std::string PostgresUpgradeAdvice(const NodeView& view, const DesiredService& service);

}  // namespace hs
