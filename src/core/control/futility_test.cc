#include "core/control/futility.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "core/control/scaler.h"

namespace hs::futility_test {
namespace {

// Chance matters where the answers are few.
std::uint64_t SeedsFor(double each) { return each < 100 ? 20 : 2; }

// A service whose replicas share a database, driven by a Scaler. Arrivals and answers are random. The load
// that the Scaler sees is a second older than the replica count.
struct Site {
  explicit Site(std::uint64_t seed, ScaleGoal goal = {.min = 1, .max = 20})
      : prng(seed),
        scaler(Time{}, goal, goal.min),
        ready_at(static_cast<std::size_t>(goal.min), Time{} - 1h) {}

  double Poisson(double mean) {
    double count = 0;
    for (double sum = -std::log(1 - prng.Unit()); sum < mean; sum -= std::log(1 - prng.Unit())) ++count;
    return count;
  }

  ScaleSample Serve(double rate) {
    double warm = 0;
    ScaleSample sample{.arrivals = Poisson(rate), .start_up = start_up};
    for (const Time at : ready_at) {
      if (at > now) continue;
      ++sample.healthy;
      warm += std::min(1.0, ToSeconds(now - at + 1s) / ToSeconds(warm_up + 1s));
    }
    const double capacity = std::min(each * std::pow(warm, exponent), database);
    sample.completions = std::min(sample.arrivals + backlog, Poisson(capacity));
    const double left = sample.arrivals + backlog - sample.completions;
    sample.backlog = sample.queued = backlog = std::min(left, each);
    sample.refused = left - backlog;
    const auto replicas = static_cast<double>(sample.healthy);
    sample.in_flight = backlog + (left > 0 ? replicas : sample.completions / each);
    sample.cpu_share = cpu_when_full * sample.completions / each / replicas;
    if (!refuses && left > 0) {
      sample.refused = sample.backlog = sample.queued = 0;
      sample.response_mean_s = 10;
    }
    return sample;
  }

  void Second(double rate) {
    now += 1s;
    ScaleSample sample = std::exchange(measured, Serve(rate));
    sample.healthy = measured.healthy;
    sample.starting = std::ssize(ready_at) - sample.healthy;
    sample.coverage = coverage;
    sample.needs_box = needs_box;
    sample.has_answers = has_answers;
    const ScaleDecision decision = scaler.Step(now, sample);
    if (decision.futility == FutilityNews::kFutile) verdicts.push_back(now);
    ready_at.resize(static_cast<std::size_t>(std::min(decision.level, room)), now + start_up);
    highest = std::max(highest, decision.level);
    if (!scaler.futility().IsUntested() && !scaler.futility().IsFutile())
      ordered_for = std::max(ordered_for, decision.level);
  }
  // Returns the mean replica count.
  double Run(int seconds, double rate) {
    double sum = 0;
    for (int t = 0; t < seconds; ++t) {
      Second(rate);
      sum += static_cast<double>(scaler.level());
    }
    return sum / seconds;
  }
  // Returns the seconds until the condition holds, and `limit` if it never does.
  int Until(int limit, double rate, const auto& holds) {
    int seconds = 0;
    for (; seconds < limit && !holds(); ++seconds) Second(rate);
    return seconds;
  }
  int UntilFutile(int limit, double rate) {
    return Until(limit, rate, [this] { return scaler.futility().IsFutile(); });
  }

  double each = 20;       // answers per second of one replica
  double database = 1e9;  // answers per second of all replicas together
  double exponent = 1;    // Below 1, each further replica adds less.
  double cpu_when_full = 0.2;
  Duration start_up = 2s, warm_up = 0s;
  std::int64_t room = 1000;  // the replicas that fit
  double coverage = 1;
  bool needs_box = false, has_answers = true, refuses = true;

