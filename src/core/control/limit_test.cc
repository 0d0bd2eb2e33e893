#include "core/control/limit.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <queue>
#include <utility>

#include "base/prng.h"
#include "core/control/queue_room.h"

namespace hs {
namespace {

constexpr double kTick = 0.1;
constexpr double kGap = 0.0003;  // seconds between two requests of a worker

// An application that serves `workers` requests at a time, first come first served, behind a queue of ours. A
// worker needs a moment between two requests, as real ones do.
class Kitchen {
 public:
  int workers = 2;
  double service = 0.02;  // seconds
  bool random = false;    // exponential service times
  double arrivals = 0;    // a second; 0: none
  double deadline = ToSeconds(kQueueDeadline);

  struct Seen {
    double served = 0;  // a second
    double wait_p95 = 0;
    double slow = 0;  // answers that took more than 0.3 s
    double refused = 0;
    double late = 0;  // waited longer than the deadline
    std::uint32_t limit_min = kLimitMax, limit_max = 0;
  };

  explicit Kitchen(std::uint64_t seed = 1) : random_(seed) {}

  Seen Run(double seconds) {
    Seen seen;
    std::vector<double> waits;
    const double end = now_ + seconds;
    const double start = now_;
    late_ = 0;
    while (now_ < end) {
      double next = std::min(next_tick_, next_arrival_);
      if (!leaving_.empty()) next = std::min(next, leaving_.top().first);
      now_ = next;
      if (now_ == next_tick_) {
        Look();
        seen.limit_min = std::min(seen.limit_min, limit.limit());
        seen.limit_max = std::max(seen.limit_max, limit.limit());
      } else if (now_ == next_arrival_) {
        Arrive(seen);
      } else {
        waits.push_back(now_ - leaving_.top().second);
        seen.slow += waits.back() > 0.3;
        if (recent_ > 0 && !queue_.empty()) --recent_;
        leaving_.pop();
        --busy_;
        ++done_;
        seen.served += 1;
      }
      Serve();
    }
    seen.served /= now_ - start;
    seen.late = late_;
    std::sort(waits.begin(), waits.end());
    if (!waits.empty()) seen.wait_p95 = waits[waits.size() * 95 / 100];
    return seen;
  }

  // So many come in one moment: how many of them are turned away.
  double Burst(int clients) {
    Seen seen;
    late_ = 0;
    const double usual = std::exchange(arrivals, 1);
    for (int i = 0; i < clients; ++i) Arrive(seen);
    arrivals = usual;
    next_arrival_ = now_;
    const Seen after = Run(2 + 3 * service);
    return seen.refused + after.refused + after.late;
  }

  ConcurrencyLimit limit;
  QueueRoom room;

 private:
  double Draw(double mean) { return -mean * std::log(1 - random_.Unit()); }  // exponential

  void Look() {
    next_tick_ += kTick;
    const Time at{std::chrono::duration_cast<Duration>(std::chrono::duration<double>(now_ + 1))};
    const double inside = static_cast<double>(inside_.size()) + busy_;
    const auto queued = static_cast<double>(queue_.size());
    limit.Step(at, {.completed = done_, .inside = inside, .waiting = queued > 0, .queued = queued});
    room.Step(at, {.completed = done_, .inside = inside, .queued = queued, .open = limit.open()});
    done_ = 0;
  }

  void Arrive(Seen& seen) {
    next_arrival_ = now_ + (arrivals > 0 ? Draw(1 / arrivals) : 0.01);
    if (arrivals <= 0) return;
    // As runtime/door/admission.cc counts.
    const bool is_short = room.room() < kRoomAtFirst;
    const std::size_t ahead =
        is_short && queue_.size() >= room.room() ? std::min(recent_, queue_.size()) : queue_.size();
    if (ahead >= room.room()) {
      seen.refused += 1;
    } else {
      recent_ = is_short ? ahead + 1 : 0;
      queue_.push_back(now_);
    }
  }

  void Serve() {
    for (; !queue_.empty() && now_ - queue_.front() > deadline; queue_.pop_front()) ++late_;
    while (!queue_.empty() && inside_.size() + busy_ < limit.limit()) {
      inside_.push_back(queue_.back());
      queue_.pop_back();
    }
    while (!inside_.empty() && busy_ < workers) {
      ++busy_;
      leaving_.push({now_ + kGap + (random ? Draw(service) : service), inside_.front()});
      inside_.pop_front();
    }
  }

