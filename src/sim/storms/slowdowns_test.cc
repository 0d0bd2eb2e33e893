// Apps that become slower, on the model of their doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>

#include "sim/storms/modelled_site_test.h"

namespace hs::sim {
namespace {

struct Slowdown {
  double before = 0;  // seconds
  double after = 0;
  double visitors = 0;
};
constexpr std::array<Slowdown, 6> kSlowdowns = {
    {{0.03, 0.8, 20}, {0.1, 0.5, 25}, {0.2, 1.5, 15}, {0.05, 0.3, 100}, {0.4, 2.2, 5}, {0.02, 0.6, 100}}};
constexpr std::uint64_t kSlowdownSeeds = 10;

void SlowDown(const Slowdown& slowdown, ModelledSite& site) {
  site.workers = 1000;
  site.page.seconds = slowdown.before;
  site.visitors = slowdown.visitors;
  site.Run(30);
  site.slowed = slowdown.after / slowdown.before;
}

TEST(CalmPlaces, SteadyTrafficIsHardlyEverRefusedWhenAnAppWithRoomBecomesSlower) {
  std::string with_refusals;
  int runs = 0;
  for (const auto& [before, after, visitors] : kSlowdowns) {
    for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
      ModelledSite site(seed);
      SlowDown({before, after, visitors}, site);
      if (site.Run(30).Refused() == 0) continue;
      ++runs;
      with_refusals += fmt::format("from {} to {} s, seed {}; ", before, after, seed);
    }
  }
  EXPECT_LE(runs, 1) << with_refusals;
}

void OverflowAfter(const Slowdown& slowdown, ModelledSite& site) {
  site.workers = 1000;
  site.Run(30);
  site.page.seconds = slowdown.after;
  site.timed_page = site.timed_usual = slowdown.before;
  site.visitors = site.passed_visitors = slowdown.visitors;
}

// The limit of an overflow begins at 4, so answers of over 2 s raise it too slowly for a few requests.
TEST(CalmPlaces, APortTellsTheTrafficThatTheDoorHasNotSeen) {
  for (const Slowdown& slowdown : kSlowdowns) {
    for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
      ModelledSite site(seed);
      OverflowAfter(slowdown, site);
      EXPECT_LE(site.Run(30).Refused(), slowdown.after > 2 ? 5 : 0)
          << fmt::format("to {} s, seed {}", slowdown.after, seed);
    }
  }
}

// The first answers are then the quickest, and their times hide the slowdown.
TEST(CalmPlaces, ASlowdownIsAlsoFoundWhereTimesVary) {
  for (const bool is_port : {false, true}) {
    for (const Slowdown& slowdown : kSlowdowns) {
      int runs = 0;
      for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        ModelledSite site(seed);
        site.page.random = true;
        (is_port ? OverflowAfter : SlowDown)(slowdown, site);
        if (site.Run(30).Refused() > 0) ++runs;
      }
      fmt::print("{}, to {} s: {} of 20 runs have refusals\n", is_port ? "port" : "route", slowdown.after,
                 runs);
      EXPECT_LE(runs, slowdown.after > 2 ? 10 : 2);
    }
  }
}

TEST(CalmPlaces, ASlowdownBehindAPortIsServedAgainAfterRefusals) {
  for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
    ModelledSite site(seed);
    OverflowAfter({0.2, 1.5, 15}, site);
    site.Run(2);
    site.Come(site.page, 200);
    EXPECT_GT(site.Run(30).Refused(), 0) << "seed " << seed;
    EXPECT_EQ(site.Run(30).Refused(), 0) << "seed " << seed;
  }
}

