#include "core/control/service_limiter.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "core/control/door_model_test.h"

namespace hs {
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
        for (const bool is_unfair : {false, !app.computes}) {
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

TEST(ServiceLimiter, AQueueThatItsClientsLeaveServesTheNewestFirst) {
  for (std::uint64_t seed = 1; seed <= ModelSeeds(); ++seed) {
    ModelledSite site(seed);
    site.workers = 3;
    site.patience = 1;
    site.visitors = 3;
    site.Run(30);
    site.visitors = 1.02 * site.Capacity();
    EXPECT_GT(site.Run(300).whole, 0.75 * 300 * site.Capacity()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace hs
