#include "sim/data/object_users.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "sim/swarm/swarm.h"

namespace hs::sim {
namespace {

TEST(ObjectUsers, OrdinarySeedsExerciseObjectsAndJobs) {
  SwarmOptions options;
  options.faults_for = 30s;
  const std::vector<std::string> wanted{
      "puts acknowledged",      "removals acknowledged",        "reads checked",
      "lists checked",          "lists refused as not whole",   "copies whose answer was lost",
      "copies given by repair", "copies dropped by repair",     "runs of a job checked",
      "stale results removed",  "answers of data programs lost"};
  ObjectCounts counts;
  const auto seen = [&](const std::string& what) { return counts[what] > 0; };
  for (std::uint64_t seed = 1; seed <= 10 && !std::ranges::all_of(wanted, seen); ++seed) {
    for (const auto& [what, count] : RunSeed(seed, options).object_counts) counts[what] += count;
  }
  for (const std::string& what : wanted) EXPECT_TRUE(seen(what)) << what;
}

}  // namespace
}  // namespace hs::sim
