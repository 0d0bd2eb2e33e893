// Storms, bursts and locks on the model of a site's doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "sim/storms/modelled_site_test.h"

namespace hs::sim {
namespace {

struct ModelledApp {
  const char* why;
  int workers;
  double seconds;
  bool random = false;
  int assets = 0;
  bool assets_need_workers = false;
};

const ModelledApp kModelledApps[] = {
    {"one worker", 1, 0.02},
    {"two workers", 2, 0.04},
    {"two workers, noisy", 2, 0.04, true},
    {"many workers, noisy", 16, 0.1, true},
    {"quick", 1, 0.004, true},
    {"nginx and gunicorn", 4, 0.2, false, 5},
    {"nginx and gunicorn, noisy", 4, 0.2, true, 5},
    {"the workers serve the assets too", 4, 0.2, false, 12, true},
    {"slow", 8, 0.5, true},
    {"slow, with few workers", 2, 0.7, false, 5},
};

void Become(ModelledSite& site, const ModelledApp& app) {
  site.workers = app.workers;
  site.page.seconds = app.seconds;
  site.page.random = app.random;
  site.assets = app.assets;
  site.asset.needs_worker = app.assets_need_workers;
}

// The share of the capacity that was served in time.
double ServedOf(ModelledSite& site, double seconds) {
  return site.Run(seconds).whole / seconds / site.Capacity();
}

TEST(ConcurrencyLimit, AStormIsServedAtCapacityFromItsFifthSecondAndIsOverAtOnce) {
  for (const ModelledApp& app : kModelledApps) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      for (const double factor : {5, 20}) {
        SCOPED_TRACE(fmt::format("{}, {} times, seed {}", app.why, factor, seed));
        ModelledSite site(seed);
        Become(site, app);
        site.visitors = 0.1 * site.Capacity();
        site.Run(std::max(5.0, 60 / site.visitors / 2));
        site.visitors = factor * site.Capacity();
        site.Run(5);
        EXPECT_GT(ServedOf(site, std::clamp(600 / site.Capacity(), 3.0, 60.0)), 0.87);
        site.visitors = 0.3 * site.Capacity();
        site.Run(3);
        EXPECT_EQ(site.Run(10).Refused(), 0);
      }
    }
  }
}

TEST(ConcurrencyLimit, AStormWithoutAnythingKnownIsServedAtCapacity) {
  for (const ModelledApp& app : kModelledApps) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      SCOPED_TRACE(fmt::format("{}, seed {}", app.why, seed));
      ModelledSite site(seed);
      Become(site, app);
      site.asset.kind += kAssetMark;
      site.visitors = 5 * site.Capacity();
      site.Run(5 + 10 * app.seconds);
      // Pages and assets that have always waited behind each other seem slow, so the limit is too high.
      EXPECT_GT(ServedOf(site, std::clamp(600 / site.Capacity(), 3.0, 60.0)),
                app.assets_need_workers ? 0.4 : 0.87);
    }
  }
}

TEST(ConcurrencyLimit, ReplicasOnSeveralBoxesThatShareOneDatabaseServeItsCapacity) {
  for (const std::size_t replicas : {3U, 8U, 20U}) {
    for (const bool before_storm : {false, true}) {
      for (const bool random : {false, true}) {
        for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
          SCOPED_TRACE(fmt::format("{} replicas, before: {}, random {}, seed {}", replicas, before_storm,
                                   random, seed));
          ModelledSite site(seed);
          Become(site, {"", 4, 0.2, random, 5});
          site.visitors = 2;
          site.Run(20);
          if (!before_storm) site.visitors = 100;
          for (std::size_t added = 1; added < replicas; ++added) {
            site.Run(4 / static_cast<double>(replicas));
            site.AddReplica(added % 3);
          }
          site.visitors = 100;
          site.Run(before_storm ? 5 : 1);
          ModelledSite::Seen seen = site.Run(60);
          EXPECT_GT(seen.whole, 0.9 * 60 * site.Capacity());
          EXPECT_LT(seen.inside_max, site.patience * site.Capacity());
        }
      }
    }
  }
}

TEST(ConcurrencyLimit, WaitsStayShortThroughALongStorm) {
  for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
    for (const bool random : {false, true}) {
      SCOPED_TRACE(fmt::format("seed {}, random {}", seed, random));
      ModelledSite site(seed);
      Become(site, {"", 2, 0.04, random});
      for (int storm = 0; storm < 2; ++storm) {
        site.visitors = 35;
        site.Run(10);
        site.visitors = 300;
        EXPECT_LT(site.Run(60).Quantile(0.95), random ? 0.75 : 0.35) << "the first seconds included";
      }
    }
  }
}

TEST(ConcurrencyLimit, ALoadThatCreepsBeyondTheCapacityDoesNotBecomeTheNorm) {
  ModelledSite site;
  for (site.visitors = 2; site.visitors < 30; site.visitors += 0.2) site.Run(2);
  ModelledSite::Seen seen = site.Run(30);
  EXPECT_GT(seen.whole, 0.95 * 30 * site.Capacity());
  EXPECT_LT(seen.Quantile(0.9), 1.5);
}

