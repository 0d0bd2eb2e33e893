#include "sim/swarm/swarm.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <set>

#include "base/prng.h"

namespace hs::sim {
namespace {

std::string Explain(const SwarmResult& result) {
  std::string text = "seed " + std::to_string(result.seed) + ", " + std::to_string(result.hosts) + " hosts\n";
  for (const auto& line : result.violations) text += "violation: " + line + "\n";
  for (const auto& line : result.not_converged) text += "not converged: " + line + "\n";
  for (const auto& line : result.faults) text += "fault: " + line + "\n";
  return text;
}

TEST(Swarm, EverySeedKeepsItsPromisesAndConverges) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const SwarmResult result = RunSeed(seed, {});
    EXPECT_TRUE(result.Passed()) << Explain(result);
    EXPECT_GT(result.acknowledged, 0u) << "people must have got something done in seed " << seed;
  }
}

// A seed fails if a feature that it has does no work, so these pairs really run together in tools/check.
TEST(Swarm, EveryPairOfFeaturesOccursInTheFirst200Seeds) {
  std::set<std::string> lacking;
  const auto pair_of = [](Feature a, Feature b) {
    return std::string(FeatureName(a)) + " with " + std::string(FeatureName(b));
  };
  for (const FeatureRow& a : FeatureTable()) {
    for (const FeatureRow& b : FeatureTable()) {
      if (a.feature < b.feature) lacking.insert(pair_of(a.feature, b.feature));
    }
  }
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Features features = FeaturesOf(seed, {});
    for (const Feature a : features) {
      for (const Feature b : features) lacking.erase(pair_of(a, b));
    }
  }
  EXPECT_EQ(lacking, std::set<std::string>{});
}

TEST(Swarm, TheSameSeedLivesTheSameLife) {
  SwarmOptions options;
  options.faults_for = 20s;
  const SwarmResult first = RunSeed(42, options);
  const SwarmResult second = RunSeed(42, options);
  EXPECT_EQ(first.digest, second.digest);
  EXPECT_EQ(first.steps, second.steps);
  EXPECT_NE(first.digest, RunSeed(43, options).digest);
}

}  // namespace
}  // namespace hs::sim
