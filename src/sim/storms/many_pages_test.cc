// Sites with many pages, on the model of their doors.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/storms/modelled_site_test.h"
#include "sim/storms/storm_run.h"

namespace hs::sim {
namespace {

constexpr std::uint64_t kEndlessPaths = 1'000'000'000;

// `play` returns a share of what can be served. It runs on apps of several sizes, each with few, many and endless paths.
void ExpectOnSitesWithManyPages(double worst_least, double mean_least, double (*play)(ModelledSite&)) {
  constexpr std::pair<int, double> kApps[] = {{4, 0.2}, {4, 0.7}, {2, 0.45}, {8, 0.1}, {16, 0.3}};
  constexpr std::uint64_t kSeeds = 3;
  for (const std::uint64_t paths : {std::uint64_t{20}, std::uint64_t{200}, kEndlessPaths}) {
    double mean = 0;
    for (const auto& [workers, seconds] : kApps) {
      for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
        ModelledSite site(seed);
        site.workers = workers;
        site.page.seconds = seconds;
        site.spread = 0.3;
        site.assets = 3;
        site.asset.kind += kAssetMark;
        site.paths = paths;
        site.visitors = 0.3 * site.Capacity();
        const double served = play(site);
        EXPECT_GT(served, worst_least)
            << fmt::format("{} paths, {} workers of {} s, seed {}", paths, workers, seconds, seed);
        mean += served / (kSeeds * std::size(kApps));
      }
    }
    EXPECT_GT(mean, mean_least) << paths << " paths";
  }
}

double ServedOfPossible(ModelledSite& site, double seconds) {
  const ModelledSite::Seen seen = site.Run(seconds);
  return std::min(1.0, seen.whole / std::min(seen.visits, seconds * site.Capacity()));
}

double ServedOfStorm(ModelledSite& site) {
  site.visitors = 5 * site.Capacity();
  site.Run(5);
  return ServedOfPossible(site, 20);
}

TEST(WholeWork, AStormMayAskForPagesThatCalmHasNotShown) {
  ExpectOnSitesWithManyPages(0.85, 0.95, [](ModelledSite& site) {
    site.Run(8);
    return ServedOfStorm(site);
  });
}

TEST(WholeWork, APortMayHaveTimedOnlyTheUsualPage) {
  ExpectOnSitesWithManyPages(0.8, 0.93, [](ModelledSite& site) {
    site.passed_visitors = std::exchange(site.visitors, 0);
    site.Run(30);
    site.timed_usual = site.page.seconds;
    site.Bypass(16);
    return ServedOfStorm(site);
  });
}

// The queue has more kinds than the door counts before its first pages are answered.
TEST(WholeWork, PagesThatTheDoorCannotTellApartAreWork) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ModelledSite site(seed);
    site.page.seconds = 0.7;
    site.spread = 0.1;
    site.assets = 5;
    site.asset.kind += kAssetMark;
    site.paths = kEndlessPaths;
    site.passed_visitors = 0.1 * site.Capacity();
    site.Run(30);
    site.timed_usual = site.page.seconds;
    site.Bypass(12);
    site.visitors = 40 * site.Capacity();
    site.Run(5);
    EXPECT_GT(ServedOfPossible(site, 20), 0.7) << "seed " << seed;
  }
}

// The door's table is full before the first asset is asked for, and stays so, since refused pages are in it too.
TEST(WholeWork, AStormThatFillsTheDoorsTableOfKindsIsServedBehindAPort) {
  for (const auto& [workers, seconds, passed] : {std::tuple{4, 0.7, 6U}, {1, 0.2, 15U}}) {
    double mean = 0;
    int spoiled = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
      ModelledSite site(seed);
      site.workers = workers;
      site.page.seconds = seconds;
      site.each_page_is_new = true;
      const double served = ServedBehindPorts(site, seed, passed, 20);
      spoiled += served < 0.7;
      mean += served / 40;
    }
    EXPECT_LE(spoiled, 1) << workers << " workers";
    EXPECT_GT(mean, 0.93) << workers << " workers";
  }
}

// Each page soon has as many requests waiting as long polls that connect at once.
TEST(WholeWork, AStormOnDozensOfNewPagesKeepsNoLongQueue) {
  double seconds = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.page = {.kind = "1", .seconds = 0.7, .random = true};
    site.workers = 8;
    site.visitors = 1;
    site.Run(30);
    site.paths = 30;
    site.visitors = 20 * site.Capacity();
    site.Run(5);
    for (int second = 0; second < 20; ++second) seconds += (site.Run(1).Quantile(0.5) > 3) / 20.0;
  }
  fmt::print("visits take over 3 s for {:.1f} s\n", seconds);
  EXPECT_LT(seconds, 2.5);
}

