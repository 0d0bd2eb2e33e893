// Storms and locks that could be taken for a slowdown.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <tuple>

#include "sim/storms/modelled_site_test.h"

namespace hs::sim {
namespace {

constexpr std::uint64_t kMistakenSeeds = 10;

TEST(CalmPlaces, AStormThatBeginsWithAPauseLosesLittleToTheGuess) {
  struct Row {
    const char* why;
    int workers;
    double seconds, factor, patience;
    void (*pause)(ModelledSite&);
    double served_least;
  };
  const auto overflow = [](ModelledSite& site) {
    site.visitors = 0;
    site.Run(300);
    site.RestartAgents();
    site.timed_page = site.timed_usual = site.page.seconds;
    site.passed_visitors = 0.3 * site.Capacity();
    site.Bypass(16);
  };
  const Row rows[] = {{"a database's processor is shared", 1, 0.2, 5, 5,
                       [](ModelledSite& site) { site.computes = site.computes_elsewhere = true; }, 0.85},
                      {"a lock", 4, 0.2, 5, 2, [](ModelledSite& site) { site.Stall(1.5); }, 0.85},
                      {"a port has let pages pass", 4, 0.2, 5, 2, overflow, 0.85},
                      {"the places hold the whole queue", 1, 0.05, 1.5, 2, overflow, 0.75}};
  for (const Row& row : rows) {
    double served = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      ModelledSite site(seed);
      site.workers = row.workers;
      site.page.seconds = row.seconds;
      site.spread = 0.3;
      site.patience = row.patience;
      site.visitors = 0.3 * site.Capacity();
      site.Run(30);
      row.pause(site);
      site.visitors = row.factor * site.Capacity();
      site.Run(5);
      served += site.Run(35).whole / (35 * site.Capacity() * 20);
    }
    fmt::print("{}: {:.0f} % served\n", row.why, 100 * served);
    EXPECT_GT(served, row.served_least) << row.why;
  }
}

// The first answers have waited behind the pages that the ports let pass, and the next ones have not.
TEST(CalmPlaces, AWrongGuessBehindAPortSeldomCostsSeconds) {
  int spoiled = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    ModelledSite site(seed);
    site.page.seconds = 0.7;
    spoiled += ServedBehindPorts(site, seed, 6, 20) < 0.93;
  }
  fmt::print("{} of 60 storms lose over 2 s\n", spoiled);
  EXPECT_LE(spoiled, 5);
}

// Such pauses are common on a busy box. The assets of the calm must not hide the storm, nor count as pages that leave.
TEST(CalmPlaces, AShortPauseAsAStormBeginsLeavesNoBacklogInASiteWithAssets) {
  for (const double pause : {0.15, 0.25, 0.8}) {
    int spoiled = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      ModelledSite site(seed);
      site.workers = 2;
      site.page.seconds = 0.1;
      site.asset.kind = "2f";
      site.assets = seed % 2 == 0 ? 5 : 10;
      site.has_one_connection = true;
      site.spread = 0.03;
      site.patience = 3;
      site.visitors = 0.5 * site.Capacity();
      site.Run(4 + 0.001 * static_cast<double>(seed));
      site.visitors = 10 * site.Capacity();
      site.Run(0.02 * static_cast<double>(seed % 7));
      site.Stall(pause);
      site.Run(4.5);
      spoiled += site.Run(8).whole < 0.85 * 8 * site.Capacity();
    }
    fmt::print("a pause of {} s spoils {} of 100 storms\n", pause, spoiled);
    EXPECT_LE(spoiled, 2) << pause << " s";
  }
}

// A guess would keep the queue long for seconds.
TEST(CalmPlaces, NoGuessDelaysTheRefusalsOfAStormThatFollowsASlowdownOrAWrongGuess) {
  const std::pair<const char*, void (*)(ModelledSite&)> pasts[] = {
      {"a slowdown with the usual traffic",
       [](ModelledSite& site) {
         site.page.seconds = 1.5;
         site.Run(60);
       }},
      {"a storm on a shared processor", [](ModelledSite& site) {
         site.computes = site.computes_elsewhere = true;
         site.workers = 1;
         site.visitors = 25;
         site.Run(15);
         site.visitors = 1;
         site.Run(60);
       }}};
  for (const auto& [what, happen] : pasts) {
    double seconds = 0;
    for (std::uint64_t seed = 1; seed <= kMistakenSeeds; ++seed) {
      ModelledSite site(seed);
      site.workers = 20;
      site.visitors = 6;
      site.Run(30);
      happen(site);
      site.visitors = 5 * site.Capacity();
      while (site.Run(0.1).Refused() == 0) seconds += 0.1 / kMistakenSeeds;
    }
    fmt::print("{}: refused after {:.1f} s\n", what, seconds);
    EXPECT_LT(seconds, 2.5) << what;
  }
}

// Each box has less than one busy worker, as it would have in a slowdown.
TEST(CalmPlaces, AStormOnBoxesThatShareAFewWorkersIsNoSlowdown) {
  for (const auto& [workers, seconds, served_least] :
       {std::tuple{1, 0.2, 0.8}, {2, 0.45, 0.6}, {2, 0.6, 0.45}}) {
    double served = 0;
    for (std::uint64_t seed = 1; seed <= kMistakenSeeds; ++seed) {
      ModelledSite site(seed);
      site.AddReplica(1);
      site.AddReplica(2);
      site.workers = workers;
      site.page.seconds = seconds;
      site.asset.kind = "2f";
      site.assets = 3;
      site.visitors = 0.3 * site.Capacity();
      site.Run(25);
      site.visitors = 5 * site.Capacity();
      site.Run(5);
      served += site.Run(40).whole / (40 * site.Capacity() * kMistakenSeeds);
    }
    fmt::print("{} workers of {} s: {:.0f} % served\n", workers, seconds, 100 * served);
    EXPECT_GT(served, served_least) << workers << " workers of " << seconds << " s";
  }
}

