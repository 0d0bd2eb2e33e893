#include "core/control/lasting.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <vector>

#include "base/prng.h"
#include "core/control/limit.h"
#include "core/control/queue_room.h"

namespace hs {
namespace {

// A replica with two workers behind a door with all three laws, in steps of a millisecond.
class HoldingReplica {
 public:
  enum Kind { kPage, kSocket, kPoll, kChunks };  // kChunks: headers at once, and a body without an end

  double page_seconds = 0.005;
  bool headers_first = false;  // of pages
  double poll_seconds = 25;
  bool polls_end_by_chance = false;
  double pages_s = 0;
  double stalled_until = 0;
  std::map<Kind, int> refused;
  int pages_served = 0;
  double now = 1;

  void Come(Kind kind, int count) {
    for (int i = 0; i < count; ++i) {
      queue_.size() < room_.room() ? queue_.push_back({kind, now}) : void(++refused[kind]);
    }
  }

  void Run(double seconds) {
    for (int step = 0; step < seconds * 1000; ++step) {
      now += 0.001;
      if (random_.Unit() < pages_s / 1000) Come(kPage, 1);
      for (; !queue_.empty() && now - queue_.front().since > 2; queue_.pop_front())
        ++refused[queue_.front().kind];
      for (; !queue_.empty() && Inside() < places_; queue_.pop_back()) Admit(queue_.back().kind);
      if (now >= stalled_until) Work();
      if (++steps_ % 100 == 0) Look();
    }
  }

  double Inside() const { return static_cast<double>(pages_.size() + polls_.size()) + sockets_ + chunks_; }
  std::size_t PagesInside() const { return pages_.size(); }

 private:
  struct Request {
    Kind kind;
    double since;
    double worked = 0;
  };

  void Answer(double seconds, bool open_ended = false) {
    ++answers_[static_cast<int>(3 * std::log10(std::max(1.0, seconds * 1000))) + 1];
    begun_ += open_ended;
  }

  void Admit(Kind kind) {
    if (kind == kPage) pages_.push_back({kind, now});
    if (kind == kPoll)
      polls_.emplace(now + poll_seconds * (polls_end_by_chance ? -std::log(1 - random_.Unit()) : 1), now);
    sockets_ += kind == kSocket;
    chunks_ += kind == kChunks;
    if (kind == kSocket || kind == kChunks || (kind == kPage && headers_first))
      Answer(0.002, kind != kSocket);
  }

  void Work() {
    for (std::size_t i = 0; i < std::min<std::size_t>(2, pages_.size()); ++i) pages_[i].worked += 0.001;
    for (; !pages_.empty() && pages_.front().worked >= page_seconds; pages_.pop_front()) {
      if (!headers_first) Answer(now - pages_.front().since);
      ++pages_served;
    }
    for (; !polls_.empty() && polls_.begin()->first <= now; polls_.erase(polls_.begin())) {
      Answer(now - polls_.begin()->second);
      Come(kPoll, 1);
    }
  }

  void Look() {
    const Time at{std::chrono::duration_cast<Duration>(std::chrono::duration<double>(now))};
    LastingTick tick{.inside = Inside(),
                     .streams = sockets_,
                     .open_ended = chunks_ + (headers_first ? static_cast<double>(pages_.size()) : 0),
                     .open_ended_begun = begun_,
                     .waiting = !queue_.empty()};
    for (const auto& [digits, count] : answers_)
      tick.answers.push_back({std::pow(kAnswerClassRatio, digits) / 1000, count});
    answers_.clear();
    begun_ = 0;
    const LastingShare share = lasting_.Step(at, tick);
    const double work = std::round(share.work);
    const double queued = share.admitting ? 0 : static_cast<double>(queue_.size());
    places_ = std::round(share.places) + limit_.Step(at, {share.completed, work, queued > 0, queued});
    room_.Step(at, {share.completed, work, queued, limit_.open()});
  }