// The limit lets a page wait inside for longer than a new long poll must stay.
TEST(WholeWork, NewPagesOfASecondAreNoLongPolls) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.workers = 8;
    site.page.seconds = 1;
    site.spread = seed % 2 == 0 ? 0.3 : 0.02;
    site.each_page_is_new = true;
    site.visitors = 0.15 * site.Capacity();
    site.Run(30);
    EXPECT_GT(ServedOfStorm(site), 0.7) << "seed " << seed;
  }
}

TEST(WholeWork, ALockInAStormEndsWithItself) {
  ExpectOnSitesWithManyPages(0.6, 0.92, [](ModelledSite& site) {
    site.Run(30);
    site.visitors = 5 * site.Capacity();
    site.Run(10);
    EXPECT_LT(site.share().places, 0.1 * site.Capacity() + 1) << "pages in the queue seem to stay";
    site.Stall(15);
    site.Run(18);
    return ServedOfPossible(site, 20);
  });
}

// The app must first work off what was let in, at 4 pages a second in the worst case.
TEST(WholeWork, ALockInCalmLeavesLittleInsideTheAppAlsoBesideAScanner) {
  ExpectOnSitesWithManyPages(0.7, 0.93, [](ModelledSite& site) {
    site.Run(30);
    site.visitors = 0.6 * site.Capacity();
    site.Stall(15);
    for (int second = 0; second < 21; ++second) {
      site.Come({fmt::format("scan{}", second), 0.002, false}, 1);
      site.Run(1);
    }
    return ServedOfPossible(site, 10);
  });
}

// Nothing refuses new pages at once, as it does a known kind that hangs. Their clients have left when the lock ends.
TEST(WholeWork, TheQueueOfALockDoesNotFollowItsBacklogIntoTheApp) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ModelledSite site(seed);
    site.workers = 8;
    site.page.seconds = 0.1;
    site.paths = kEndlessPaths;
    site.visitors = 0.5 * site.Capacity();
    site.Run(12);
    site.Stall(15);
    site.Run(15 + 2);
    ModelledSite::Seen after = site.Run(10);
    EXPECT_EQ(after.Refused(), 0) << "seed " << seed;
    EXPECT_LT(after.Quantile(1), 1) << "seed " << seed;
  }
}

TEST(WholeWork, KnownPagesThatAllHangGetPlacesAtThePaceOfOne) {
  ModelledSite site;
  site.paths = 20;
  site.visitors = 10;
  site.Run(60);
  site.Stall(15);
  site.Run(14);
  EXPECT_LE(site.share().places, 14 / (kStalledTimes * site.page.seconds));
}

TEST(WholeWork, ARareSlowPageIsLearnedInACrowdThatIsAnsweredInTime) {
  ModelledSite site;
  site.workers = 100;
  site.page.seconds = 0.1;
  site.visitors = 150;
  site.Run(10);
  site.other_page = {"3", 1};
  site.other_share = 0.004;
  site.Run(60);
  EXPECT_THAT(site.kinds().Exchange(site.Now(), "").value_or(""), testing::HasSubstr("\n3 1000000 "));
}

TEST(WholeWork, ALockTeachesNothingThatSpoilsALaterStorm) {
  ExpectOnSitesWithManyPages(0.8, 0.95, [](ModelledSite& site) {
    site.Run(8);
    site.visitors = 0.6 * site.Capacity();
    site.Stall(15);
    site.Run(40);
    EXPECT_LT(site.kinds().usual(), 1.5 * site.page.seconds);
    return ServedOfStorm(site);
  });
}

// The note names the assets, and hardly any page.
TEST(WholeWork, TheTimeOfThePagesOutlivesARestart) {
  ExpectOnSitesWithManyPages(0.8, 0.93, [](ModelledSite& site) {
    site.Run(30);
    site.WriteNote();
    site.RestartAgents();
    site.visitors = 0;
    site.Run(1);
    EXPECT_GT(site.kinds().usual(), 0.7 * site.page.seconds);
    return ServedOfStorm(site);
  });
}

TEST(WholeWork, PagesMayTakeUnequalTimes) {
  ExpectOnSitesWithManyPages(0.7, 0.92, [](ModelledSite& site) {
    site.unequal = 0.9;
    site.Run(30);
    return ServedOfStorm(site);
  });
}