TEST(ConcurrencyLimit, EachPageMayHaveAPathOfItsOwn) {
  ModelledSite site;
  site.each_page_is_new = true;
  site.assets = 5;
  site.visitors = 2;
  site.Run(20);
  site.visitors = 100;
  site.Run(5);
  ModelledSite::Seen seen = site.Run(30);
  EXPECT_GT(seen.whole, 0.9 * 30 * site.Capacity());
  EXPECT_LT(seen.Quantile(0.9), 1.5);
}

// Long polls are new kinds that stay too, and they would get places of their own.
TEST(ConcurrencyLimit, SlowPagesWithPathsOfTheirOwnDoNotEscapeIt) {
  for (const ModelledApp& app : {ModelledApp{"two workers", 2, 0.45}, {"four workers", 4, 0.7}}) {
    for (const bool computes : {false, true}) {
      for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        ModelledSite site(seed);
        Become(site, app);
        site.each_page_is_new = true;
        site.computes = site.computes_elsewhere = computes;
        site.spread = 0.3;
        site.visitors = 0.3 * site.Capacity();
        site.Run(30);
        site.visitors = 5 * site.Capacity();
        site.Run(5);
        EXPECT_GT(ServedOf(site, 35), 0.8)
            << fmt::format("{}, computes {}, seed {}", app.why, computes, seed);
      }
    }
  }
}

TEST(ConcurrencyLimit, PagesWithPathsOfTheirOwnMayAllWaitBehindAPortsBacklog) {
  for (std::uint64_t seed = 1; seed <= 16; ++seed) {
    ModelledSite site(seed);
    Become(site, {"", 4, 0.7, false, 5});
    site.asset.kind += kAssetMark;
    site.spread = 0.02;
    site.each_page_is_new = true;
    site.Run(30);
    site.timed_usual = site.page.seconds;
    site.passed_visitors = 1.5;
    site.ports = 3;
    site.Bypass(20);
    site.visitors = 28.5;
    site.Run(5);
    EXPECT_GT(ServedOf(site, 20), 0.6) << "seed " << seed;
  }
}

TEST(ConcurrencyLimit, LongPollsMayHavePathsOfTheirOwnOnAQuietSiteWithManyPages) {
  ModelledSite site;
  Become(site, {"", 8, 0.3});
  site.each_page_is_new = true;
  site.visitors = 2;
  site.Run(30);
  site.visitors = 0.5;
  double refused = 0;
  for (int poll = 0; poll < 240; ++poll) {
    site.Come({fmt::format("poll{}", poll), 10, false}, 1);
    refused += site.Run(0.25).Refused();
  }
  EXPECT_EQ(refused, 0);
}

TEST(ConcurrencyLimit, ChangesOfTheAppAreFollowedWithinAStorm) {
  for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
    ModelledSite site(seed);
    site.visitors = 20;
    site.page.seconds = 0.05;
    site.Run(10);
    site.visitors = 500;
    for (const auto& [workers, seconds] :
         {std::pair{4, 0.05}, {16, 0.05}, {16, 0.25}, {16, 0.11}, {2, 0.05}, {2, 0.01}}) {
      SCOPED_TRACE(fmt::format("{} workers of {} s, seed {}", workers, seconds, seed));
      site.workers = workers;
      site.page.seconds = seconds;
      site.Run(15);
      EXPECT_GT(ServedOf(site, 10), 0.88);
    }
  }
}

TEST(ConcurrencyLimit, PagesThatAStormMakesSlowerKeepAllWorkersBusy) {
  for (const bool random : {false, true}) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      SCOPED_TRACE(fmt::format("random {}, seed {}", random, seed));
      ModelledSite site(seed);
      Become(site, {"", 4, 0.1, random});
      site.visitors = 0.3 * site.Capacity();
      site.Run(40);
      site.page.seconds *= 1.8;
      site.visitors = 5 * site.Capacity();
      site.Run(5);
      EXPECT_GT(ServedOf(site, 35), 0.87);
    }
  }
}

TEST(ConcurrencyLimit, NothingIsRefusedBelowTheCapacity) {
  for (const ModelledApp& app : kModelledApps) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      SCOPED_TRACE(fmt::format("{}, seed {}", app.why, seed));
      ModelledSite site(seed);
      Become(site, app);
      site.visitors = (app.seconds < 0.5 ? 0.75 : 0.5) * site.Capacity();
      EXPECT_EQ(site.Run(40).Refused(), 0);
    }
  }
}

TEST(ConcurrencyLimit, ManyAtOnceAreNoOverload) {
  for (const double seconds : {0.005, 0.05, 0.3, 1.0, 2.0, 3.0, 8.0}) {
    for (const bool random : {false, seconds <= 1}) {
      for (const double calm : {0.0, 2.0}) {
        for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
          SCOPED_TRACE(
              fmt::format("{} s, random {}, {} a second before, seed {}", seconds, random, calm, seed));
          ModelledSite site(seed);
          Become(site, {"", 1000, seconds, random});
          site.visitors = calm;
          site.Run(30);
          for (const int clients : {20, 100, 400}) {
            site.Come(site.page, clients);
            EXPECT_EQ(site.Run(6 + 3 * seconds).Refused(), 0) << clients;
          }
        }
      }
    }
  }
}

