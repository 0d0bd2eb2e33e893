// Long polls, streams and new pages on the model of a site's doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "sim/storms/modelled_site_test.h"

namespace hs::sim {
namespace {

using SitePath = ModelledSite::Path;

const SitePath kSocket{.kind = "3", .seconds = 0.002, .needs_worker = false, .stream = true};
const SitePath kPoll{.kind = "4", .seconds = 25, .needs_worker = false, .repeats = true};
const SitePath kChat{.kind = "5", .seconds = 10, .needs_worker = false, .random = true, .repeats = true};
const SitePath kChunks{.kind = "6", .seconds = 1000, .needs_worker = false, .headers_first = true};
const SitePath kUpload{.kind = "7u", .seconds = 60, .needs_worker = false};

void CalmDown(ModelledSite& site) {
  site.visitors = 2;
  site.Run(20);
}

void ExpectStormIsShed(ModelledSite& site, double inside_max = 35) {
  site.visitors = 5 * site.Capacity();
  site.Run(5);
  const ModelledSite::Seen seen = site.Run(20);
  EXPECT_GT(seen.whole, 0.9 * 20 * site.Capacity());
  EXPECT_LT(seen.inside_max, inside_max);
}

TEST(RequestKinds, HundredsThatLastAreLetInAtOnceAndAStormIsShedBesideThem) {
  for (const SitePath& path : {kSocket, kPoll, kChunks, kUpload}) {
    for (const bool calm : {false, true}) {
      SCOPED_TRACE(fmt::format("kind {}, calm before: {}", path.kind, calm));
      ModelledSite site;
      if (calm) CalmDown(site);
      site.Come(path, 900);
      EXPECT_EQ(site.Run(30).Refused(), 0);
      CalmDown(site);
      ExpectStormIsShed(site);
    }
  }
}

TEST(RequestKinds, ThousandsThatLastAreLetInBesidePages) {
  for (const SitePath& path : {kSocket, kPoll}) {
    ModelledSite site;
    CalmDown(site);
    double refused = 0;
    for (int i = 0; i < 100; ++i) {
      site.Come(path, 50);
      refused += site.Run(0.1).Refused();
    }
    EXPECT_EQ(refused + site.Run(30).Refused(), 0) << path.kind;
  }
}

TEST(RequestKinds, NewLongPollsAreFoundWhilePagesFillTheQueueBehindThem) {
  ModelledSite site;
  site.visitors = 10;
  site.Run(10);
  double refused = 0;
  for (int i = 0; i < 40; ++i) {
    site.Come(kPoll, 25);
    refused += site.Run(0.1).refused[kPoll.kind];
  }
  EXPECT_EQ(refused + site.Run(10).refused[kPoll.kind], 0);
  EXPECT_EQ(site.share().places, 1000);
}

TEST(RequestKinds, PagesThatWaitBehindNewLongPollsDoNotCountAsStalled) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    site.workers = 1;
    site.page.seconds = 0.05;
    site.visitors = 5;
    site.Run(10.05);
    site.Come(kPoll, 60);
    site.Come(site.page, 4);
    double refused = 0;
    for (int i = 0; i < 90; ++i) {
      site.Come(kPoll, 10);
      refused += site.Run(0.1).Refused();
    }
    EXPECT_EQ(refused, 0) << "seed " << seed;
  }
}

TEST(RequestKinds, WebSocketsThatTakeTheWorkersSecondsToReconnectAreNotRefused) {
  ModelledSite site;
  site.workers = 1;
  site.page.seconds = 0.004;
  CalmDown(site);
  double refused = 0;
  for (int i = 0; i < 10; ++i) {
    site.Come({.kind = "3", .seconds = 0.003, .stream = true}, 100);
    refused += site.Run(0.1).Refused();
  }
  EXPECT_EQ(refused + site.Run(5).Refused(), 0);
}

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

TEST(RequestKinds, NewLongPollsAreFoundOnceThePagesBeforeThemHaveLeftTheProcessor) {
  ModelledSite site;
  site.computes = true;
  site.visitors = 8;
  site.Run(20.3);
  site.Come(kPoll, 500);
  EXPECT_EQ(site.Run(10).Refused(), 0);
}

TEST(RequestKinds, WhatWasLearnedServesAnotherBoxAtOnce) {
  ModelledSite first;
  first.assets = 5;
  CalmDown(first);
  // Polls that are also answered early look like work at first. Their clients try again.
  double missing = 1000;
  for (int second = 0; second < 40; ++second) {
    first.Come(kChat, static_cast<int>(missing));
    missing = first.Run(1).refused[kChat.kind];
  }
  CalmDown(first);
  EXPECT_EQ(first.share().lasting, 1000);
  const std::string text = first.kinds().Exchange(first.Now(), "").value();
  first.Run(30);
  EXPECT_EQ(first.kinds().Exchange(first.Now(), text), std::nullopt) << text;

  ModelledSite second;
  second.assets = 5;
  EXPECT_EQ(second.kinds().Exchange(Time{1s}, "garbage\n1 x y\n;; 1 1\n" + text), std::nullopt);
  EXPECT_NEAR(second.kinds().usual(), 0.2, 0.03);
  second.Come(kChat, 1000);
  EXPECT_EQ(second.Run(0.2).Refused(), 0);
  EXPECT_GT(second.share().places, 990);
  ExpectStormIsShed(second);
}