// With few visitors, no page passes the polls for seconds.
TEST(WholeWork, LongPollsWithPathsOfTheirOwnAreNotDoubtedBesideKnownPages) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    ModelledSite site(seed);
    site.visitors = 4;
    site.Run(30);
    site.visitors = 0.05;
    double refused = 0;
    for (int poll = 0; poll < 200; ++poll) {
      site.Come({fmt::format("poll{}", poll), 20, false}, 1);
      refused += site.Run(0.3).Refused();
    }
    EXPECT_EQ(refused, 0) << "seed " << seed;
  }
}

TEST(WholeWork, MoreLongPollsThanTheDoorCanTellApartKeepFewPagesOut) {
  for (const auto& [has_many_pages, pause] : {std::pair{true, 0.15}, {false, 0.025}}) {
    ModelledSite site;
    site.workers = 8;
    site.page.seconds = 0.1;
    site.each_page_is_new = has_many_pages;
    site.visitors = 5;
    site.Run(20);
    std::multimap<double, std::string> due;
    for (int poll = 0; poll < 400; ++poll) due.emplace(site.now + pause * poll, fmt::format("poll{}", poll));
    double visits = 0, whole = 0;
    while (site.now < 140) {
      for (; !due.empty() && due.begin()->first <= site.now; due.erase(due.begin()))
        site.Come({.kind = due.begin()->second, .seconds = 20, .needs_worker = false, .repeats = true}, 1);
      const ModelledSite::Seen seen = site.Run(0.1);
      for (const auto& [kind, count] : seen.refused) {
        if (kind.starts_with("poll")) due.emplace(site.now + 1.5, kind);
      }
      visits += seen.visits;
      whole += seen.whole;
    }
    EXPECT_GT(whole, 0.75 * visits) << (has_many_pages ? "many pages" : "one page");
  }
}

// Returns the refusals of pages and polls in the `seconds` after `skipped` ones. A refused listener asks again within a second.
double RefusalsBesideRooms(std::uint64_t seed, int rooms, int listeners, int skipped, int seconds) {
  const auto poll = [](std::string kind) {
    return ModelledSite::Path{
        .kind = std::move(kind), .seconds = 20, .needs_worker = false, .random = true, .repeats = true};
  };
  ModelledSite site(seed);
  site.page.seconds = 0.1;
  site.visitors = 1;
  site.Run(12);
  site.visitors = 0.1;
  for (int room = 0; room < rooms; ++room) site.Come(poll(fmt::format("room{}", room)), listeners);
  double refused = 0;
  for (int second = 0; second < skipped + seconds; ++second) {
    const ModelledSite::Seen seen = site.Run(1);
    if (second >= skipped) refused += seen.Refused();
    for (const auto& [kind, count] : seen.refused) {
      if (kind.starts_with("room")) site.Come(poll(kind), static_cast<int>(count));
    }
  }
  return refused;
}

// Most answers of such a site are new and late, as those after a lock are.
TEST(WholeWork, PollsOfManyRoomsThatConnectAtOnceAreAllServedInTheEnd) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    EXPECT_EQ(RefusalsBesideRooms(seed, 20, 6, 30, 60), 0) << "seed " << seed;
    EXPECT_EQ(RefusalsBesideRooms(seed, 30, 2, 60, 60), 0) << "seed " << seed;
  }
}

TEST(WholeWork, PagesThatHangTogetherGetTheirPlacesWhileOthersAreServed) {
  double refused = 0, visits = 0;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    ModelledSite site(seed);
    site.page.seconds = 0.05;
    site.spread = 0.3;
    site.visitors = 10;
    for (int second = 0; second < 220; ++second) {
      site.Come({fmt::format("api{}", second % 10), second < 100 ? 0.05 : 30, false}, 1);
      ModelledSite::Seen seen = site.Run(1);
      refused += seen.refused[site.page.kind];
      if (second >= 100) visits += seen.visits;
    }
  }
  EXPECT_LT(refused, 0.05 * visits);
}

TEST(ConcurrencyLimit, RarePagesThatShareTheProcessorOfADatabaseAreNoLongPolls) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const StormSite site{.seed = seed,
                         .limit = StormSite::Limit::kDatabaseProcessor,
                         .workers = 1,
                         .page = 0.3,
                         .spread = 0.02,
                         .paths = 8,
                         .assets = 5,
                         .calm = 12,
                         .calm_visitors = 0.5,
                         .visitors = 60,
                         .upset_page = 0.3};
    EXPECT_GT(RunStormSite(site, true).served, 0.6) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hs::sim
