// The features that a seed switches on beside people's ordinary work and the faults.
//
// Each one is drawn by a generator of its own, from the seed and its name. So features are independent, and a new one changes
// no other draw.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string_view>

#include "base/prng.h"

namespace hs::sim {

enum class Feature : std::uint8_t {
  kGarbage,
  kRegions,
  kZones,
  kTraffic,
  kCalls,
  kReleases,
  kBadVersions,
  kJobs,
  kBackups,
  kMirrors,
  kFences,
  kBus,
  kSchedules,
  kPaths,
  kReplicaAddresses,
  kFloatingAddress,
  kPortlessWorkers,
  kStarvation,
  kReboots,
  kMoves,
  kSickReplicas,
  kAlerts,
  kLeaks,
  kSleep,
  kSmallDisks,
  kSickDisks,
  kLastWord,
  kFullBoxes,
  kPools,
  kStorms,
};

struct FeatureRow {
  Feature feature;
  std::string_view name;
  double share;  // of the seeds that draw it
  std::uint64_t salt =
      0;  // changes which seeds those are, so that a rare feature meets all others in the first 200
};

using Features = std::set<Feature>;

// In the order of the enum.
std::span<const FeatureRow> FeatureTable();
std::string_view FeatureName(Feature feature);

// Whether the seed draws it. What the product cannot run is not left out here.
bool Draws(std::uint64_t seed, Feature feature);
// For all further choices of this feature in this seed.
Prng GeneratorOf(std::uint64_t seed, Feature feature);

}  // namespace hs::sim
