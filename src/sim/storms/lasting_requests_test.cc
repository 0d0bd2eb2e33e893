// Long polls, streams and uploads on the model of a site's doors.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "sim/storms/request_kinds_test.h"

namespace hs::sim {
namespace {

const SitePath kSocket{.kind = "3", .seconds = 0.002, .needs_worker = false, .stream = true};
const SitePath kChunks{.kind = "6", .seconds = 1000, .needs_worker = false, .headers_first = true};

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

// An app with room has a calm of 12 s, and then a minute. Returns in how many of 20 runs it refuses requests after `from`
// seconds of that minute. `step` is called ten times a second, with those seconds.
int RefusedRuns(double page_seconds, double from,
                const std::function<void(ModelledSite&, Prng&, double)>& step) {
  int runs = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ModelledSite site(seed);
    Prng random(seed);
    site.workers = 1000;
    site.page.seconds = page_seconds;
    site.visitors = 8;
    double refused = 0;
    for (int i = -120; i < 600; ++i) {
      step(site, random, i / 10.0);
      const double now_refused = site.Run(0.1).Refused();
      if (i / 10.0 >= from) refused += now_refused;
    }
    runs += refused > 0;
  }
  return runs;
}

TEST(RequestKinds, ACrowdOfPollsMayJoinTheKindOfAPage) {
  // Slower pages pass the crowd more seldom, so it is found after the queue's deadline.
  for (const auto& [page_seconds, found_after] : {std::pair{0.02, 0.0}, {0.2, 20.0}}) {
    for (const bool headers_first : {false, true}) {
      const auto connect = [&](ModelledSite& site, Prng& random, double at) {
        if (at < 0 || at >= 2) return;
        SitePath poll = kPoll;
        poll.kind = site.page.kind;
        poll.headers_first = headers_first;
        poll.insists = true;
        for (int i = 0; i < 10; ++i) {
          poll.seconds = 3 + 22 * random.Unit();
          site.Come(poll, 1);
        }
      };
      EXPECT_LE(RefusedRuns(page_seconds, found_after, connect), 2)
          << page_seconds << " s, headers first " << headers_first;
    }
  }
}

TEST(RequestKinds, QuickAnswersAreNotChargedWithTheTimeOfTheStreamsOfTheirKind) {
  const auto ask = [](ModelledSite& site, Prng& random, double at) {
    if (random.Chance(0.3)) site.Come({"5", 0.02}, 1);
    if (random.Chance(at < 0 ? 0.1 : 1))
      site.Come({.kind = "5", .seconds = 3 + 12 * random.Unit(), .headers_first = true}, 1);
  };
  EXPECT_LE(RefusedRuns(0.02, 0, ask), 2);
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

}  // namespace
}  // namespace hs::sim