TEST(ConcurrencyLimit, ABurstThatWasServedOnceDoesNotWaitAgain) {
  ModelledSite site;
  Become(site, {"", 1000, 3});
  for (const int clients : {1, 48}) {
    site.Come(site.page, clients);
    site.Run(600);
  }
  site.Come(site.page, 48);
  EXPECT_LT(site.Run(10).Quantile(0.75), 3.1);
}

TEST(ConcurrencyLimit, BurstsThatTheLimitSplitsSoonStopWaiting) {
  for (const double seconds : {0.4, 2.0, 4.0}) {
    for (const int burst : {9, 12, 20, 40}) {
      SCOPED_TRACE(fmt::format("{} requests of {} s", burst, seconds));
      ModelledSite site;
      Become(site, {"", 1000, seconds});
      for (const int clients : {1, burst, burst, burst}) {
        site.Come(site.page, clients);
        EXPECT_EQ(site.Run(30).Refused(), 0);
      }
      site.Come(site.page, burst);
      EXPECT_LT(site.Run(30).Quantile(1), 1.05 * seconds);
    }
  }
}

// The limit is still below the workers when the queue is 2.25 s old, so no answer shows saturation.
TEST(ConcurrencyLimit, AStormOnManySlowWorkersIsNotLetInAsABurst) {
  for (const auto& [workers, seconds, served_least] :
       {std::tuple{16, 0.7, 0.8}, {32, 1.0, 0.75}, {8, 1.0, 0.8}, {8, 1.5, 0.6}}) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      ModelledSite site(seed);
      site.workers = workers;
      site.page.seconds = seconds;
      EXPECT_GT(ServedBehindPorts(site, seed, 6, 20), served_least)
          << fmt::format("{} workers of {} s, seed {}", workers, seconds, seed);
    }
  }
}

TEST(ConcurrencyLimit, ABurstThatNearlyFillsTheQueueIsLetIn) {
  for (const double seconds : {1.0, 1.4, 2.0}) {
    ModelledSite site;
    Become(site, {"", 2000, seconds});
    site.visitors = 2;
    site.Run(30);
    site.Come(site.page, 980);
    EXPECT_EQ(site.Run(10).Refused(), 0) << seconds << " s";
  }
}

TEST(ConcurrencyLimit, TheLimitOutgrowsAJumpOfTrafficThatTheAppCanServe) {
  for (const auto& [seconds, visitors] : {std::pair{0.7, 150}, {1.0, 60}, {1.5, 60}, {2.0, 30}}) {
    ModelledSite site;
    Become(site, {"", 1000, seconds});
    site.visitors = 1;
    site.Run(30);
    site.visitors = visitors;
    EXPECT_EQ(site.Run(20).Refused(), 0) << visitors << " a second of " << seconds << " s";
  }
}

TEST(ConcurrencyLimit, RequestsThatTakeLongerThanBeforeAreNoOverload) {
  for (const double seconds : {0.1, 0.3, 1.0}) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      SCOPED_TRACE(fmt::format("{} s, seed {}", seconds, seed));
      ModelledSite site(seed);
      Become(site, {"", 1000, 0.03});
      site.visitors = 50;
      site.Run(10);
      site.page.seconds = seconds;
      site.visitors = 300;
      site.Run(3 + 10 * seconds);
      EXPECT_EQ(site.Run(10).Refused(), 0);
    }
  }
}

TEST(ConcurrencyLimit, TheUsualLoadIsServedAgainWhenADependencyTakesSeconds) {
  for (const double seconds : {2.0, 3.5}) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      ModelledSite site(seed);
      Become(site, {"", 1000, 0.1});
      site.visitors = 20;
      site.Run(30);
      site.page.seconds = seconds;
      site.Run(20 * seconds);
      EXPECT_EQ(site.Run(30).Refused(), 0) << seconds << " s, seed " << seed;
    }
  }
}

TEST(ConcurrencyLimit, ADatabaseThatWasLockedLeavesLittleWorkBehind) {
  for (const double visitors : {2, 10, 100}) {
    SCOPED_TRACE(visitors);
    ModelledSite site;
    site.assets = 5;
    site.visitors = 2;
    site.Run(30);
    site.visitors = visitors;
    for (int lock = 0; lock < 3; ++lock) {
      site.Stall(15);
      EXPECT_LT(site.Run(15).inside_max, 2.5 * site.Capacity());
      site.Run(3);
      const ModelledSite::Seen seen = site.Run(20);
      EXPECT_GT(seen.whole, 0.9 * std::min(seen.visits, 20 * site.Capacity()));
      EXPECT_TRUE(visitors > site.Capacity() || seen.Refused() == 0);
    }
  }
}

}  // namespace
}  // namespace hs::sim