  Prng prng;
  Time now{};
  Scaler scaler;
  std::vector<Time> ready_at;
  ScaleSample measured;
  double backlog = 0;
  std::vector<Time> verdicts;
  std::int64_t highest = 0;
  std::int64_t ordered_for = 0;  // the highest level that a pool would have followed
};

TEST(Futility, ReplicasThatBringNoAnswersGoAgainAndEnoughStay) {
  const struct {
    const char* why;
    double each, database, storm;
    double mean_max;  // of the replica count, retries included
  } cases[] = {
      {"one replica fills the database", 20, 20, 100, 4},
      {"at twenty times its capacity", 20, 20, 400, 4},
      {"five answers a second are noisy", 5, 5, 100, 8},
      {"three replicas fill the database", 100, 300, 2000, 6},
  };
  for (const auto& c : cases) {
    for (std::uint64_t seed = 1; seed <= SeedsFor(c.each); ++seed) {
      SCOPED_TRACE(testing::Message() << c.why << ", seed " << seed);
      Site site(seed);
      site.each = c.each;
      site.database = c.database;
      site.Run(30, c.each / 10);
      EXPECT_LT(site.UntilFutile(100, c.storm), 45);
      EXPECT_GT(site.highest, site.scaler.level());
      EXPECT_GE(static_cast<double>(site.scaler.level()) * c.each, c.database);
      EXPECT_LE(site.Run(400, c.storm), c.mean_max);
      site.Run(20, c.each / 10);
      EXPECT_FALSE(site.scaler.futility().IsFutile());
    }
  }
}

TEST(Futility, ReplicasThatStartAtOnceAreComparedWithTheResponseTimeInCalm) {
  FutilityDetector detector;
  Time now{};
  for (int i = 0; i < 20; ++i)
    detector.Step(now += 1s, {.arrivals = 2, .completions = 2, .response_mean_s = 0.2, .healthy = 1}, 1);
  detector.Step(now += 1s, {.arrivals = 100, .refused = 90, .healthy = 1}, 1);
  for (int i = 0; i < 15; ++i)
    detector.Step(now += 1s, {.arrivals = 100, .refused = 80, .completions = 20, .healthy = 20}, 20);
  EXPECT_EQ(detector.Ceiling(), 4) << "one replica answers at least 5 a second";
}

TEST(Futility, RequestsThatWaitInsideTheReplicasAreAnOverloadToo) {
  Site site(1);
  site.database = 20;
  site.refuses = false;
  site.Run(30, 10);
  EXPECT_LT(site.UntilFutile(60, 1000), 45);
}

TEST(Futility, RetriesComeWithGrowingPausesAndFindALargerDatabase) {
  Site site(1);
  site.each = site.database = 100;  // The replica is full too, so the answers do not show the change.
  site.Run(30, 50);
  site.Run(700, 1000);
  ASSERT_EQ(site.verdicts.size(), 5U);
  for (std::size_t i = 2; i < site.verdicts.size(); ++i)
    EXPECT_GT(site.verdicts[i] - site.verdicts[i - 1], site.verdicts[i - 1] - site.verdicts[i - 2] + 25s);
  site.database = 5000;
  EXPECT_LT(site.Until(400, 1000, [&] { return site.scaler.level() >= 10; }), 330);
}

TEST(Futility, MoreAnswersEndThePause) {
  Site site(1);
  site.each = 100;
  site.database = 40;
  site.Run(30, 10);
  ASSERT_LT(site.Until(900, 1000, [&] { return site.verdicts.size() == 4; }), 900);
  site.Run(20, 1000);
  site.database = 5000;
  EXPECT_LT(site.Until(60, 1000, [&] { return site.scaler.level() >= 10; }), 10);
}

TEST(Futility, FewerAnswersEndThePauseToo) {
  Site site(1);
  site.each = site.database = 100;
  site.Run(30, 50);
  ASSERT_LT(site.UntilFutile(60, 1000), 60);
  site.database = 40;
  EXPECT_LT(site.Until(30, 1000, [&] { return site.scaler.futility().IsRetrying(); }), 15);
}

TEST(Futility, ScalingThatHelpsIsNeverStopped) {
  const struct {
    const char* why;
    double each, storm;
    Duration start_up, warm_up;
    double cpu_when_full;
  } cases[] = {
      {"the load is served in the end", 100, 1000, 2s, 0s, 0.2},
      {"the maximum is too low", 100, 9000, 2s, 0s, 0.2},
      {"five answers a second are noisy", 5, 300, 2s, 0s, 0.2},
      {"twenty answers a second", 20, 900, 1s, 0s, 0.2},
      {"replicas start slowly", 100, 9000, 40s, 0s, 0.2},
      {"replicas warm up", 100, 9000, 2s, 30s, 0.2},
      {"replicas lack CPU", 100, 9000, 2s, 0s, 1},
  };
  for (const auto& c : cases) {
    for (std::uint64_t seed = 1; seed <= SeedsFor(c.each); ++seed) {
      SCOPED_TRACE(testing::Message() << c.why << ", seed " << seed);
      Site site(seed), unjudged(seed);
      unjudged.has_answers = false;
      for (Site* one : {&site, &unjudged}) {
        one->each = c.each;
        one->start_up = c.start_up;
        one->warm_up = c.warm_up;
        one->cpu_when_full = c.cpu_when_full;
        one->Run(60, c.each / 2);
      }
      const auto seconds_to_ten = [&](Site& one) {
        return one.Until(60, c.storm, [&] { return one.scaler.level() >= 10; });
      };
      EXPECT_EQ(seconds_to_ten(site), seconds_to_ten(unjudged));
      site.Run(150, c.storm);
      EXPECT_TRUE(site.verdicts.empty());
      EXPECT_GE(site.ordered_for, 10);
    }
  }
}

TEST(Futility, ReplicasThatHelpLessAndLessKeepTheirAnswers) {
  for (std::uint64_t seed = 1; seed <= SeedsFor(100); ++seed) {
    Site site(seed);
    site.each = 100;
    site.exponent = 0.7;
    site.Run(30, 50);
    site.Run(60, 5000);
    EXPECT_GE(site.Run(60, 5000), 14) << seed;
  }
}

TEST(Futility, ALoadThatEndsAfterTheRiseIsNoVerdict) {
  for (int seconds = 1; seconds < 12; ++seconds) {
    Site site(1);
    site.each = 100;
    site.Run(60, 50);
    site.Run(seconds, 3000);
    site.Run(60, 50);
    EXPECT_TRUE(site.verdicts.empty()) << seconds;
  }
}

TEST(Futility, ADatabaseThatIsLockedFor15SecondsIsNoVerdict) {
  for (const double left : {0.0, 20.0}) {  // Files are still served.
    for (int begin = 2; begin < 12; ++begin) {
      Site site(1);
      site.each = 100;
      site.Run(60, 50);
      site.Run(begin, 3000);
      site.database = left;
      site.Run(15, 3000);
      site.database = 1e9;
      site.Run(60, 3000);
      EXPECT_TRUE(site.verdicts.empty()) << left << " answers from second " << begin;
      EXPECT_EQ(site.scaler.level(), 20);
    }
  }
}

TEST(Futility, NothingIsRemovedWithoutEvidence) {
  const struct {
    const char* why;
    void (*change)(Site&);
  } cases[] = {
      {"a box does not report", [](Site& site) { site.coverage = 0.7; }},
      {"its work does not show as answers", [](Site& site) { site.has_answers = false; }},
      {"a pool's box would bring CPU", [](Site& site) { site.needs_box = true; }},
  };
  for (const auto& c : cases) {
    Site site(1);
    site.database = 20;
    site.Run(30, 10);
    c.change(site);
    site.Run(120, 400);
    EXPECT_TRUE(site.verdicts.empty()) << c.why;
    EXPECT_EQ(site.ordered_for, 20) << c.why;
  }
}

TEST(Futility, APoolWaitsForTheReplicasThatFit) {
  const struct {
    const char* why;
    double database, cpu_when_full;
    std::int64_t room;
    int seconds_min, seconds_max;  // from the rise until a pool follows it
  } cases[] = {
      {"they do not help", 100, 0.2, 4, 300, 300},
      {"they help", 1e9, 0.2, 4, 3, 8},
      {"none fits, so nothing can be known", 100, 0.2, 1, 0, 3},
      {"they lack CPU", 1e9, 1, 4, 0, 0},
  };
  for (const auto& c : cases) {
    for (std::uint64_t seed = 1; seed <= SeedsFor(100); ++seed) {
      Site site(seed);
      site.each = 100;
      site.database = c.database;
      site.cpu_when_full = c.cpu_when_full;
      site.room = c.room;
      site.Run(60, 30);
      site.Until(10, 2000, [&] { return site.scaler.level() > 4; });
      const int seconds = site.Until(300, 2000, [&] { return site.ordered_for > 4; });
      EXPECT_GE(seconds, c.seconds_min) << c.why << ", seed " << seed;
      EXPECT_LE(seconds, c.seconds_max) << c.why << ", seed " << seed;
    }
  }
}

TEST(Futility, TheMinimumHolds) {
  Site site(1);
  site.database = 20;
  site.Run(30, 10);
  site.UntilFutile(60, 400);
  site.scaler.SetGoal({.min = 4, .max = 20});
  site.Run(10, 400);
  EXPECT_EQ(site.scaler.level(), 4);
  site.database = 1e9;
  EXPECT_LT(site.Until(120, 400, [&] { return site.scaler.level() >= 15; }), 120);
}

}  // namespace
}  // namespace hs::futility_test