// Pages with assets have become slower, and the app has room for twice its visitors.
TEST(CalmPlaces, RefusalsInASlowdownDoNotSustainThemselves) {
  const std::pair<const char*, void (*)(ModelledSite&)> upsets[] = {
      {"the agent restarts",
       [](ModelledSite& site) {
         site.Run(15);
         site.RestartAgents();
       }},
      {"the database was locked",
       [](ModelledSite& site) {
         site.Stall(6);
         site.Run(6);
       }},
      {"a burst comes",
       [](ModelledSite& site) {
         site.Run(15);
         const double usual = std::exchange(site.visitors, 100);
         site.Run(5);
         site.visitors = usual;
       }},
      {"three ports overflow in turn", [](ModelledSite& site) {
         site.visitors = 0;
         site.Run(300);
         site.RestartAgents();
         site.timed_page = site.timed_usual = 0.05;
         for (const std::uint64_t ports : {1U, 2U, 3U}) {
           site.ports = ports;
           site.passed_visitors = site.visitors += 5;
           site.Run(2);
         }
       }}};
  for (const auto& [what, happen] : upsets) {
    for (const bool random : {false, true}) {
      double refused = 0, visits = 0;
      for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        ModelledSite site(seed);
        site.workers = 40;
        site.page = {.kind = "1", .seconds = 0.05, .random = random};
        site.asset.kind = "2f";
        site.assets = 3;
        site.visitors = 15;
        site.Run(20);
        site.WriteNote();
        site.page.seconds = 1.3;
        happen(site);
        site.Run(15);
        const ModelledSite::Seen seen = site.Run(60);
        refused += seen.Refused();
        visits += seen.visits;
      }
      fmt::print("{}, random {}: {:.1f} % refused\n", what, random, 100 * refused / visits);
      EXPECT_LT(refused, 0.05 * visits);
    }
  }
}

// The app has room for all. Some visitors are refused or late until the boxes have found that out.
TEST(CalmPlaces, MostVisitorsAreServedWhenASlowdownComesWithMoreTrafficOrIsSevere) {
  struct Phase {
    double lasts, page, visitors;
  };
  struct Row {
    const char* what;
    double usual_visitors;
    double served_least;  // of the visitors
    std::vector<Phase> phases;
  };
  const Row rows[] = {{"the traffic triples", 5, 0.99, {{75, 1.2, 15}}},
                      {"the traffic grows five times", 5, 0.95, {{75, 1.2, 25}}},
                      {"pages take 3.5 s", 8, 0.97, {{45, 3.5, 8}}},
                      {"pages take 4 s at first", 12, 0.9, {{8, 4, 12}, {37, 1.5, 12}}},
                      {"a burst comes", 8, 0.9, {{15, 1.5, 8}, {1, 1.5, 68}, {29, 1.5, 8}}}};
  for (const Row& row : rows) {
    for (std::size_t boxes = 1; boxes <= 3; ++boxes) {
      double whole = 0, visits = 0;
      for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
        ModelledSite site(seed);
        for (std::size_t box = 1; box < boxes; ++box) site.AddReplica(box);
        SlowDown({0.05, 0.05, row.usual_visitors}, site);
        for (const auto& [lasts, page, visitors] : row.phases) {
          site.page.seconds = page;
          site.visitors = visitors;
          const ModelledSite::Seen seen = site.Run(lasts);
          whole += seen.whole;
          visits += seen.visits;
        }
        site.visitors = 0;
        whole += site.Run(site.patience).whole;
      }
      fmt::print("{}, {} boxes: {:.0f} % served\n", row.what, boxes, 100 * whole / visits);
      EXPECT_GT(whole, row.served_least * visits) << row.what << ", " << boxes << " boxes";
    }
  }
}

// A port's time follows the slowdown for a while before the overflow, so waiting could explain the first answers.
TEST(CalmPlaces, ASlowdownThatLooksLikeAStormIsFoundByTrying) {
  struct Row {
    const char* what;
    std::size_t boxes;
    double timed;  // by the port; 0: the service has a route
    Slowdown slowdown;
    double served_least;
  };
  const Row rows[] = {{"a port, steady traffic", 1, 0.45, {0.1, 2.2, 5}, 0.95},
                      {"a port, three times the traffic", 1, 0.45, {0.1, 1.2, 15}, 0.95},
                      {"a port, five times the traffic", 1, 0.45, {0.1, 1.2, 25}, 0.93},
                      {"a port, three boxes", 3, 0.3, {0.1, 1.2, 25}, 0.8},
                      {"a port, quick pages", 1, 0.25, {0.2, 0.6, 50}, 0.9},
                      {"a route, five times the traffic", 1, 0, {0.4, 1.2, 25}, 0.95},
                      {"a route, quick pages", 1, 0, {0.2, 0.6, 50}, 0.95},
                      {"a route, quick pages, three boxes", 3, 0, {0.2, 0.6, 50}, 0.7},
                      {"a route, much slower pages", 1, 0, {0.2, 1.5, 25}, 0.95}};
  for (const auto& [what, boxes, timed, slowdown, served_least] : rows) {
    double whole = 0, visits = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      ModelledSite site(seed);
      site.spread = 0.3;
      site.asset.kind = "2f";
      site.assets = 3;
      for (std::size_t box = 1; box < boxes; ++box) site.AddReplica(box);
      if (timed > 0) {
        OverflowAfter({timed, slowdown.after, 5 * 0.67}, site);
        site.ports = 3;
      } else {
        SlowDown({slowdown.before, slowdown.after, 5}, site);
      }
      site.visitors = slowdown.visitors;
      const ModelledSite::Seen seen = site.Run(45);
      site.visitors = 0;
      const double served = seen.whole + site.Run(site.patience).whole;
      if (boxes == 1) {
        EXPECT_GT(served, 0.7 * seen.visits) << what << ": refusals go on, seed " << seed;
      }
      whole += served;
      visits += seen.visits;
    }
    fmt::print("{}: {:.0f} % served\n", what, 100 * whole / visits);
    EXPECT_GT(whole, served_least * visits) << what;
  }
}

