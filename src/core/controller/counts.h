// What there is of each service, of levels and of hard maximums: sums over what the boxes and the other regions say.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/control/levels.h"
#include "core/control/start_times.h"
#include "core/worker/sight.h"

namespace hs {

// What runs, by service, on boxes that are there; starts are timed on the way.
std::map<std::string, ServiceCounts> CountReplicas(const Sight& sight, StartTimes& starts);

// The word on levels of the node that decides on them. Where a new controller goes on, the newest of any: the stamp
// alone says little, since a controller that gave up may have had a greater term than the one that governs.
std::map<std::string, ServiceLevel> PublishedLevels(const Sight& sight);

std::map<std::string, ServiceLevel> LevelsByService(const std::vector<ServiceLevel>& levels);

// Services whose maximum holds even against their minimum in a part of a cut cluster.
std::set<std::string> StrictServices(const std::vector<DesiredService>& asked);

// Parts of hard maximums that the nodes of this part of the cluster hold. A node whose agent is down is in sight.
std::vector<std::vector<Allotment>> AllotmentsInSight(const Sight& sight);

// Their sum in this region. `with_silent`: when a silent box comes back the others must not find less said than it
// holds.
std::vector<Allotment> AllotmentsHere(const Sight& sight, bool with_silent);

// Replicas of the service that ran to their end, in other regions.
std::uint32_t EndedElsewhere(const Sight& sight, const std::string& service);

// Of services that are wanted in other regions: a healthy replica there, or zero where none is known.
std::map<std::string, ReplicaId> SurvivorsElsewhere(const Sight& sight);

}  // namespace hs
