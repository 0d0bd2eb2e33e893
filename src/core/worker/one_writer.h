// Which two replicas on one box must not run at one time, since both write a volume that has one writer.
//
// The controller orders them one after the other (core/placement/service_order.cc). But a new controller can miss a start
// that the one before has ordered, and a box restarts a replica by itself. So the box checks before each start.
#pragma once

#include <vector>

#include "core/intent/desired.h"

namespace hs {

// True for two replicas of a service that is replaced in place, and where one of two services is no longer wanted.
bool ExcludeEachOther(const std::vector<DesiredService>& wanted, const ServiceSpec& a, const ServiceSpec& b);

}  // namespace hs