// The pages that the port has let pass take throughput from those of the door.
TEST(CalmPlaces, AStormBehindABusyPortIsNoSlowdown) {
  for (std::uint64_t seed = 1; seed <= kMistakenSeeds; ++seed) {
    ModelledSite site(seed);
    site.workers = 1;
    site.computes = true;
    site.Run(30);
    site.timed_page = site.timed_usual = site.page.seconds;
    site.passed_visitors = 0.8 * site.Capacity();
    site.Bypass(10);
    site.visitors = 5 * site.Capacity();
    site.Run(5);
    EXPECT_GT(site.Run(15).whole, 0.95 * 15 * site.Capacity()) << "seed " << seed;
  }
}

// As WordPress on a part of a core, into which three ports have let seconds of work.
TEST(CalmPlaces, FewPagesFollowThoseThatAPortHasLetPass) {
  for (const double quota : {0.3, 0.6}) {
    for (std::uint64_t seed = 1; seed <= 2 * kMistakenSeeds; ++seed) {
      SCOPED_TRACE(fmt::format("{} cores, seed {}", quota, seed));
      ModelledSite site(seed);
      site.workers = 1;
      site.computes = true;
      site.quota = quota;
      site.page.seconds = 0.04;
      site.spread = 0.3;
      const double capacity = quota * site.Capacity();
      const double passed = std::floor((3 + static_cast<double>(seed % 4)) * capacity);
      site.Run(12);
      site.Bypass(static_cast<std::size_t>(passed));
      site.Run(1.05);
      site.timed_page = site.timed_usual = site.page.seconds;
      site.passed_visitors = 0.1 * capacity;
      site.visitors = 5 * capacity;
      EXPECT_LE(site.Run(4).inside_max, passed + 6);
      EXPECT_GT(site.Run(20).whole, 0.85 * 20 * capacity);
    }
  }
}

TEST(CalmPlaces, AShortLockEarlyInAStormStartsNoRetry) {
  for (std::uint64_t seed = 1; seed <= kMistakenSeeds; ++seed) {
    ModelledSite site(seed);
    site.workers = 16;
    site.page.seconds = 0.3;
    site.spread = 0.3;
    site.patience = 2;
    site.visitors = 0.3 * site.Capacity();
    site.Run(30);
    site.visitors = 1.5 * site.Capacity();
    site.Run(3);
    site.Stall(2);
    EXPECT_GT(site.Run(60).whole, 0.88 * 60 * site.Capacity()) << "seed " << seed;
  }
}

// As WordPress with a core or a part of one. In calm, a page runs at full speed.
TEST(CalmPlaces, AStormOnAFullProcessorIsNoSlowdown) {
  for (const double quota : {0.3, 0.6, 1.0}) {
    for (const bool headers_first : {false, true}) {
      std::vector<double> first, later;  // the seconds of work inside
      for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        ModelledSite site(seed);
        site.workers = 1;
        site.computes = true;
        site.quota = quota;
        site.page = {.kind = "1", .seconds = 0.025, .headers_first = headers_first};
        site.asset = {.kind = "2f", .seconds = 0.0005};
        site.assets = 5;
        site.spread = 0.3;
        const double capacity = quota * site.Capacity();
        site.visitors = 0.1 * capacity;
        site.Run(15 + static_cast<double>(seed) / 40);
        site.visitors = 5 * capacity;
        first.push_back(site.Run(5).inside_max / capacity);
        site.Run(5);
        later.push_back(site.Run(20).inside_max / capacity);
      }
      std::ranges::sort(first);
      std::ranges::sort(later);
      const std::string what = fmt::format("{} cores, headers first {}", quota, headers_first);
      fmt::print("{}: 9 of 10 runs have up to {:.1f} s inside, later {:.1f} s\n", what, first[35], later[35]);
      EXPECT_LT(first[35], 4) << what;
      EXPECT_LT(later[35], 1) << what;
    }
  }
}

// As Node, whose assets wait behind pages. The limit is cut before the storm's first requests are answered.
TEST(CalmPlaces, AStormOnAnEventLoopIsNoSlowdown) {
  for (const double seconds : {0.05, 0.1}) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
      ModelledSite site(seed);
      site.workers = 1;
      site.is_unfair = true;
      site.page.seconds = seconds;
      site.asset = {.kind = "2f", .seconds = 0.0003};
      site.assets = 5;
      site.spread = 0.05;
      site.visitors = 0.1 * site.Capacity();
      site.Run(12 + static_cast<double>(seed) / 40);
      site.visitors = 5 * site.Capacity();
      EXPECT_LT(site.Run(5).inside_max * seconds, 2) << seconds << " s a page, seed " << seed;
    }
  }
}

// Visitors reload while the database is locked.
TEST(CalmPlaces, TheBacklogOfALockIsNoSlowdown) {
  for (std::uint64_t seed = 1; seed <= kMistakenSeeds; ++seed) {
    ModelledSite site(seed);
    site.each_page_is_new = true;
    site.asset.kind = "2f";
    site.assets = 5;
    site.spread = 0.1;
    site.visitors = 0.5 * site.Capacity();
    site.Run(12);
    site.Stall(8);
    site.Run(3);
    site.visitors *= 2;
    const double backlog = site.Run(5).inside_max;
    site.visitors /= 2;
    EXPECT_LE(site.Run(10).inside_max, backlog + site.workers) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hs::sim