// Their answers come in waves, and the assets of a wave must not be taken for further pages.
TEST(CalmPlaces, ASlowdownOfPagesWithEqualTimesAndManyAssetsIsServedAtOnce) {
  for (const bool is_port : {false, true}) {
    int runs = 0;
    for (const Slowdown& slowdown : {Slowdown{0.2, 1.5, 30}, {0.05, 1.2, 25}}) {
      for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        ModelledSite site(seed);
        site.spread = 0.01;
        site.asset.kind = "2f";
        site.assets = 5;
        (is_port ? OverflowAfter : SlowDown)({slowdown.before, slowdown.after, slowdown.visitors / 5}, site);
        site.visitors = slowdown.visitors;
        if (site.Run(20).Refused() > 0) ++runs;
      }
    }
    EXPECT_LE(runs, 5) << (is_port ? "port" : "route");
  }
}

// Without refusals, a port lets its connections pass again after 5 to 10 s.
TEST(CalmPlaces, APortMayOverflowAgainAndAgainInOneSlowdown) {
  for (const double pause : {5, 120}) {
    for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
      ModelledSite site(seed);
      OverflowAfter({0.2, 1.5, 6}, site);
      for (int overflow = 1; overflow <= 3; ++overflow) {
        site.visitors = 25;
        SCOPED_TRACE(fmt::format("overflow {}, {} s, seed {}", overflow, pause, seed));
        ModelledSite::Seen seen = site.Run(10);
        EXPECT_LE(seen.Refused(), 15);
        if (overflow > 1 && pause < 10) {
          EXPECT_LT(seen.Quantile(0.9), 2.5);
        }
        site.visitors = 0;
        site.Run(pause);
      }
    }
  }
}

// In calm, the first app uses an eighth of its processor. The others use half or all of it without any request.
TEST(CalmPlaces, AnAppThatComputesGetsPlacesWhileItsRequestsCanHaveTheProcessor) {
  for (const auto& [page_computes, background] : {std::pair{0.025, 0.0}, {0.003, 0.5}, {0.003, 1.0}}) {
    double whole = 0, visits = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      ModelledSite site(seed);
      site.page_computes = page_computes;
      site.background_cores = background;
      site.spread = 0.3;
      site.asset.kind = "2f";
      site.assets = 3;
      SlowDown({0.2, 1.2, 5}, site);
      site.visitors = 15;
      const ModelledSite::Seen seen = site.Run(60);
      whole += seen.whole;
      visits += seen.visits;
    }
    fmt::print("{} s a page, {} cores beside: {:.0f} % served\n", page_computes, background,
               100 * whole / visits);
    EXPECT_GT(whole, 0.93 * visits) << background << " cores beside";
  }
}

// The few pages of the calm seem to have cost all of the job's time.
TEST(CalmPlaces, AJobThatHasEndedTakesNoPlacesFromASlowdown) {
  const auto served_after = [](double job_cores) {
    double whole = 0, visits = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      ModelledSite site(seed);
      site.spread = 0.3;
      site.asset.kind = "2f";
      site.assets = 5;
      site.visitors = 1;
      site.Run(60);
      site.background_cores = job_cores;
      site.Run(10);
      site.background_cores = 0;
      SlowDown({0.2, 1.5, 1}, site);
      site.visitors = 30;
      const ModelledSite::Seen seen = site.Run(60);
      whole += seen.whole;
      visits += seen.visits;
    }
    fmt::print("after a job of {} cores: {:.1f} % served\n", job_cores, 100 * whole / visits);
    return whole / visits;
  };
  const double without_job = served_after(0);
  EXPECT_GT(without_job, 0.9);
  EXPECT_GT(served_after(0.95), without_job - 0.01);
}