TEST(RequestKinds, WorkUnderThePathOfALongPollOrAnAssetHasTheLimit) {
  for (const SitePath& path : {kPoll, kUpload, ModelledSite().asset}) {
    SCOPED_TRACE(path.kind);
    ModelledSite site;
    site.assets = 1;
    CalmDown(site);
    site.Come(path, 20);
    site.Run(70);
    site.assets = 0;
    site.page.kind = path.kind;
    site.visitors = 5 * site.Capacity();
    site.Run(10);
    ExpectStormIsShed(site, 80);
  }
}

// Such pages finish late together, so none is answered at first.
TEST(RequestKinds, AStormOnAProcessorUnderThePathOfLongPollsHasTheLimit) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ModelledSite site(seed);
    site.workers = 1;
    site.computes = true;
    site.page.seconds = 0.12;
    site.spread = 0.3;
    CalmDown(site);
    site.Come(kPoll, 50);
    site.Run(70);
    site.other_page = {.kind = kPoll.kind, .seconds = site.page.seconds};
    site.other_share = 0.95;
    site.visitors = 5 * site.Capacity();
    site.Run(10);
    EXPECT_GT(site.Run(25).whole, 0.7 * 25 * site.Capacity()) << "seed " << seed;
  }
}

TEST(RequestKinds, TheVisitorsOfAStormThatFillsTheProcessorMayOpenLongPolls) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    ModelledSite site(seed);
    site.workers = 1;
    site.computes = true;
    site.page.seconds = 0.1;
    site.spread = 0.3;
    CalmDown(site);
    site.Come(kPoll, 20);
    site.Run(70);
    site.visitors = 5 * site.Capacity();
    site.Run(5);
    double whole = 0;
    for (int step = 0; step < 200; ++step) {
      const double served = site.Run(0.2).whole;
      site.Come(kPoll, static_cast<int>(served));
      whole += served;
    }
    EXPECT_GT(whole, 0.85 * 40 * site.Capacity()) << "seed " << seed;
  }
}

TEST(RequestKinds, NewLongPollsAreFoundBesideABackgroundJob) {
  ModelledSite site;
  site.background_cores = 0.3;
  CalmDown(site);
  site.Come(kPoll, 500);
  EXPECT_EQ(site.Run(20).Refused(), 0);
}

void ExpectPollsBesideHandshakes(double handshake_seconds, int first_clients) {
  ModelledSite site;
  CalmDown(site);
  const SitePath handshake{.kind = kPoll.kind, .seconds = handshake_seconds, .needs_worker = false};
  const auto connect = [&](int clients, double pause) {
    double refused = 0;
    for (int i = 0; i < clients; ++i) {
      site.Come(handshake, 1);
      refused += site.Run(pause / 2).Refused();
      site.Come(kPoll, 1);
      refused += site.Run(pause / 2).Refused();
    }
    return refused;
  };
  EXPECT_EQ(connect(first_clients, 1) + connect(300, 0.1) + site.Run(30).Refused(), 0);
  EXPECT_EQ(site.share().lasting, first_clients + 300);
  EXPECT_EQ(site.share().overdue, 0);
  ExpectStormIsShed(site);
}

TEST(RequestKinds, LongPollsMayShareAKindWithQuickRequests) {
  for (const double seconds : {0.002, 0.04}) {
    for (const int first_clients : {20, 60}) {
      SCOPED_TRACE(fmt::format("{} s, {} clients first", seconds, first_clients));
      ExpectPollsBesideHandshakes(seconds, first_clients);
    }
  }
}

// Clients connect at the rate of `each_second`, and try again a second after a refusal. Returns whether requests are still
// refused a minute later, although the app has room.
bool LocksOut(ModelledSite& site, int clients, int each_second, const std::function<void()>& connect) {
  std::multiset<double> due;
  for (int i = 0; i < clients; ++i) due.insert(site.now + 1.0 * i / each_second);
  double refused_late = 0;
  for (int step = 0; step < 1600; ++step) {
    for (; !due.empty() && *due.begin() <= site.now; due.erase(due.begin())) connect();
    ModelledSite::Seen seen = site.Run(0.05);
    for (int i = 0; i < seen.refused[kChat.kind] && std::ssize(due) < clients; ++i) due.insert(site.now + 1);
    if (step >= 1200) refused_late += seen.Refused();
  }
  return refused_late > 0;
}

