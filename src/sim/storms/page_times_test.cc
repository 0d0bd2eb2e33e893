// Pages whose normal time is new, unknown or has changed, on the model of a site's doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "sim/storms/request_kinds_test.h"

namespace hs::sim {
namespace {

TEST(RequestKinds, QuickFailuresDoNotBecomeTheNorm) {
  ModelledSite site;
  CalmDown(site);
  site.page = {.kind = site.page.kind, .seconds = 0.001, .fails = true};
  site.Run(120);
  EXPECT_NEAR(site.kinds().usual(), 0.2, 0.03);
}

TEST(RequestKinds, ABurstOfARareSlowKindIsLetIn) {
  ModelledSite site;
  const SitePath report{.kind = "8", .seconds = 3.5, .needs_worker = false};
  site.Come(report, 2);
  CalmDown(site);
  site.Run(600);
  site.Come(report, 30);
  EXPECT_EQ(site.Run(10).Refused(), 0);
}

TEST(RequestKinds, AQuickerVersionIsProtectedAtOnce) {
  ModelledSite site;
  site.visitors = 10;
  site.Run(60);
  site.page.seconds = 0.02;
  site.visitors = 50;
  site.Run(4);
  site.patience = 1;
  site.visitors = 1000;
  EXPECT_GT(site.Run(8).whole, 0.9 * 8 * site.Capacity());
}

TEST(RequestKinds, PagesThatAPortHasTimedAreWorkBehindAnyBacklog) {
  ModelledSite site;
  site.timed_page = 0.2;
  site.visitors = 100;
  site.Stall(3);  // The connections that came before the overflow are answered first.
  EXPECT_LT(site.Run(4).inside_max, 20);
  ExpectStormIsShed(site);
}

TEST(RequestKinds, PagesThatShareAProcessorAreWorkAlsoUnderANewPath) {
  for (const double seconds : {0.05, 0.15, 0.3}) {
    for (const bool by_port : {false, true}) {
      for (const bool is_new : {false, true}) {
        for (const double factor : {5, 20}) {
          SCOPED_TRACE(fmt::format("{} s, port {}, new {}, {} times", seconds, by_port, is_new, factor));
          ModelledSite site;
          site.computes = true;
          site.workers = 1;
          site.page.seconds = seconds;
          site.assets = 5;
          site.asset.kind += kAssetMark;
          if (by_port) {
            (is_new ? site.timed_usual : site.timed_page) = seconds;
            site.Bypass(20);
          } else {
            site.visitors = 0.1 * site.Capacity();
            site.Run(60);
            if (is_new) site.page.kind = "9";
          }
          site.visitors = factor * site.Capacity();
          site.Run(5);
          EXPECT_GT(site.Run(35).whole, (by_port ? 0.7 : 0.9) * 35 * site.Capacity());
        }
      }
    }
  }
}

// As Apache, which answers on an open connection while new ones wait for a process.
TEST(RequestKinds, PagesWithoutACalmAreNoLongPollsIfTheirBacklogIsServedOutOfOrder) {
  for (const bool by_port : {false, true}) {
    for (const bool computes : {false, true}) {
      int lasting = 0;
      for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        ModelledSite site(seed);
        site.is_unfair = true;
        site.computes = computes;
        site.spread = 0.3;
        if (by_port) {
          site.timed_page = site.timed_usual = site.page.seconds;
        } else {
          CalmDown(site);
          site.page.kind = "9";
        }
        site.visitors = 5 * site.Capacity();
        site.Run(5 + static_cast<double>(seed % 10));
        site.Stall(8);
        site.Run(25);
        lasting += site.kinds().Lasts(site.page.kind);
      }
      EXPECT_EQ(lasting, 0) << "port " << by_port << ", computes " << computes;
    }
  }
}

TEST(RequestKinds, ANewSlowPageIsServedByAnAppWithRoom) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ModelledSite site(seed);
    site.workers = 1000;
    site.page.seconds = 0.05;
    site.visitors = 5;
    site.background_cores = seed % 2 == 0 ? 0.3 : 0;
    site.spare_cores = 1;
    site.Run(30);
    site.page = {.kind = "3", .seconds = seed % 4 == 0 ? 1.0 : 2.0, .random = seed % 4 != 0};
    site.spread = 0.4;
    site.visitors = 40;
    site.Run(30);
    EXPECT_EQ(site.Run(60).Refused(), 0) << "seed " << seed;
  }
}

