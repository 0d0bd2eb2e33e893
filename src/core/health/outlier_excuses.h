// Finds harmless explanations for a replica that responds worse than its peers: a few clients with sticky
// sessions, a slower box, long polls, or a recent start. Pure functions.
#pragma once

#include "core/health/outlier_evidence.h"

namespace hs {

// Returns whether the replica's errors or slow responses may be caused by a few users whose sticky sessions
// pin them to it. An ejection would end all sessions on the replica, so it is justified only if the requests
// of all its users fail.
bool MayBeItsUsers(const OutlierCase& of, Symptom symptom);

// Returns whether the replica may only appear hung: no request has finished since `from`, but its open
// requests may all be long polls.
bool MayOnlyHoldPolls(const OutlierCase& of, Time from);

// These return whether the replica's slow responses since `from` may have a harmless cause. MayBeCold checks
// for a replica that is still warming up, and MayBeItsBox for one that runs on a slower machine.
bool MayBeCold(const OutlierCase& of, const OutlierEvidence& found, Time from);
bool MayBeItsBox(const OutlierCase& of, const OutlierEvidence& found, Time from);

// Returns whether the replica has responded since `from`, and a peer has had a lasting queue. In an overload each box
// has its own limit, and the queue moves from box to box.
bool MayShareAnOverload(const OutlierCase& of, Time from);

// Returns how many of the replica's responses since `from` are in `slow_class` or above, but are not slow beside the
// peers' responses to the same kind of request. Doors do not give each replica the same mix of pages and assets.
std::uint32_t CountUsualForTheirKind(const OutlierCase& of, std::size_t slow_class, Time from);

// Returns whether the replica is still in its warm-up period and has had no successful response. Replacing it
// would not help, since a new replica would start with the same errors.
bool MayStillBeStarting(const OutlierCase& of);

}  // namespace hs