// As socket.io. The polls of the first clients have yet to end.
TEST(RequestKinds, HandshakesDoNotMakeTheLongPollsOfTheirKindWork) {
  for (const int first_clients : {0, 2}) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      ModelledSite site(seed);
      site.page.seconds = 0.02;
      site.visitors = 10;
      const auto connect = [&] {
        site.Come({.kind = kChat.kind, .seconds = 0.03, .needs_worker = false}, 1);
        site.Come({.kind = kChat.kind, .seconds = 25, .needs_worker = false, .repeats = true}, 1);
      };
      site.Run(12);
      for (int i = 0; i < first_clients; ++i) connect();
      site.Run(18);
      EXPECT_FALSE(LocksOut(site, 200, 20, connect)) << first_clients << " clients first, seed " << seed;
    }
  }
}

TEST(RequestKinds, NewLongPollsThatAreOftenAnsweredEarlyGetPlaces) {
  double still_refusing = 0;
  for (const double seconds : {3, 8, 20}) {
    for (const double visitors : {10.0, 0.001}) {
      for (std::uint64_t seed = 1; seed <= 10 * ModelSeeds(); ++seed) {
        ModelledSite site(seed);
        site.page.seconds = 0.02;
        site.visitors = visitors;
        site.background_cores = 0.15 * static_cast<double>(seed % 3);
        site.Run(12);
        SitePath chat = kChat;
        chat.seconds = seconds;
        still_refusing += LocksOut(site, 160, seed % 4 < 2 ? 8 : 160, [&] { site.Come(chat, 1); });
      }
    }
  }
  // Polls of 3 s can be learned as slow pages before they fill the limit.
  fmt::print("{} of {} sites still refuse after a minute\n", still_refusing, 60 * ModelSeeds());
  EXPECT_LT(still_refusing, ModelSeeds());
}

// Returns the note of a box that has long held these clients' polls.
std::string NoteOfPolls(const SitePath& chat, int clients, std::uint64_t seed) {
  ModelledSite site(seed);
  site.page.seconds = 0.02;
  site.visitors = seed % 2 == 0 ? 10 : 0.5;
  site.Run(12);
  EXPECT_FALSE(LocksOut(site, clients, clients, [&] { site.Come(chat, 1); }));
  return site.kinds().Exchange(site.Now(), "").value_or("");
}

// Of such a crowd, the early answers come first.
TEST(RequestKinds, KnownLongPollsThatAreOftenAnsweredEarlyReconnectToAnotherBoxAtOnce) {
  for (const double seconds : {3, 8}) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      SitePath chat = kChat;
      chat.seconds = seconds;
      ModelledSite site(seed);
      site.kinds().Exchange(site.Now(), NoteOfPolls(chat, 1000, seed));
      site.page.seconds = 0.02;
      site.visitors = 10;
      site.Run(30);
      site.Come(chat, 1000);
      EXPECT_EQ(site.Run(30).Refused(), 0) << seconds << " s, seed " << seed;
    }
  }
}

TEST(RequestKinds, AStoredVerdictOfRoomIsWithdrawnInAStormOfWork) {
  ModelledSite site;
  const std::string note = "1 1000000 40 room\n";
  site.kinds().Exchange(site.Now(), note);
  site.visitors = 5 * site.Capacity();
  site.Run(15);
  site.kinds().Exchange(site.Now(), note + "2 1000 -1\n");
  const ModelledSite::Seen seen = site.Run(20);
  EXPECT_GT(seen.whole, 0.9 * 20 * site.Capacity());
  EXPECT_LT(seen.inside_max, 40);
}

// A deploy has made the path of 160 long polls a page of 0.1 s.
TEST(RequestKinds, ThePlacesOfFormerLongPollsLetNoStormIn) {
  const std::tuple<const char*, double, double> cases[] = {{"1 3000000 160 room\n", 15, 1.5},
                                                           {"1 3000000 160 room\n", 15, 5},
                                                           {"1 -1 160\n", 15, 5},
                                                           {"1 -1 160\n", 0, 1.3}};
  for (const auto& [note, calm, storm] : cases) {
    double whole = 0;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
      ModelledSite site(seed);
      site.workers = 2;
      site.page.seconds = 0.1;
      site.patience = 3;
      site.kinds().Exchange(site.Now(), note);
      site.Run(12);
      site.visitors = 0.25 * site.Capacity();
      site.Run(calm);
      site.visitors = storm * site.Capacity();
      site.Run(5);
      whole += site.Run(35).whole / (35 * site.Capacity());
    }
    EXPECT_GT(whole / 10, 0.9) << note << calm << " s of calm, " << storm << " times the capacity";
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
