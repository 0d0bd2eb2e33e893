// Which two replicas on one box must not run at one time, since both write a place that has one writer.
//
// The controller orders them one after the other (core/placement/service_order.cc). But a new controller can miss a start
// that the one before has ordered, and a box restarts a replica by itself. So the box checks before each start.
#pragma once

#include <vector>

#include "core/intent/desired.h"

namespace hs {

// `a` is about to start, and `b` runs. True for two replicas of a service that is replaced in place, where one of the
// services is no longer wanted, and where the wanted version of `b` no longer writes the place.
bool ExcludeEachOther(const std::vector<DesiredService>& wanted, const ServiceSpec& a, const ServiceSpec& b);

// The same for paths that differ as text, but that a link or a mount of the box may join. True where both write a path and
// `b` is no longer wanted. It is about to stop then, so a wrong guess delays `a` by no more than that stop.
bool MayWriteUnderAnotherName(const std::vector<DesiredService>& wanted, const ServiceSpec& a,
                              const ServiceSpec& b);

// Its file asks for one replica, and that writes a file server. Its box may return after a successor has started on another one.
bool WritesServerAlone(const ServiceSpec& spec);
// `a` is about to start again, and `b` runs on another box. As ExcludeEachOther, for the places that all boxes see.
bool ExcludeEachOtherAcrossBoxes(const std::vector<DesiredService>& wanted, ServiceSpec a,
                                 const ServiceSpec& b);

}  // namespace hs
