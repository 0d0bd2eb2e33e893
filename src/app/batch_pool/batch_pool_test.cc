#include "app/batch_pool/batch_pool.h"

#include <gtest/gtest.h>

#include <numeric>

#include "sim/membership/scale.h"

namespace hs {
namespace {

TEST(BatchPool, EveryRoundIsDoneByAllBeforeTheNextBegins) {
  constexpr std::size_t kSize = 3;
  BatchPool batch_pool(kSize);
  ASSERT_EQ(batch_pool.size(), kSize);
  std::vector<std::uint64_t> done(kSize, 0);
  for (std::uint64_t round = 1; round <= 2000; ++round) {
    // Each reads what its neighbour wrote in the round before.
    std::vector<std::uint64_t> before = done;
    batch_pool.Do([&](std::size_t which) { done[which] = before[(which + 1) % kSize] + 1; });
    ASSERT_EQ(std::accumulate(done.begin(), done.end(), std::uint64_t{0}), kSize * round);
  }
}

TEST(BatchPool, WhoLayDownIsWoken) {
  BatchPool batch_pool(2, 0);  // he does so at once
  std::vector<int> done(2, 0);
  for (int round = 0; round < 300; ++round) batch_pool.Do([&](std::size_t which) { ++done[which]; });
  EXPECT_EQ(done, (std::vector<int>{300, 300}));
}

TEST(BatchPool, AWorldThatItWorksAtTakesTheSameCourse) {
  sim::ScaleOptions options;
  options.nodes = 300;  // large enough for all that only large clusters do
  options.steady_for = 5s;
  const sim::ScaleResult alone = sim::RunScale(options);
  BatchPool batch_pool(2);
  options.parts = batch_pool.size();
  options.together = [&](const BatchPool::Work& work) { batch_pool.Do(work); };
  EXPECT_EQ(sim::RunScale(options).digest, alone.digest);
}

TEST(BatchPool, OneAloneNeedsNoThreads) {
  BatchPool batch_pool(1);
  int done = 0;
  batch_pool.Do([&](std::size_t which) { done += which == 0 ? 1 : 100; });
  EXPECT_EQ(done, 1);
}

}  // namespace
}  // namespace hs
