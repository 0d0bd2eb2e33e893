// What can happen during a storm or before it, on the model of a site's doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cmath>

#include "sim/storms/modelled_site_test.h"

namespace hs::sim {
namespace {

struct Upset {
  const char* what;
  void (*happen)(ModelledSite& site, double seconds);
};

void AnswerAtOnce(ModelledSite& site, double seconds, bool fails) {
  const ModelledSite::Path page = std::exchange(
      site.page, {.kind = site.page.kind, .seconds = 0.001, .needs_worker = false, .fails = fails});
  site.Run(seconds);
  site.page = page;
}

const Upset kUpsets[] = {
    {"nothing", [](ModelledSite& site, double seconds) { site.Run(seconds); }},
    {"errors", [](ModelledSite& site, double seconds) { AnswerAtOnce(site, seconds, true); }},
    {"cached pages", [](ModelledSite& site, double seconds) { AnswerAtOnce(site, seconds, false); }},
    {"slow pages",
     [](ModelledSite& site, double seconds) {
       site.slowed = 5;
       site.Run(seconds);
       site.slowed = 1;
     }},
    {"a lock",
     [](ModelledSite& site, double seconds) {
       site.Stall(seconds);
       site.Run(seconds);
     }},
    {"a hang and a restart",
     [](ModelledSite& site, double seconds) {
       site.Stall(seconds);
       site.Run(seconds - 0.01);
       site.Restart();
     }},
};

struct UpsetApp {
  const char* why;
  int workers;
  double seconds;
  int assets = 0;
  bool computes = false;
  double other_share = 0, other_seconds = 0;  // of the pages that need no worker
  double served_least = 0.87;
};

const UpsetApp kUpsetApps[] = {
    {"three workers", 3, 0.2},
    {"one worker, with assets", 1, 0.1, 3},
    {"a shared processor", 1, 0.15, 0, true},
    {"slow", 8, 0.8},
    {"a cache has a fifth of the pages", 3, 0.2, 0, false, 0.2, 0.001},
    // Several of those can hold most of the places.
    {"some pages wait for a third party", 3, 0.2, 0, false, 0.02, 8, 0.7},
};

void ExpectRecovery(const UpsetApp& app, const Upset& upset, double seconds, ModelledSite& site) {
  site.workers = app.workers;
  site.page.seconds = app.seconds;
  site.assets = app.assets;
  site.computes = app.computes;
  site.other_page = {.kind = site.page.kind, .seconds = app.other_seconds, .needs_worker = false};
  site.other_share = app.other_share;
  site.visitors = 0.2 * site.Capacity();
  site.Run(60);
  site.visitors = 5 * site.Capacity();
  site.Run(15);
  upset.happen(site, seconds);
  site.Run(15);
  ModelledSite::Seen seen = site.Run(60);
  EXPECT_GT(seen.whole, app.served_least * 60 * site.Capacity());
  EXPECT_LT(seen.inside_max, site.patience * site.Capacity());
  site.visitors = 0.2 * site.Capacity();
  site.Run(3);
  seen = site.Run(30);
  EXPECT_GT(seen.whole, 0.85 * seen.visits);
}

TEST(ServiceLimiter, NoUpsetInAStormOutlastsItself) {
  for (const UpsetApp& app : kUpsetApps) {
    for (const Upset& upset : kUpsets) {
      for (const double seconds : {5, 60}) {
        for (const bool is_unfair : {false, true}) {
          if (is_unfair && app.computes) continue;
          for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
            SCOPED_TRACE(fmt::format("{}: {} for {} s, unfair {}, seed {}", app.why, upset.what, seconds,
                                     is_unfair, seed));
            ModelledSite site(seed);
            site.is_unfair = is_unfair;
            ExpectRecovery(app, upset, seconds, site);
          }
        }
      }
    }
  }
}

// Long polls have places of their own, so such pages would have no limit.
TEST(ServiceLimiter, PagesThatFailedAtOnceAreNotTakenForLongPolls) {
  const auto errors = std::ranges::find(kUpsets, std::string_view("errors"), &Upset::what);
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    ModelledSite site(seed);
    site.is_unfair = true;
    site.workers = 3;
    site.other_page = {.kind = site.page.kind, .seconds = 8, .needs_worker = false};
    site.other_share = 0.02;
    site.visitors = 0.2 * site.Capacity();
    site.Run(60);
    site.visitors = 5 * site.Capacity();
    site.Run(15);
    errors->happen(site, 60);
    EXPECT_LT(site.Run(40).inside_max, 500) << "seed " << seed;
  }
}

TEST(ServiceLimiter, AQueueThatItsClientsLeaveServesTheNewestFirst) {
  for (const double door_share : {1.0, 0.33, 0.0}) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      ModelledSite site(seed);
      site.door_share = door_share;
      site.workers = 3;
      site.patience = 1;
      site.visitors = 3;
      site.Run(30);
      site.visitors = 1.02 * site.Capacity();
      EXPECT_GT(site.Run(300).whole, 0.75 * 300 * site.Capacity()) << door_share << ", seed " << seed;
    }
  }
}