  using Leaving = std::pair<double, double>;  // when, and when it came
  Prng random_;
  double now_ = 0, next_tick_ = kTick, next_arrival_ = 0, done_ = 0, late_ = 0;
  int busy_ = 0;
  std::size_t recent_ = 0;
  std::deque<double> queue_, inside_;
  std::priority_queue<Leaving, std::vector<Leaving>, std::greater<>> leaving_;
};

struct App {
  const char* why;
  int workers;
  double service;
  bool random;
  double Capacity() const { return workers / (service + kGap); }
  double Unnoticed() const { return 1.5 * Capacity() / 40; }
};

const App kApps[] = {
    {"one worker", 1, 0.02, false},
    {"the bench's", 2, 0.04, false},
    {"the bench's, noisy", 2, 0.04, true},
    {"many workers", 32, 0.02, false},
    {"many workers, noisy", 32, 0.02, true},
    {"fast", 2, 0.001, true},
    {"slow", 8, 0.5, true},
};

TEST(ConcurrencyLimit, TenTimesTheLoadIsServedAtCapacityAndSoonAfterHavingSeenNormalLoad) {
  for (const App& app : kApps) {
    SCOPED_TRACE(app.why);
    Kitchen kitchen;
    kitchen.workers = app.workers;
    kitchen.service = app.service;
    kitchen.random = app.random;
    kitchen.arrivals = 0.7 * app.Capacity();
    const auto calm = kitchen.Run(20);
    EXPECT_GT(calm.served, 0.6 * app.Capacity());
    kitchen.arrivals = 10 * app.Capacity();
    kitchen.Run(3 + 10 * app.service);
    const auto over = kitchen.Run(60);
    const double least = app.service < 0.5 ? 0.95 : 0.85;  // few answers tell little
    EXPECT_GT(over.served, least * app.Capacity()) << over.limit_min << " to " << over.limit_max;
    EXPECT_LE(over.limit_max, 4 * app.workers + 8 + app.Unnoticed());
    kitchen.arrivals = 0.7 * app.Capacity();
    kitchen.Run(0.3);
    EXPECT_GT(kitchen.Run(5 + 20 * app.service).served, 0.55 * app.Capacity());
  }
}

TEST(ConcurrencyLimit, AnOverloadWithoutAnythingKnownIsServedAtCapacity) {
  for (const App& app : kApps) {
    SCOPED_TRACE(app.why);
    Kitchen kitchen;
    kitchen.workers = app.workers;
    kitchen.service = app.service;
    kitchen.random = app.random;
    kitchen.arrivals = 10 * app.Capacity();
    kitchen.Run(10 + 200 * app.service);
    const auto over = kitchen.Run(60);
    EXPECT_GT(over.served, 0.93 * app.Capacity()) << over.limit_min << " to " << over.limit_max;
    EXPECT_LE(over.limit_max, kLimitAtFirst);
  }
}

TEST(ConcurrencyLimit, WaitsAreShortWhileTheOverloadLasts) {
  Kitchen kitchen;
  kitchen.service = 0.04;
  kitchen.arrivals = 35;
  kitchen.Run(10);
  kitchen.arrivals = 500;
  EXPECT_LT(kitchen.Run(60).wait_p95, 0.2) << "the first seconds included";
  for (int i = 0; i < 6; ++i) {  // the first moments of one are not taken for calm
    kitchen.arrivals = 35;
    kitchen.Run(60);
    kitchen.arrivals = 500;
    EXPECT_LT(kitchen.Run(60).wait_p95, 0.5);
  }
}

TEST(ConcurrencyLimit, TheFirstSecondsOfAnOverloadHaveFewSlowAnswers) {
  constexpr std::uint64_t kSeeds = 20;
  double slow = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Kitchen kitchen(seed);
    kitchen.service = 0.04;
    kitchen.arrivals = 35;
    kitchen.Run(10);
    kitchen.arrivals = 500;
    slow += kitchen.Run(5).slow / kSeeds;
  }
  EXPECT_LT(slow, 12) << "15 are a hundredth of the answers of 30 s";
}

TEST(ConcurrencyLimit, ASlowDownOfTheAppIsFollowed) {
  Kitchen kitchen;
  kitchen.workers = 8;
  kitchen.arrivals = 4000;
  kitchen.Run(20);
  kitchen.service = 0.08;  // what it calls became slow; the workers are as many as before
  kitchen.Run(30);
  EXPECT_GT(kitchen.Run(20).served, 0.95 * 8 / 0.08);
  kitchen.service = 0.02;
  kitchen.Run(20);
  EXPECT_GT(kitchen.Run(20).served, 0.95 * 8 / 0.02);
}

TEST(ConcurrencyLimit, MoreWorkersAreFoundAndFewerAreLeftAlone) {
  Kitchen kitchen;
  kitchen.arrivals = 8000;
  kitchen.Run(20);
  kitchen.workers = 16;
  kitchen.Run(30);
  EXPECT_GT(kitchen.Run(20).served, 0.95 * 16 / 0.02);
  kitchen.workers = 2;
  kitchen.Run(30);
  const auto few = kitchen.Run(20);
  EXPECT_GT(few.served, 0.95 * 2 / 0.02);
  EXPECT_LE(few.limit_max, 8);
}

TEST(ConcurrencyLimit, CalmLoadIsNeverHeldBack) {
  for (const App& app : kApps) {
    SCOPED_TRACE(app.why);
    Kitchen kitchen;
    kitchen.workers = app.workers;
    kitchen.service = app.service;
    kitchen.random = app.random;
    kitchen.arrivals = 0.5 * app.Capacity();
    kitchen.Run(5);  // more than the limit it starts with is found first
    EXPECT_EQ(kitchen.Run(60).refused, 0);
    EXPECT_GE(kitchen.limit.limit(), 8U);
  }
}

TEST(ConcurrencyLimit, ManyAtOnceAreNoOverload) {
  for (const double service : {0.005, 0.05, 0.3}) {
    for (const bool random : {false, true}) {
      for (const double calm : {0.0, 10.0}) {
        SCOPED_TRACE(fmt::format("{} s, {}, {} a second before", service, random ? "random" : "fixed", calm));
        Kitchen kitchen;
        kitchen.workers = 1000;
        kitchen.service = service;
        kitchen.random = random;
        kitchen.arrivals = calm;
        kitchen.Run(20);
        for (const int clients : {20, 40, 100, 200, 400}) EXPECT_EQ(kitchen.Burst(clients), 0) << clients;
      }
    }
  }
}

TEST(ConcurrencyLimit, RequestsThatTakeLongerThanBeforeAreNoOverload) {
  Kitchen kitchen;
  kitchen.workers = 1000;
  kitchen.service = 0.005;
  kitchen.arrivals = 50;
  kitchen.Run(30);
  kitchen.service = 0.3;
  kitchen.arrivals = 300;
  kitchen.Run(20);
  const auto seen = kitchen.Run(20);
  EXPECT_LT(seen.refused + seen.late, 0.01 * 20 * 300);
}

TEST(ConcurrencyLimit, SlowIsNotOverloaded) {
  for (const double rate : {20.0, 100.0}) {
    SCOPED_TRACE(rate);
    Kitchen kitchen;
    kitchen.workers = 5000;
    kitchen.service = 5;
    kitchen.arrivals = rate;
    for (int burst = 0; burst < 3; ++burst) {
      const auto seen = kitchen.Run(40);
      EXPECT_EQ(seen.refused + seen.late, 0) << "burst " << burst;
      kitchen.arrivals = 0;
      kitchen.Run(60 + burst * 600);
      kitchen.arrivals = rate;
    }
  }
}

TEST(ConcurrencyLimit, ClientsThatAFastReplicaServesInMillisecondsNeverWait) {
  ConcurrencyLimit limit;
  Time now{1s};
  for (int i = 0; i < 600; ++i, now += 100ms) {
    // 64 clients in a closed loop. The door's CPU is what is short: 10,000 a second, however many are inside.
    const double inside = std::min<double>(limit.limit(), 64);
    limit.Step(now, {.completed = 1000, .inside = inside, .waiting = limit.limit() < 64});
    if (i > 2) {
      ASSERT_GE(limit.limit(), 64U) << i;
    }
  }
}

TEST(ConcurrencyLimit, AnIdleAppKeepsItsLimit) {
  Kitchen kitchen;
  EXPECT_EQ(kitchen.Run(60).limit_min, kLimitAtFirst);
  EXPECT_EQ(kitchen.limit.limit(), kLimitAtFirst);
}

TEST(ConcurrencyLimit, RequestsThatNeverEndOnlyRaiseItSlowly) {
  ConcurrencyLimit limit;
  Time now{1s};
  for (int i = 0; i < 30; ++i, now += 100ms) limit.Step(now, {0, static_cast<double>(limit.limit()), true});
  EXPECT_GT(limit.limit(), 4 * kLimitAtFirst) << "long polls find room within seconds";
  EXPECT_LT(limit.limit(), 8 * kLimitAtFirst) << "an app that hangs is not buried at once";
  for (int i = 0; i < 3000; ++i, now += 100ms) limit.Step(now, {0, static_cast<double>(limit.limit()), true});
  EXPECT_EQ(limit.limit(), kLimitMax);
}

TEST(ConcurrencyLimit, AGapInTheReadingsAndNonsenseKeepItInBounds) {
  ConcurrencyLimit limit;
  Prng random(7);
  Time now{1s};
  for (int i = 0; i < 20000; ++i) {
    now += std::chrono::milliseconds(random.Below(5) == 0 ? random.Below(100000) : random.Below(200));
    limit.Step(now, {static_cast<double>(random.Below(random.Below(2) ? 20 : 100000)),
                     static_cast<double>(random.Below(10000)), random.Below(2) == 0});
    ASSERT_GE(limit.limit(), 1U);
    ASSERT_LE(limit.limit(), kLimitMax);
    ASSERT_TRUE(std::isfinite(limit.residence()));
  }
}

TEST(QueueRoom, AQueueThatNeverEmptiesIsKeptShortAndOneThatDoesIsNot) {
  QueueRoom room;
  Time now{1s};
  const auto run = [&](int ticks, const QueueTick& tick) {
    for (int i = 0; i < ticks; ++i, now += 100ms) room.Step(now, tick);
  };
  run(20, {.completed = 10, .inside = 3, .queued = 0});
  EXPECT_EQ(room.room(), kRoomAtFirst);
  run(1, {.completed = 10, .inside = 3, .queued = 40});
  EXPECT_EQ(room.room(), kRoomAtFirst) << "a burst";
  run(3, {.completed = 10, .inside = 3, .queued = 40});
  EXPECT_EQ(room.room(), 5U) << "100 a second, 50 ms";
  run(1, {.completed = 10, .inside = 3, .queued = 0});
  EXPECT_EQ(room.room(), 5U) << "seen empty once";
  run(4, {.completed = 10, .inside = 3, .queued = 0});
  EXPECT_EQ(room.room(), kRoomAtFirst);
}

TEST(QueueRoom, NobodyIsTooManyWhileTheLimitMayStillRise) {
  QueueRoom room;
  Time now{1s};
  for (int i = 0; i < 20; ++i, now += 100ms)
    room.Step(now, {.completed = 10, .inside = 3, .queued = 40, .open = true});
  EXPECT_EQ(room.room(), kRoomAtFirst);
}

TEST(QueueRoom, SlowServicesMayBeWaitedForLongerAndDeadOnesHardly) {
  QueueRoom room;
  Time now{1s};
  for (int i = 0; i < 50; ++i, now += 100ms) room.Step(now, {.completed = 2, .inside = 8, .queued = 9});
  EXPECT_EQ(room.room(), 3U) << "20 a second, kQueueDeadline";
  for (int i = 0; i < 50; ++i, now += 100ms) room.Step(now, {.completed = 0, .inside = 8, .queued = 9});
  EXPECT_EQ(room.room(), kRoomAtFirst) << "its answers may not be due yet";
  for (int i = 0; i < 60; ++i, now += 100ms) room.Step(now, {.completed = 0, .inside = 8, .queued = 9});
  EXPECT_EQ(room.room(), kRoomMin);
}

}  // namespace
}  // namespace hs