  Prng random_{1};
  LastingCount lasting_;
  ConcurrencyLimit limit_;
  QueueRoom room_;
  std::deque<Request> queue_, pages_;
  std::multimap<double, double> polls_;  // when it ends, when it came
  std::map<int, double> answers_;
  double sockets_ = 0, chunks_ = 0, begun_ = 0, places_ = kLimitAtFirst;
  int steps_ = 0;
};

// Its limit has come down to what a few pages need.
HoldingReplica CalmReplica(double page_seconds = 0.005) {
  HoldingReplica replica;
  replica.page_seconds = page_seconds;
  replica.pages_s = 30;
  replica.Run(10);
  return replica;
}

TEST(LastingCount, HundredsAtOnceAreLetInAndNoPageIsRefused) {
  for (const auto kind : {HoldingReplica::kSocket, HoldingReplica::kPoll, HoldingReplica::kChunks}) {
    for (const double pages_s : {0, 1, 30}) {
      for (const bool fresh : {false, true}) {
        SCOPED_TRACE(::testing::Message() << "kind " << kind << ", pages " << pages_s << ", fresh " << fresh);
        HoldingReplica replica = fresh ? HoldingReplica() : CalmReplica();
        replica.pages_s = pages_s;
        replica.Come(kind, 900);
        replica.Run(80);
        EXPECT_EQ(replica.refused[kind], 0);
        EXPECT_EQ(replica.refused[HoldingReplica::kPage], 0);
      }
    }
  }
}

TEST(LastingCount, ThousandsAreLetInBesidePages) {
  for (const auto kind : {HoldingReplica::kSocket, HoldingReplica::kPoll}) {
    HoldingReplica replica = CalmReplica();
    for (int i = 0; i < 100; ++i) {
      replica.Come(kind, 50);
      replica.Run(0.1);
    }
    replica.Run(40);
    EXPECT_EQ(replica.refused[kind] + replica.refused[HoldingReplica::kPage], 0) << kind;
  }
}

TEST(LastingCount, LongPollsThatAreAnsweredAtAnyTimeComeBack) {
  for (const double pages_s : {0, 1, 30}) {
    for (int start = 0; start < 8; ++start) {
      HoldingReplica replica = CalmReplica();
      replica.Run(0.137 * start);
      replica.pages_s = pages_s;
      replica.poll_seconds = 10;
      replica.polls_end_by_chance = true;
      replica.Come(HoldingReplica::kPoll, 300);
      replica.Run(40);
      EXPECT_EQ(replica.refused[HoldingReplica::kPoll] + replica.refused[HoldingReplica::kPage], 0)
          << pages_s << " " << start;
    }
  }
}

// Capacity: 50 pages a second.
void ExpectShed(HoldingReplica& replica, double settle_seconds) {
  replica.pages_s = 500;
  replica.Run(settle_seconds);
  const int before = replica.pages_served;
  std::size_t inside = 0;
  for (int i = 0; i < 100; ++i) {
    replica.Run(0.1);
    inside = std::max(inside, replica.PagesInside());
  }
  EXPECT_GT(replica.pages_served - before, 450);
  EXPECT_LT(inside, 25U) << "half a second of work";
}

TEST(LastingCount, AnOverloadIsShedBesideThem) {
  for (const auto kind :
       {HoldingReplica::kPage, HoldingReplica::kSocket, HoldingReplica::kPoll, HoldingReplica::kChunks}) {
    SCOPED_TRACE(kind);
    HoldingReplica replica = CalmReplica(0.04);
    replica.poll_seconds = 1000;
    replica.Come(kind, kind == HoldingReplica::kPage ? 0 : 300);
    replica.Run(15);
    ExpectShed(replica, 5);
  }
}

TEST(LastingCount, AnAppThatSendsItsHeadersBeforeItWorksIsStillProtected) {
  HoldingReplica replica;
  replica.page_seconds = 0.04;
  replica.headers_first = true;
  replica.pages_s = 30;
  replica.Run(10);
  ExpectShed(replica, 5);
}

TEST(LastingCount, AQueueThatGrewWhileTheAppStoodStillIsWorkedOff) {
  HoldingReplica replica = CalmReplica(0.04);
  replica.stalled_until = replica.now + 6;
  ExpectShed(replica, 40);
}

TEST(LastingCount, AnAppThatHangsGetsABoundedNumber) {
  HoldingReplica replica = CalmReplica();
  replica.stalled_until = replica.now + 100;
  replica.pages_s = 500;
  replica.Run(10);
  EXPECT_LT(replica.Inside(), kPresumedMax + 200);
}

}  // namespace
}  // namespace hs