// Many apps render a page for a file that is missing.
TEST(ServiceLimiter, FilesThatHaveBecomeWorkDoNotKeepPagesOut) {
  for (const int assets : {1, 5}) {
    for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
      SCOPED_TRACE(fmt::format("{} assets, seed {}", assets, seed));
      ModelledSite site(seed);
      site.asset.kind = "2f";
      site.assets = assets;
      site.visitors = 0.2 * site.Capacity();
      site.Run(60);
      site.other_page = {.kind = site.asset.kind, .seconds = site.page.seconds};
      site.other_share = 0.95;
      site.visitors = 5 * site.Capacity();
      site.Run(5);
      ModelledSite::Seen seen = site.Run(30);
      EXPECT_GT(seen.whole, 0.85 * 30 * site.Capacity());
      EXPECT_GT(seen.answered[site.page.kind], 0.5 * 0.05 * seen.whole);
      EXPECT_LT(seen.Quantile(0.5), 1.5);
      site.other_share = 0;
      site.visitors = 0.2 * site.Capacity();
      site.Run(3);
      EXPECT_EQ(site.Run(30).Refused(), 0);
    }
  }
}

// As those of an app that scales images. Quick files of the same kind hide that in its normal time.
TEST(ServiceLimiter, FilesThatWereAlwaysWorkDoNotKeepPagesOut) {
  for (const int assets : {0, 5}) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      SCOPED_TRACE(fmt::format("{} assets, seed {}", assets, seed));
      ModelledSite site(seed);
      site.asset.kind = "2f";
      site.assets = assets;
      site.other_page = {.kind = site.asset.kind, .seconds = site.page.seconds};
      site.other_share = 0.5;
      site.visitors = 0.2 * site.Capacity();
      site.Run(60);
      site.other_share = 0.95;
      site.visitors = 5 * site.Capacity();
      site.Run(10);
      ModelledSite::Seen seen = site.Run(60);
      EXPECT_GT(seen.whole, 0.85 * 60 * site.Capacity());
      EXPECT_GT(seen.answered[site.page.kind], 0.5 * 0.05 * seen.whole);
    }
  }
}

enum class Start : std::uint8_t { kIdleRoute, kIdlePort, kBesideVisitors };

// Each burst follows the last answer of the one before.
double RefusedOfBursts(double usual, const ModelledSite::Path& path, int burst, Start start) {
  ModelledSite site;
  site.workers = 1000;
  site.page.seconds = usual;
  site.timed_usual = start == Start::kIdlePort ? usual : 0;
  site.visitors = start == Start::kIdlePort ? 0 : 5;
  site.Run(25);
  if (start != Start::kBesideVisitors) {
    site.visitors = 0;
    site.Run(5);
    site.Rest(3.9);
    site.Run(3);
  }
  double refused = 0;
  for (int round = 0; round < 4; ++round) {
    site.Come(path, burst);
    for (double open = burst; open > 0;) {
      ModelledSite::Seen seen = site.Run(0.1);
      refused += seen.Refused();
      open -= seen.answered[path.kind] + seen.refused[path.kind];
    }
  }
  return refused;
}

TEST(ServiceLimiter, BurstsForANewSlowPathThatTheAppCanServeAreNotRefused) {
  for (const double usual : {0.02, 0.1, 0.4, 1.0}) {
    for (const double seconds : {0.3, 0.7, 1.2, 2.0, 3.0, 4.0}) {
      for (const int burst : {15, 40, 100}) {
        for (const Start start : {Start::kIdleRoute, Start::kIdlePort, Start::kBesideVisitors}) {
          for (const char* kind : {"7", "7f"})
            EXPECT_EQ(RefusedOfBursts(usual, {kind, seconds}, burst, start), 0)
                << fmt::format("{} of kind {} that take {} s, usually {} s, start {}", burst, kind, seconds,
                               usual, std::to_underlying(start));
        }
      }
    }
  }
}

TEST(ServiceLimiter, ADatabaseWithOtherWorkCostsAnAppWithRoomNoRequest) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    for (const double computing_seconds : {2.0, 10.0}) {
      ModelledSite site(seed);
      site.workers = 1000;
      site.page.seconds = 0.1;
      site.visitors = 5;
      site.database_has_other_work = [&](double now) { return std::fmod(now, 10) < computing_seconds; };
      site.Run(20 + static_cast<double>(seed));
      site.Come({"7", 1.2}, 100);
      EXPECT_EQ(site.Run(15).Refused(), 0) << computing_seconds << " of 10 s, seed " << seed;
    }
  }
}

TEST(ServiceLimiter, ANewPageWhoseTimesVaryIsLearnedFromBursts) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    for (const double seconds : {0.7, 1.2, 2.0}) {
      ModelledSite site(seed);
      site.workers = 1000;
      site.page.seconds = 0.1;
      site.visitors = 5;
      site.Run(25);
      Prng random(seed);
      for (int round = 0; round < 3; ++round) {
        for (int i = 0; i < 40; ++i) site.Come({"7", seconds * (0.6 + 0.8 * random.Unit())}, 1);
        const double refused = site.Run(30).Refused();
        if (round == 2) {
          EXPECT_EQ(refused, 0) << seconds << " s, seed " << seed;
        }
      }
    }
  }
}