// As a database that has restarted with a cold cache.
TEST(CalmPlaces, ASlowdownAfterALockGetsPlacesOnceTheBacklogIsAnswered) {
  double refused = 0, visits = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.spread = 0.3;
    site.asset.kind = "2f";
    site.assets = 5;
    SlowDown({0.1, 0.5, 25}, site);
    site.Stall(8);
    site.Run(9);
    const ModelledSite::Seen seen = site.Run(20);
    refused += seen.Refused();
    visits += seen.visits;
  }
  EXPECT_LT(refused, 0.05 * visits);
}

TEST(CalmPlaces, AGuessThatWasRightDoesNotSpoilALaterStorm) {
  double served = 0;
  for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
    ModelledSite site(seed);
    site.spread = 0.3;
    site.asset.kind = "2f";
    site.assets = 3;
    SlowDown({0.2, 1.5, 6}, site);
    site.workers = 60;
    site.visitors = 25;
    site.Run(60);
    const double capacity = site.Capacity() / site.slowed;
    site.visitors = 5 * capacity;
    served += site.Run(15).whole / (15 * capacity * kSlowdownSeeds);
  }
  EXPECT_GT(served, 0.75);
}

// A box that misses the slowdown keeps a low limit, and the doors then send it most requests.
TEST(CalmPlaces, NoBoxStaysBehindWhenASlowdownComesWithMoreTraffic) {
  for (const double before : {0.06, 0.1}) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
      ModelledSite site(seed);
      site.spread = 0.3;
      site.door_share = 1.0 / 3;
      site.AddReplica(1);
      site.AddReplica(2);
      SlowDown({before, 1.2, 5}, site);
      site.visitors = 15;
      const ModelledSite::Seen seen = site.Run(55);
      EXPECT_LT(seen.Refused(), 0.06 * seen.visits) << "from " << before << " s, seed " << seed;
    }
  }
}

TEST(CalmPlaces, AnAppWithoutRoomDoesNotGetEverMoreRequests) {
  for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
    ModelledSite site(seed);
    site.page.seconds = 0.05;
    site.visitors = 0.3 * site.Capacity();
    site.Run(30);
    site.slowed = 15;
    const double capacity = site.Capacity() / site.slowed;
    EXPECT_LT(site.Run(15).inside_max, 2.5 * site.visitors * 0.75) << "seed " << seed;
    EXPECT_GT(site.Run(30).whole, 0.85 * 30 * capacity) << "seed " << seed;
  }
}

TEST(CalmPlaces, ASlowSpellOfFewWorkersLeavesNoBacklogInsideTheApp) {
  for (std::uint64_t seed = 1; seed <= kSlowdownSeeds; ++seed) {
    ModelledSite site(seed);
    site.page.seconds = 0.1;
    site.visitors = 25;
    site.Run(30);
    site.page.seconds = 2;
    const double inside = site.Run(3).inside_max;
    site.page.seconds = 0.1;
    EXPECT_LE(std::max(inside, site.Run(10).inside_max), 5 * site.workers) << "seed " << seed;
    EXPECT_GT(site.Run(10).whole, 0.8 * 10 * site.visitors) << "seed " << seed;
  }
}

// Returns the share of the next 25 s that is served. The app has room.
double ServedWithSlowAssets(int assets, double seconds) {
  double whole = 0, visits = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    ModelledSite site(seed);
    site.workers = 1000;
    site.page.seconds = 0.1;
    site.asset = {"2f", 0.002};
    site.assets = assets;
    site.spread = 0.03;
    site.patience = 10;
    site.visitors = 8;
    site.Run(20);
    site.page.seconds = site.asset.seconds = seconds;
    const ModelledSite::Seen seen = site.Run(25);
    site.visitors = 0.001;
    whole += seen.whole + site.Run(10).whole;
    visits += seen.visits;
  }
  fmt::print("{} assets of {} s: {:.0f} % served\n", assets, seconds, 100 * whole / visits);
  return whole / visits;
}

// As when the sessions of an app that serves its own files become slow.
TEST(CalmPlaces, AssetsThatBecomeAsSlowAsTheirPagesGetPlacesToo) {
  EXPECT_GT(ServedWithSlowAssets(5, 0.9), 0.8);
  EXPECT_GT(ServedWithSlowAssets(10, 0.6), 0.6);
}

}  // namespace
}  // namespace hs::sim
