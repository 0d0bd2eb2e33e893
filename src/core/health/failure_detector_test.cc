#include "core/health/failure_detector.h"

#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <set>
#include <tuple>

#include "base/prng.h"

namespace hs {
namespace {

// One replica under random requests.
struct DetectedSite {
  enum class Fate : std::uint8_t { kServed, kFails, kWaits };
  using Fates = std::function<Fate()>;

  double rate = 1;
  Duration patience = 5s;
  Prng prng{1};
  FailureDetector detector{};
  Time now{1h};
  double arrives_in_s = 0;
  std::multiset<Time> waiting{};
  bool knows_kinds = false;
  int failed = 0;

  std::uint32_t CountOverdue() const {
    if (!knows_kinds) return 0;
    return static_cast<std::uint32_t>(
        std::distance(waiting.begin(), waiting.upper_bound(now + patience - 5s)));
  }
  void Tick(const Fates& fates) {
    now += 500ms;
    AnswerCounts counts;
    arrives_in_s -= 0.5;
    while (arrives_in_s <= 0) {
      arrives_in_s -= std::log(1 - prng.Unit()) / rate;
      const Fate fate = fates();
      if (fate == Fate::kWaits) waiting.insert(now + patience);
      if (fate != Fate::kWaits) ++counts.timed[0];
      if (fate == Fate::kFails) ++counts.errors;
    }
    counts.abandoned = static_cast<std::uint32_t>(waiting.erase(now));
    counts.requests = counts.timed[0] + counts.abandoned;
    failed += static_cast<int>(counts.errors + counts.abandoned);
    if (counts.requests > 0 || !waiting.empty())
      detector.RecordAnswers(now, {{{.replica = ReplicaId{1},
                                     .service = "web",
                                     .counts = counts,
                                     .waiting = static_cast<std::uint32_t>(waiting.size()),
                                     .overdue = CountOverdue()}}});
    if (detector.NextDeadline() <= now) detector.Step(now, ToMs(now - Time{}));
  }
  // Returns whether there was a finding at any time.
  bool Run(Duration span, Fate fate = Fate::kServed, double share = 1) {
    bool found = false;
    for (const Time end = now + span; now < end;) {
      Tick([&] { return prng.Chance(share) ? fate : Fate::kServed; });
      found = found || !detector.findings().empty();
    }
    return found;
  }
};

TEST(FailureDetector, FindsAFailureWithinTwoMinutesAndTenRequestsAndThenItsEnd) {
  using enum DetectedSite::Fate;
  for (const double rate : {0.05, 0.3, 2.0, 200.0}) {
    for (const auto& [fate, patience] :
         {std::pair(kFails, 5s), {kWaits, 5s}, {kWaits, 30s}, {kWaits, 100s}}) {
      SCOPED_TRACE(std::to_string(rate) + " requests/s, patience " + std::to_string(patience.count()));
      DetectedSite site{rate, patience};
      for (int time = 0; time < 2; ++time) {
        ASSERT_FALSE(site.Run(3min));
        site.failed = 0;
        site.Run(110s, fate);
        while (site.failed < 10) site.Run(3s, fate);
        ASSERT_EQ(site.detector.findings().size(), 1U);
        EXPECT_EQ(site.detector.findings()[0].kind,
                  fate == kFails ? FailureKind::kErrors : FailureKind::kHang);
        site.Run(5min);
        EXPECT_EQ(site.detector.NextDeadline(), kNever);
      }
    }
  }
}

TEST(FailureDetector, IgnoresUsualErrorsShortOutagesAndLongPolls) {
  using enum DetectedSite::Fate;
  for (const double rate : {0.3, 2.0, 20.0}) {
    SCOPED_TRACE(rate);
    DetectedSite site{rate, 30s};
    EXPECT_FALSE(site.Run(1h, kFails, 0.02));
    EXPECT_FALSE(site.Run(25s, kFails));
    EXPECT_FALSE(site.Run(10min, kFails, 0.02));
    EXPECT_TRUE(site.Run(3min, kWaits, 0.5)) << "its clients never had to give up before";
    DetectedSite polled{rate, 30s};
    EXPECT_FALSE(polled.Run(30min, kWaits, 0.5));
  }
}

TEST(FailureDetector, FindsRequestsThatPileUpWhileOthersAreServed) {
  for (const double rate : {0.5, 200.0}) {
    DetectedSite site{.rate = rate, .patience = 5min, .knows_kinds = true};
    EXPECT_FALSE(site.Run(1min));
    EXPECT_TRUE(site.Run(110s, DetectedSite::Fate::kWaits, 0.5)) << rate;
  }
}

TEST(FailureDetector, LongPollsThatAreAnsweredMayPileUpBesidePromptResponses) {
  FailureDetector detector;
  for (std::uint32_t second = 0; second < 300; ++second) {
    const Time now = Time{1h} + second * 1s;
    AnswerCounts counts{.requests = 2, .timed = {1}};
    ++counts.timed[second >= 120 && second % 30 == 0 ? kTimeClasses - 1 : 0];
    detector.RecordAnswers(now, {{{ReplicaId{1}, "web", {}, counts, second < 60 ? 0 : second - 60}}});
    ASSERT_FALSE(detector.Step(now, 1'000'000)) << second;
  }
}

// A replica that has served promptly for `lead` seconds. Returns the second of the first finding after that, or 0.
std::uint32_t FirstFindingAt(FailureDetector& detector, std::uint32_t lead,
                             const std::function<void(std::uint32_t, ReplicaSample&)>& fill) {
  for (std::uint32_t second = 0; second < lead + 280; ++second) {
    const Time now = Time{1h} + second * 1s;
    ReplicaSample sample{ReplicaId{1}, "web", {}, {}};
    if (second < lead) sample.counts.timed[0] = 1;
    if (second >= lead) fill(second - lead, sample);
    sample.counts.requests =
        sample.counts.timed.front() + sample.counts.timed.back() + sample.counts.abandoned;
    detector.RecordAnswers(now, {{sample}});
    if (detector.NextDeadline() <= now && detector.Step(now, 1'000'000)) return second - lead;
  }
  return 0;
}

TEST(FailureDetector, TheProbeAndTheGrowthTellLongPollsFromHangs) {
  using enum Liveness;
  struct Row {
    const char* why;
    Liveness liveness;
    std::uint32_t clients;  // one more every 5 s
    bool late_responses, found, restarted;
    bool overdue = false;
  };
  for (const Row& row : {Row{"long polls level off", kAlive, 18, false, false, false},
                         {"as many clients of a frozen process", kUnresponsive, 18, false, true, true},
                         {"two patient clients", kUnresponsive, 2, false, true, false},
                         {"two clients of another protocol", kUnknown, 2, false, false, false},
                         {"an outside API hangs", kAlive, 999, false, true, true},
                         {"it hangs while long polls still end", kAlive, 999, true, true, false, true},
                         {"only long polls at night", kAlive, 12, true, false, false},
                         {"every response has become late", kUnresponsive, 6, true, true, false, true},
                         {"every response has always been late", kUnresponsive, 6, true, false, false}}) {
    FailureDetector detector;
    const std::uint32_t at = FirstFindingAt(detector, 60, [&](std::uint32_t second, ReplicaSample& sample) {
      sample.waiting = std::min(row.clients, 1 + second / 5);
      if (row.overdue) sample.overdue = sample.waiting - 1;
      if (second > 55) sample.liveness = row.liveness;
      if (row.late_responses && second % 15 == 14) sample.counts.timed.back() = 1;
    });
    EXPECT_EQ(at > 0, row.found) << row.why;
    EXPECT_LT(at, 115U) << row.why;
    EXPECT_EQ(detector.JustifiesRestart("web"), row.restarted) << row.why;
  }
}

TEST(FailureDetector, KnownKindsTellLongPollsFromAHangAtAFullReplica) {
  const struct {
    std::uint32_t lasting, overdue, ends_at;
    bool found;
    const char* why;
  } rows[] = {{0, 2, 999, true, "it hangs"},
              {50, 2, 999, true, "it hangs beside long polls"},
              {50, 0, 999, false, "it only holds long polls, and their clients leave"},
              {0, 8, 15, false, "its database is locked for 15 s"}};
  for (const auto& row : rows) {
    FailureDetector detector;
    const std::uint32_t at = FirstFindingAt(detector, 60, [&](std::uint32_t second, ReplicaSample& sample) {
      if (second >= row.ends_at) {
        sample.counts.timed.front() = 1;
        return;
      }
      sample.lasting = std::min(row.lasting, 1 + second);
      sample.waiting = sample.lasting + row.overdue;
      sample.overdue = second >= 5 ? row.overdue : 0;
      sample.counts.abandoned = row.lasting > 0 ? 1 : 0;
      sample.crowded = row.overdue > 0;
    });
    EXPECT_EQ(at > 0, row.found) << row.why;
    EXPECT_LT(at, 35U) << row.why;
    EXPECT_FALSE(detector.JustifiesRestart("web")) << "not yet: " << row.why;
  }
}

TEST(FailureDetector, AnswersThatComeAfterTheirClientsHaveLeftAreFailuresUnlessTheyAreLongPolls) {
  for (const auto& [lasting, left, found] : {std::tuple(0U, 1.F, 1U), {3U, 1.F, 0U}, {3U, 2.F, 1U}}) {
    FailureDetector detector;
    for (int second = 0; second < 90; ++second) {
      const Time now = Time{1h} + second * 1s;
      detector.RecordAnswers(
          now,
          {{{.service = "web", .counts = {.requests = 2, .timed = {2}}, .waiting = 3, .lasting = lasting}}});
      detector.RecordDoors(now,
                           {{.service = "web", .arrivals_s = 2, .completions_s = 2, .abandoned_s = left}});
      detector.Step(now, 1'000'000);
    }
    EXPECT_EQ(detector.findings().size(), found) << lasting << " polls, " << left << " of 2 clients leave";
  }
}

TEST(FailureDetector, RequestsThatTurnOutToBeUploadsAreNotLost) {
  FailureDetector detector;
  EXPECT_EQ(FirstFindingAt(detector, 60,
                           [](std::uint32_t second, ReplicaSample& sample) {
                             sample.waiting = second % 4;
                             sample.uploading = second - sample.waiting;
                           }),
            0U);
}

TEST(FailureDetector, ReloadsOfTheDoorDoNotHideAHang) {
  FailureDetector detector;
  for (std::uint32_t second = 0; second < 100; ++second) {
    const Time now = Time{1h} + second * 1s;
    detector.RecordAnswers(now, {{{ReplicaId{1}, "web", {}, {}, second % 35 / 5}}});
    detector.Step(now, 1'000'000);
  }
  EXPECT_EQ(detector.findings().size(), 1U);
}

TEST(FailureDetector, FindsLastingRefusalsAtTheDoors) {
  FailureDetector detector;
  for (int second = 0; second < 90; ++second) {
    const Time now = Time{1h} + second * 1s;
    detector.RecordDoors(now, {{.service = "web", .arrivals_s = 100, .refused_s = 40}});
    detector.Step(now, 1'000'000);
    ASSERT_EQ(detector.findings().size(), second < 75 ? 0U : 1U) << second;
  }
  EXPECT_EQ(detector.findings()[0].kind, FailureKind::kRefused);
}

// The doors refuse one request a second. Returns whether there was a finding at any time.
bool RefusalsAreFound(FailureDetector& detector, Time& now, Duration span) {
  bool found = false;
  for (const Time end = now + span; now < end; now += 1s) {
    detector.RecordDoors(now, {{.service = "web", .arrivals_s = 1, .completions_s = 1, .errors_s = 1}});
    if (detector.NextDeadline() <= now) detector.Step(now, 1'000'000);
    found = found || !detector.findings().empty();
  }
  return found;
}

TEST(FailureDetector, RefusalsDoNotCountDuringAPlannedStopAndItsStart) {
  const DesiredService runs{.spec = {.name = "web"}, .replicas = 1};
  DesiredService stopped = runs, held = runs, sleeps = runs, global = runs, number = runs;
  stopped.replicas = held.replicas = sleeps.replicas = number.replicas = 0;
  held.held = true;
  sleeps.fixed = false;
  global.spec.global = true;
  global.spec.constraints = {{"node.id", NodeId{}.Hex(), true}};
  number.spec.name = "web-1";
  number.spec.set.name = "web";
  DesiredService other_number = number;
  other_number.spec.name = "web-2";
  other_number.replicas = 1;
  const struct {
    const char* why;
    std::vector<DesiredService> asked;
    bool counts;
  } rows[] = {{"it is stopped", {stopped}, false},
              {"it is held for a backup", {held}, false},
              {"a global service is stopped", {global}, false},
              {"all its numbers are stopped", {number}, false},
              {"one of its numbers should run", {number, other_number}, true},
              {"it should wake", {sleeps}, true}};
  for (const auto& row : rows) {
    FailureDetector detector;
    Time now{1h};
    detector.SetServices(now, row.asked);
    EXPECT_EQ(RefusalsAreFound(detector, now, 10min), row.counts) << row.why;
    detector.SetServices(now, {runs});
    EXPECT_EQ(RefusalsAreFound(detector, now, 3min), row.counts) << row.why;
    EXPECT_TRUE(RefusalsAreFound(detector, now, 80s)) << "the start fails after " << row.why;
  }
}

TEST(FailureDetector, AStopEndsAFindingAndABackupDoesNot) {
  for (const bool held : {false, true}) {
    FailureDetector detector;
    Time now{1h};
    ASSERT_TRUE(RefusalsAreFound(detector, now, 80s));
    detector.SetServices(now, {{.spec = {.name = "web"}, .held = held}});
    EXPECT_EQ(RefusalsAreFound(detector, now, 30s), held);
    detector.SetServices(now, {{.spec = {.name = "web"}, .replicas = 1}});
    detector.RecordDoors(now, {{.service = "web", .arrivals_s = 1, .completions_s = 1}});
    EXPECT_TRUE(RefusalsAreFound(detector, now, 80s)) << "the first response ends the start";
  }
}

TEST(FailureWindow, ALowShareOfFailuresNeedsTenOfThem) {
  FailureWindow window;
  for (int failures = 1; failures <= 10; ++failures) {
    const Time now = Time{1h} + failures * 25s;
    window.Record(now, 4, 1);
    EXPECT_EQ(window.Evaluate(now).has_value(), failures == 10) << failures;
  }
}

TEST(CrashSeries, IsALoopWhileCrashesKeepComing) {
  for (const WallMs every : {20'000, 300'000}) {
    CrashSeries series;
    for (int crash = 1; crash <= 3; ++crash) {
      EXPECT_FALSE(series.IsLoop(crash * every));
      series.Record(crash * every);
    }
    EXPECT_TRUE(series.IsLoop(5 * every));
    EXPECT_FALSE(series.IsLoop(10 * every));
    series.Record(100 * every);
    EXPECT_FALSE(series.IsLoop(100 * every));
  }
}

}  // namespace
}  // namespace hs
