#include "sim/swarm/features.h"

#include "base/hash.h"

namespace hs::sim {
namespace {

// A feature that takes much processor time has a small share.
constexpr FeatureRow kFeatureRows[] = {
    {Feature::kGarbage, "garbage", 0.25},
    {Feature::kRegions, "regions", 0.25},
    {Feature::kZones, "zones", 0.5},
    {Feature::kTraffic, "traffic", 0.5},
    {Feature::kCalls, "calls", 0.02, 15916},
    {Feature::kReleases, "releases", 0.3},
    {Feature::kBadVersions, "bad versions", 0.12, 2},
    {Feature::kJobs, "jobs", 0.5},
    {Feature::kBackups, "backups", 0.25},
    {Feature::kMirrors, "mirrors", 0.25},
    {Feature::kFences, "fences", 0.2},
    {Feature::kBus, "bus", 0.15},
    {Feature::kSchedules, "schedules", 0.15},
    {Feature::kPaths, "paths", 0.2},
    {Feature::kReplicaAddresses, "replica addresses", 0.15},
    {Feature::kFloatingAddress, "floating address", 0.2},
    {Feature::kPortlessWorkers, "portless workers", 0.12},
    {Feature::kStarvation, "starvation", 0.12},
    {Feature::kReboots, "reboots", 0.2},
    {Feature::kMoves, "moves", 0.2},
    {Feature::kSickReplicas, "sick replicas", 0.12, 3},
    {Feature::kAlerts, "alerts", 0.2, 7},
    {Feature::kLeaks, "leaks", 0.15, 4},
    {Feature::kSleep, "sleep", 0.15, 4},
    {Feature::kSmallDisks, "small disks", 0.1},
    {Feature::kSickDisks, "sick disks", 0.15, 2},
    {Feature::kLastWord, "last word", 0.15, 2},
    {Feature::kFullBoxes, "full boxes", 0.12, 13},
    {Feature::kPools, "pools", 0.25},
    {Feature::kStorms, "storms", 1},
};

const FeatureRow& RowOf(Feature feature) {
  const FeatureRow& row = FeatureTable()[static_cast<std::size_t>(feature)];
  HS_CHECK(row.feature == feature);
  return row;
}

Prng RootOf(std::uint64_t seed, Feature feature) {
  const FeatureRow& row = RowOf(feature);
  return Prng(Mix64(seed) ^ (Hash64(row.name) + row.salt));
}

}  // namespace

std::span<const FeatureRow> FeatureTable() { return kFeatureRows; }

std::string_view FeatureName(Feature feature) { return RowOf(feature).name; }

bool Draws(std::uint64_t seed, Feature feature) { return RootOf(seed, feature).Chance(RowOf(feature).share); }

Prng GeneratorOf(std::uint64_t seed, Feature feature) {
  Prng root = RootOf(seed, feature);
  root.Next();  // the draw itself
  return root.Fork();
}

}  // namespace hs::sim