// Other pages pass, as they do beside long polls.
TEST(RequestKinds, APageThatAloneWaitsForALockedDatabaseIsNoLongPoll) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.other_page = {.kind = "7", .seconds = 0.02, .needs_worker = false};
    site.other_share = 0.5;
    site.visitors = 0.4 * site.Capacity();
    site.Run(40);
    if (seed % 2 == 0) site.page.kind = "3";
    site.visitors = 10 * site.Capacity();
    site.Run(static_cast<double>(1 + seed % 7));
    site.Stall(12);
    site.Run(25);
    EXPECT_LT(site.Run(30).inside_max, site.patience * site.Capacity()) << "seed " << seed;
  }
}

// As Node.js, the app has one thread on a box with more processors.
TEST(RequestKinds, AStormForANewPageThatIsDearerThanTheUsualOnesIsServed) {
  for (const double calm_visitors : {2, 10}) {
    for (const double seconds : {0.3, 0.5}) {
      for (std::uint64_t seed = 1; seed <= 10 * ModelSeeds(); ++seed) {
        ModelledSite site(seed);
        site.workers = 2;
        site.page.seconds = 0.1;
        site.asset = {.kind = "2f", .seconds = 0.0005};
        site.assets = 5;
        site.has_one_connection = true;
        site.spare_cores = 0.8;
        site.visitors = calm_visitors;
        site.Run(30);
        site.visitors = 0;
        site.Run(1);
        site.workers = 1;
        site.computes = true;
        site.page = {.kind = "3", .seconds = seconds};
        site.visitors = 50;
        site.Run(6);
        EXPECT_GT(site.Run(30).whole, 0.8 * 30 * site.Capacity())
            << calm_visitors << " visitors in calm, " << seconds << " s, seed " << seed;
      }
    }
  }
}

TEST(RequestKinds, AnAppThatSendsItsHeadersBeforeItWorksIsStillProtected) {
  ModelledSite site;
  site.page.headers_first = true;
  CalmDown(site);
  ExpectStormIsShed(site);
}

TEST(RequestKinds, SlowPagesThatSendTheirHeadersFirstAreNoLongPollsInAStorm) {
  for (const int workers : {4, 16}) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      ModelledSite site(seed);
      site.workers = workers;
      site.page = {.kind = "1", .seconds = 1.2, .headers_first = true};
      site.spread = 0.3;
      site.patience = 8;
      site.visitors = 0.5;
      site.Run(12);
      site.visitors = 5 * site.Capacity();
      site.Run(5);
      EXPECT_GT(site.Run(30).whole, 0.85 * 30 * site.Capacity()) << workers << " workers, seed " << seed;
    }
  }
}

TEST(RequestKinds, AScannersPathsDisplaceNoKindThatIsInUse) {
  ModelledSite site;
  CalmDown(site);
  site.visitors = 0;
  for (int i = 0; i < 2000; ++i) {
    site.Come({.kind = std::to_string(100 + i), .seconds = 0.001, .needs_worker = false}, 4);
    site.Run(0.01);
  }
  const std::string text = site.kinds().Exchange(Time{1h}, "").value();
  EXPECT_LE(std::ranges::count(text, '\n'), kRequestKindsMax + 20);
  EXPECT_TRUE(text.contains("\n1 2")) << text;
}

}  // namespace
}  // namespace hs::sim