TEST(ServiceLimiter, ABurstThatWaitedInsideTheAppDoesNotSpoilTheNextStorm) {
  for (const int workers : {2, 4, 8}) {
    for (const double seconds : {0.2, 0.5, 0.7, workers > 2 ? 1.0 : 0.1}) {
      for (const int burst : {0, 15, 30}) {
        ModelledSite site;
        site.workers = workers;
        site.page.seconds = 0.05;
        site.visitors = 2;
        site.Run(30);
        site.Come({"7", seconds}, burst);
        site.Run(burst * seconds / workers + 4);
        site.page = {"7", seconds};
        site.visitors = 5 * site.Capacity();
        site.Run(5);
        EXPECT_GT(site.Run(30).whole, 0.8 * 30 * site.Capacity())
            << fmt::format("{} workers, {} requests of {} s", workers, burst, seconds);
      }
    }
  }
}

TEST(ServiceLimiter, ThePortsTimeOfANewPageMayComeAfterItsOverflow) {
  for (const int burst : {0, 15}) {
    ModelledSite site;
    site.page.seconds = 1;
    site.timed_usual = 0.05;
    if (burst > 0) {
      site.Bypass(11);
      site.Come(site.page, burst);
      site.Run(20);
      site.timed_page = 1;
    }
    site.Bypass(11);
    site.visitors = 5 * site.Capacity();
    site.Run(0.5);
    site.timed_page = 1;
    site.Run(4.5);
    EXPECT_GT(site.Run(30).whole, 0.9 * 30 * site.Capacity()) << burst << " in a burst before";
  }
}

// The port's time may stem from a crowd, and the port lets more pages pass unless the door refuses some.
TEST(ServiceLimiter, PagesThatAPortLetPassMayKeepTheProcessorBusyForLong) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    for (const double timed : {0.4, 0.8, 1.3, 3.1}) {
      SCOPED_TRACE(fmt::format("timed at {} s, seed {}", timed, seed));
      ModelledSite site(seed);
      site.workers = 1;
      site.computes = true;
      site.page.seconds = 0.4;
      site.timed_page = timed;
      site.Bypass(15);
      site.visitors = 5 * site.Capacity();
      ModelledSite::Seen first = site.Run(5);
      EXPECT_LT(first.inside_max, 15 + 8);
      EXPECT_GT(first.Refused(), 0);
      if (timed < 1) {
        EXPECT_GT(site.Run(35).whole, 0.7 * 35 * site.Capacity());
      }
    }
  }
}

// WordPress on a small box. Its calm has small crowds by chance, and one of its pages may end just as the storm begins.
TEST(ServiceLimiter, ABusyCalmDoesNotSpoilTheStormOfPagesThatShareAProcessor) {
  for (const double seconds : {0.45, 0.6}) {
    std::vector<double> served;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
      ModelledSite site(seed);
      site.workers = 1;
      site.computes = true;
      site.page.seconds = seconds;
      site.asset = {"2f", 0.004};
      site.assets = 5;
      site.visitors = 1;
      site.Run(30);
      site.visitors = 20 * site.Capacity();
      site.Run(5);
      served.push_back(site.Run(35).whole / 35 / site.Capacity());
    }
    std::ranges::sort(served);
    fmt::print("pages of {} s: worst {:.2f}, 5th percentile {:.2f}, median {:.2f}\n", seconds, served[0],
               served[10], served[100]);
    EXPECT_GT(served[0], 0.5);
    EXPECT_GT(served[50], 0.85);
  }
}

TEST(ServiceLimiter, ALongLockLeavesOneProcessorLittleToWorkOff) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.workers = 1;
    site.computes = true;
    site.page.seconds = 0.13;
    site.visitors = 0.5 * site.Capacity();
    site.Run(30);
    site.Stall(30);
    EXPECT_LT(site.Run(30).inside_max, 3 * site.Capacity()) << "seed " << seed;
  }
}

TEST(ServiceLimiter, AStormIsRefusedWithinHalfASecond) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.workers = 2;
    site.page.seconds = 0.04;
    site.visitors = 0.5 * site.Capacity();
    site.Run(4);
    site.visitors = 6 * site.Capacity();
    EXPECT_GT(site.Run(0.47).Refused(), 0) << "seed " << seed;
  }
}

TEST(ServiceLimiter, ABoxThatJoinsInAStormKnowsThatASometimesSlowPageIsWork) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.workers = 3;
    site.other_page = {.kind = site.page.kind, .seconds = 8, .needs_worker = false};
    site.other_share = 0.02;
    site.visitors = 0.5 * site.Capacity();
    site.Run(120);
    site.visitors = 5 * site.Capacity();
    site.Run(15);
    site.AddReplica(1);
    site.Stall(30);
    site.Run(45);
    const ModelledSite::Seen seen = site.Run(60);
    EXPECT_GT(seen.whole, 0.7 * 60 * site.Capacity()) << "seed " << seed;
    EXPECT_LT(seen.inside_max, site.patience * site.Capacity()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hs::sim
