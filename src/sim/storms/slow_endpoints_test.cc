// Healthy requests beside an endpoint that hangs or has become slow, on the model of a site's doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>

#include "sim/storms/request_kinds_test.h"

namespace hs::sim {
namespace {

TEST(RequestKinds, AKindThatHangsIsOverdueAndKeepsNoOtherOut) {
  ModelledSite site;
  SitePath report{.kind = "8", .seconds = 0.1, .needs_worker = false};
  site.Come(report, 2);
  CalmDown(site);
  report.seconds = 1000;
  double pages_refused = 0;
  for (int i = 0; i < 300; ++i) {
    site.Come(report, 1);
    const double refused = site.Run(0.2).refused[site.page.kind];
    if (i >= 50) pages_refused += refused;
  }
  EXPECT_EQ(pages_refused, 0);
  EXPECT_GT(site.share().overdue, 8);
  EXPECT_LT(site.share().overdue, 150) << "half of them were refused";
  EXPECT_EQ(site.share().lasting, 0);
}

// Its late answers end each silence.
TEST(RequestKinds, AnEndpointThatWaitsForAThirdPartyKeepsNoHealthyPageOut) {
  for (const double hangs_for : {10, 30}) {
    for (const double pause : {0.2, 0.5}) {
      double refused = 0, visits = 0;
      for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        ModelledSite site(seed);
        site.visitors = 4;
        for (const auto& [until, takes] : {std::pair{30.0, 0.1}, {120.0, hangs_for}}) {
          while (site.now < until) {
            site.Come({.kind = "8", .seconds = takes, .needs_worker = false}, 1);
            ModelledSite::Seen seen = site.Run(pause);
            refused += seen.refused[site.page.kind];
            visits += seen.visits;
          }
        }
      }
      EXPECT_LT(refused, 0.01 * visits) << "each " << pause << " s for " << hangs_for << " s";
    }
  }
}

// An app with room has a calm of 35 s and then an upset of 40 s. `step` is called ten times a second, with the seconds
// since the upset began. Returns the mean refusals of a run.
double RefusedBeside(double visitors,
                     const std::function<void(ModelledSite&, int step, double upset)>& step) {
  double refused = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ModelledSite site(seed);
    site.workers = 1000;
    site.page.seconds = 0.1;
    site.visitors = visitors;
    for (int i = 0; i < 750; ++i) {
      step(site, i, (i - 350) / 10.0);
      refused += site.Run(0.1).Refused() / 10;
    }
  }
  fmt::print("{:.1f} refused\n", refused);
  return refused;
}

TEST(RequestKinds, AReportThatHasBecomeSlowIsServed) {
  for (const std::uint64_t every : {3U, 5U}) {
    Prng random(every);
    const double refused = RefusedBeside(8, [&](ModelledSite& site, int, double upset) {
      if (random.Below(every) == 0) site.Come({"8", upset < 0 ? 0.1 : 3 + 7 * random.Unit()}, 1);
    });
    EXPECT_LT(refused, 10);
  }
}

TEST(RequestKinds, UploadsMayBeginWhilePagesBecomeSlow) {
  const double refused = RefusedBeside(2, [](ModelledSite& site, int step, double upset) {
    if (upset >= 0) site.page.seconds = 2;
    if (upset >= 0 && step % 2 == 0) site.Come({kUpload.kind, 10}, 1);
  });
  EXPECT_EQ(refused, 0);
}

TEST(RequestKinds, ACrowdOfPollsMayGrowWhileAnEndpointHangs) {
  for (const double visitors : {8.0, 0.3}) {
    const double refused = RefusedBeside(visitors, [](ModelledSite& site, int step, double upset) {
      if (step % 10 == 0) site.Come({"8", upset < 0 ? 0.1 : 30}, 1);
      if (step == 0 || step == 400) site.Come(kPoll, step == 0 ? 30 : 170);
    });
    EXPECT_LT(refused, 40) << "only the requests that would hang";
  }
}

TEST(RequestKinds, ACrowdOfPollsWithEarlyAnswersMayGrowTenfold) {
  const double refused = RefusedBeside(8, [](ModelledSite& site, int step, double upset) {
    SitePath chat = kChat;
    chat.seconds = 20;
    if (step < 30) site.Come(chat, 1);
    if (upset >= 0 && upset < 1.8) site.Come(chat, 15);
  });
  EXPECT_LT(refused, 30);
}

}  // namespace
}  // namespace hs::sim
