#include "core/placement/version_trial.h"

#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "core/placement/returned_version.h"
#include "core/placement/test_world.h"

namespace hs {
namespace {

constexpr SpecHash kOldVersion{11}, kNewVersion{13}, kCallerVersion{15};

// Replicas that take requests in turn, sampled four times a second.
class Trials : public testing::Test {
 protected:
  struct Answer {
    bool fails = false;
    Duration time = 3ms;
    int status = 0;  // 401, 404 or 503; 0: 200 or 500
    bool client_left = false;
    bool lasting = false;  // Its kind is known to last, so it is not timed.
  };
  // `request`: its number among all.
  using Behave = std::function<Answer(bool is_new, std::uint64_t request)>;

  Trials() {
    service_.spec.name = "web";
    service_.spec.http = HttpRoute{};
    service_.hash = kNewVersion;
    for (int i = 0; i < 3; ++i) Add(kOldVersion);
  }
  void Add(SpecHash version) {
    ++last_id_;
    replicas_.push_back({ReplicaId{last_id_}, version, static_cast<WallMs>(last_id_)});
  }
  VersionScene Scene() const {
    return {now_,
            ToMs(now_.time_since_epoch()),
            service_,
            answers_,
            replicas_,
            false,
            dependency_down_,
            old_numbers_,
            &services_,
            &specs_};
  }
  void Run(Duration span) {
    for (const Time end = now_ + span; now_ < end && !outcome_.fallback;) {
      now_ += 250ms;
      AnswerReport report;
      for (const ServingReplica& replica : replicas_)
        report.samples.push_back(
            {.replica = replica.id, .service = "web", .spec = replica.spec, .crowded = crowded_});
      for (const SpecHash number : old_numbers_)
        report.samples.push_back({ReplicaId{number.value}, "other", number, {}});
      for (int i = 0; i < per_sample_ && now_.time_since_epoch() % sample_gap_ == 0s; ++i) {
        ReplicaSample& sample = report.samples[++requests_ % report.samples.size()];
        const Answer answer = behave_(sample.spec == service_.hash, requests_);
        ++sample.counts.requests;
        sample.counts.abandoned += answer.client_left ? 1 : 0;
        sample.counts.timed.at(TimeClassOf(answer.time)) += answer.client_left || answer.lasting ? 0 : 1;
        sample.counts.errors += answer.fails ? 1 : 0;
        sample.counts.client_errors += answer.status / 100 == 4 ? 1 : 0;
        sample.counts.unauthorized += answer.status == 401 ? 1 : 0;
        sample.counts.unavailable += answer.status == 503 ? 1 : 0;
        failed_ += answer.fails ? 1 : 0;
      }
      if (!services_.empty())
        report.samples.push_back(
            {ReplicaId{999}, "front", kCallerVersion, {.requests = 1, .errors = caller_fails_ ? 1U : 0U}});
      if (caller_overloaded_) report.samples.back().counts = {.requests = 4, .abandoned = 3, .timed = {1}};
      if (caller_overloaded_) report.samples.back().crowded = true;
      answers_.Take(now_, report);
      if (!trial_) continue;
      outcome_ = trial_->Step(Scene());
      for (const Decision& event : outcome_.events) told_ += event.kind + " ";
    }
  }
  void Deploy() {
    Run(10s);
    trial_ = VersionTrial::Begin(Scene(), std::nullopt);
    Add(service_.hash);
  }
  void ReplaceAll() {
    std::erase_if(replicas_, [](const ServingReplica& replica) { return replica.spec == kOldVersion; });
    while (replicas_.size() < 3) Add(kNewVersion);
  }
  void RollOutWell() {
    Deploy();
    Run(15s);
    ReplaceAll();
    Run(40s);
    ASSERT_EQ(std::exchange(told_, {}), "version.passed ");
  }
  // One request every 10 s. The rollout ends before the new version has had one.
  void RollOutUnseen() {
    per_sample_ = 1;
    sample_gap_ = 10s;
    Run(2min);
    Deploy();
    Run(1s);
    ReplaceAll();
    Run(1s);
    ASSERT_EQ(std::exchange(told_, {}), "version.not-judged ");
  }
  void RollOutStopFirst() {
    replicas_.resize(1);
    Deploy();
    replicas_.erase(replicas_.begin());
  }
  void RollOutBehindACaller() {
    DesiredService& caller = services_.emplace_back();
    caller.spec.name = "front";
    caller.spec.http = std::exchange(service_.spec.http, std::nullopt);
    caller.hash = kCallerVersion;
    Deploy();
    Run(15s);
    ReplaceAll();
    ASSERT_EQ(std::exchange(told_, {}), "version.passed ");
  }
  // Repeats the samples of an old replica and of the newest replica once a second.
  void RunSamples(Duration span, ReplicaSample old, ReplicaSample fresh) {
    old.replica = replicas_.front().id;
    old.spec = kOldVersion;
    fresh.replica = replicas_.back().id;
    fresh.spec = replicas_.back().spec;
    for (const Time end = now_ + span; now_ < end;) {
      now_ += 1s;
      answers_.Take(now_, {{old, fresh}});
      if (trial_) outcome_ = trial_->Step(Scene());
    }
  }
  WatchedVersion Note() const {
    return trial_ ? trial_->note().value_or(WatchedVersion{}) : WatchedVersion{};
  }

  Time now_ = Time{} + 1h;
  DesiredService service_;
  AnswerTable answers_;
  std::vector<ServingReplica> replicas_;
  std::uint64_t last_id_ = 0, requests_ = 0;
  int per_sample_ = 10;
  Duration sample_gap_ = 250ms;
  int failed_ = 0;
  bool crowded_ = false;
  bool caller_fails_ = false, caller_overloaded_ = false;
  std::vector<DesiredService> services_;
  std::map<SpecHash, ServiceSpec> specs_;
  bool dependency_down_ = false;
  std::vector<SpecHash> old_numbers_;
  Behave behave_ = [](bool, std::uint64_t) { return Answer{}; };
  std::optional<VersionTrial> trial_;
  VersionTrial::Outcome outcome_;
  std::string told_;
};

TEST_F(Trials, AVersionThatFailsGivesWayWithinTwoSeconds) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  Deploy();
  Run(2s);
  const FallbackDoc fallback = outcome_.fallback.value_or(FallbackDoc{});
  EXPECT_EQ(fallback.to, kOldVersion);
  EXPECT_TRUE(fallback.cause.contains("(100 %), the old one 0 of")) << fallback.cause;
}

TEST_F(Trials, ANumberThatFailsIsComparedWithTheOtherNumbers) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  old_numbers_ = {SpecHash{101}, SpecHash{102}};
  replicas_.resize(1);
  Deploy();
  replicas_.erase(replicas_.begin());
  Run(2s);
  EXPECT_EQ(outcome_.fallback.value_or(FallbackDoc{}).to, kOldVersion);
}

TEST_F(Trials, FivePercentOfErrorsAreFound) {
  behave_ = [](bool is_new, std::uint64_t request) {
    return Answer{Mix64(request) % 1000 < (is_new ? 50 : 1)};
  };
  Deploy();
  Run(60s);
  EXPECT_EQ(told_, "version.worse ");
}

TEST_F(Trials, AGoodVersionPassesBothGates) {
  Deploy();
  Run(1s);
  EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
  Run(2s);
  EXPECT_EQ(outcome_.gate, RolloutGate::kHalf);
  Run(10s);
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
  EXPECT_EQ(told_, "version.passed ");
}

TEST_F(Trials, ARolloutThatWaitsAtTheLeastRateEndsWithAVerdict) {
  per_sample_ = 2;
  Deploy();
  Run(10s);
  replicas_.erase(replicas_.begin());
  Add(kNewVersion);
  while (outcome_.gate != RolloutGate::kOpen) Run(250ms);
  EXPECT_EQ(told_, "version.passed ");
}

TEST_F(Trials, WithFewRequestsOnlyOneGoodAnswerIsAwaitedAndTheVersionIsNotJudged) {
  per_sample_ = 1;
  Deploy();
  Run(250ms);
  EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
  Run(750ms);
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
  ReplaceAll();
  Run(250ms);
  EXPECT_EQ(told_, "version.not-judged ");
}

TEST_F(Trials, AGateBehindWhichNothingStartsOpens) {
  Deploy();
  replicas_.pop_back();
  Run(5s);
  EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
  Run(10s);
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
}

TEST_F(Trials, ErrorsThatAllLandOnTheNewReplicaByTurnCondemnNothing) {
  behave_ = [](bool, std::uint64_t request) { return Answer{request % 4 == 3}; };
  Deploy();
  Run(80s);
  EXPECT_EQ(told_, "");
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
}

TEST_F(Trials, TheFirstFewRequestsDoNotDecideWhatErrorsAreUsual) {
  Run(250ms);
  behave_ = [](bool, std::uint64_t request) { return Answer{request % 4 == 3}; };
  Run(3s);
  trial_ = VersionTrial::Begin(Scene(), std::nullopt);
  Add(kNewVersion);
  Run(80s);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, AnOutageOfADependencyCondemnsNothing) {
  Deploy();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(90s);
  EXPECT_EQ(told_, "");
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
}

TEST_F(Trials, ASlowVersionHasTheWarmUpToBecomeFast) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{false, is_new ? 300ms : 3ms}; };
  Deploy();
  Run(55s);
  EXPECT_EQ(told_, "");
  EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
  Run(15s);
  EXPECT_EQ(told_, "version.worse ");
}

TEST_F(Trials, LateAnswersCountUnlessTheirKindLasts) {
  RollOutWell();
  per_sample_ = 1;
  behave_ = [](bool, std::uint64_t) { return Answer{.time = 30s, .lasting = true}; };
  Run(1min);
  EXPECT_EQ(told_, "");
  behave_ = [](bool, std::uint64_t) { return Answer{.time = 30s}; };
  Run(35s);
  EXPECT_EQ(told_, "version.worse ");
}

TEST_F(Trials, RareErrorsOfTheOldVersionDoNotClearOneThatAnswersOnly404) {
  behave_ = [](bool is_new, std::uint64_t request) {
    return Answer{!is_new && request % 23 == 0, 3ms, is_new ? 404 : 0};
  };
  Deploy();
  Run(20s);
  EXPECT_EQ(told_, "version.worse ");
}

TEST_F(Trials, AFixOfAFailingVersionDoesNotWaitAndIsNotSlow) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{!is_new, is_new ? 300ms : 1ms}; };
  Deploy();
  Run(250ms);
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
  ReplaceAll();
  Run(120s);
  EXPECT_FALSE(told_.contains("worse"));
}

TEST_F(Trials, AVersionThatBreaksLaterIsNamedAlsoByTheNextControllerUntilItRecovers) {
  RollOutWell();
  trial_ = VersionTrial::Begin(Scene(), Note());
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(35s);
  EXPECT_NE(Note().worse, "");
  EXPECT_FALSE(outcome_.fallback);
  behave_ = [](bool, std::uint64_t) { return Answer{}; };
  Run(70s);
  EXPECT_EQ(told_, "version.worse version.recovered ");
  Run(10min);
  EXPECT_EQ(Note(), WatchedVersion{});
}

TEST_F(Trials, RollbackTakesItBackButNotWhileADependencyIsDown) {
  service_.spec.update.on_failure = UpdateFailure::kRollback;
  RollOutWell();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  dependency_down_ = true;
  Run(60s);
  EXPECT_EQ(told_, "");
  dependency_down_ = false;
  Run(35s);
  EXPECT_TRUE(outcome_.fallback);
  EXPECT_TRUE(Note().went_back);
}

TEST_F(Trials, OutagesThatComeAndGoAfterTheRolloutCondemnNothing) {
  RollOutWell();
  behave_ = [](bool, std::uint64_t request) { return Answer{request % 240 < 160}; };  // 4 s of every 6
  Run(60s);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, AClientThatAddsFailingRequestsAfterTheRolloutCondemnsNothing) {
  RollOutWell();
  per_sample_ = 20;
  behave_ = [](bool, std::uint64_t request) { return Answer{request % 2 == 0}; };
  Run(4min);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, FailuresAreCountedAfterTheRolloutAndByTheNextController) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  RollOutUnseen();
  Run(50s);
  answers_ = {};
  trial_ = VersionTrial::Begin(Scene(), Note());
  Run(5min);
  EXPECT_EQ(outcome_.fallback.value_or(FallbackDoc{}).to, kOldVersion);
  EXPECT_EQ(failed_, 8);
  EXPECT_TRUE(Note().worse.contains("deploy --force"));
}

TEST_F(Trials, SomeErrorsOfTheOldVersionDoNotExcuseOneThatFailsEverything) {
  per_sample_ = 1;
  sample_gap_ = 2s;
  Run(1min);
  Deploy();
  behave_ = [](bool is_new, std::uint64_t request) { return Answer{is_new || request % 12 == 0}; };
  Run(80s);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AMonitorWhoseUrlFailedBeforeCondemnsNothingUntilVisitorsFailToo) {
  per_sample_ = 1;
  sample_gap_ = 1s;
  behave_ = [](bool is_new, std::uint64_t request) { return Answer{is_new || request % 8 == 4}; };
  Run(70s);
  Deploy();
  sample_gap_ = 8s;
  ReplaceAll();
  Run(2min);
  EXPECT_FALSE(outcome_.fallback);
  sample_gap_ = 1s;
  Run(1min);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AVersionThatNeverAnswersItsFirstRequestReplacesNoOldReplica) {
  const auto sample = [this](ReplicaSample of) { answers_.Take(now_, {{std::move(of)}}); };
  for (int second = 0; second < 75; ++second) {
    now_ += 1s;
    sample({ReplicaId{1}, "web", kOldVersion, {.requests = 1, .timed = {1}}});
    if (second == 10) {
      trial_ = VersionTrial::Begin(Scene(), std::nullopt);
      Add(kNewVersion);
    }
    if (!trial_) continue;
    sample({replicas_.back().id, "web", kNewVersion, {}, 1});
    outcome_ = trial_->Step(Scene());
    ASSERT_EQ(outcome_.gate, RolloutGate::kFirst) << second;
    ASSERT_EQ(outcome_.fallback.has_value(), second >= 70) << second;
  }
}

TEST_F(Trials, TheNextControllerKnowsThatAVersionHasAnsweredWell) {
  RollOutUnseen();
  Run(30s);
  answers_ = {};
  trial_ = VersionTrial::Begin(Scene(), Note());
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(5min);
  EXPECT_FALSE(outcome_.fallback);
}

TEST_F(Trials, AnOutageThatTheOldVersionMetTooIsNotBlamedOnTheNewOne) {
  service_.spec.update.on_failure = UpdateFailure::kRollback;
  Run(5min);
  Deploy();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(2s);
  ReplaceAll();
  Run(5min);
  EXPECT_EQ(told_, "version.not-judged ");
}

TEST_F(Trials, FirstFailuresWhileADependencyIsDownDoNotCount) {
  RollOutUnseen();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  dependency_down_ = true;
  Run(5min);
  dependency_down_ = false;
  Run(20s);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, TheOnlyWriterOfAVolumeIsNamedAndStays) {
  service_.spec.update.on_failure = UpdateFailure::kRollback;
  service_.spec.mounts.push_back({.kind = MountKind::kVolume, .source = "data", .target = "/data"});
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  RollOutUnseen();
  Run(5min);
  EXPECT_EQ(told_, "version.worse ");
  EXPECT_FALSE(outcome_.fallback);
}

TEST_F(Trials, AVersionThatAnswersOnly404IsWorse) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{.status = is_new ? 404 : 0}; };
  Deploy();
  Run(20s);
  EXPECT_EQ(told_, "version.worse ");
  EXPECT_TRUE(outcome_.fallback.value_or(FallbackDoc{}).cause.contains("(100 %) with 404"));
}

TEST_F(Trials, AVersionThatAnswersOnly404IsWorseAlsoIfTheFirstVisitorsComeDuringTheRollout) {
  const int per_sample = std::exchange(per_sample_, 0);
  behave_ = [](bool is_new, std::uint64_t) { return Answer{.status = is_new ? 404 : 0}; };
  Deploy();
  per_sample_ = per_sample;
  Run(20s);
  EXPECT_EQ(told_, "version.worse ");
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AVisitWhileTheNewVersionStartsDoesNotLetAScannerCondemnIt) {
  per_sample_ = 0;
  Deploy();
  replicas_.pop_back();
  per_sample_ = 25;
  Run(250ms);
  per_sample_ = 0;
  Run(5s);
  ReplaceAll();
  per_sample_ = 1;
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  Run(3min);
  EXPECT_FALSE(told_.contains("worse"));
}

TEST_F(Trials, AScannerThatComesDuringTheRolloutOfAQuietSiteCondemnsNothing) {
  const int per_sample = std::exchange(per_sample_, 0);
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  Deploy();
  per_sample_ = per_sample;
  Run(1min);
  ReplaceAll();
  Run(3min);
  EXPECT_FALSE(told_.contains("worse"));
}

TEST_F(Trials, Status404IsGoodWhereTheOldVersionGaveItToo) {
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  RollOutWell();
}

TEST_F(Trials, AScannerBeforeTheFirstVisitorCondemnsNothing) {
  RollOutUnseen();
  sample_gap_ = 250ms;
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  Run(30s);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, Status503HasTheWarmUpAndNoLonger) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{.fails = is_new, .status = is_new ? 503 : 0}; };
  Deploy();
  Run(55s);
  EXPECT_EQ(told_, "");
  EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
  Run(10s);
  EXPECT_EQ(told_, "version.worse ");
}

TEST_F(Trials, AfterARestartEvenStatus500MayPass) {
  specs_[kOldVersion] = service_.spec;
  ++service_.spec.generation;
  service_.hash = HashOf(service_.spec);
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  Deploy();
  Run(8s);
  behave_ = [](bool, std::uint64_t) { return Answer{}; };
  Run(20s);
  EXPECT_EQ(told_, "version.passed ");
}

TEST_F(Trials, ACallerThatFailsSinceTheRolloutNamesTheVersionUntilItRecovers) {
  RollOutBehindACaller();
  caller_fails_ = true;
  Run(35s);
  EXPECT_TRUE(Note().worse.contains("its caller front failed")) << Note().worse;
  EXPECT_FALSE(outcome_.fallback);
  Run(2min);
  EXPECT_EQ(told_, "version.worse ");
  caller_fails_ = false;
  Run(70s);
  EXPECT_EQ(told_, "version.worse version.recovered ");
}

TEST_F(Trials, ACallerThatFailsOnlyAtFirstOrOnlyLaterCondemnsNothing) {
  RollOutBehindACaller();
  for (const Duration span : {8s, 40s, 400s}) {
    caller_fails_ = !caller_fails_;
    Run(span);
  }
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, AHoldKeepsTheOldReplicasAndSuspendsTheRollbackAlsoUnderTheNextController) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  Deploy();
  service_.on_hold = true;
  Run(3min);
  EXPECT_EQ(std::exchange(told_, {}), "version.on-hold ");
  for (const auto& trial : {trial_, VersionTrial::Begin(Scene(), Note())}) {
    trial_ = trial;
    outcome_ = {};
    service_.on_hold = true;
    Run(2min);
    EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
    EXPECT_FALSE(outcome_.fallback);
    service_.on_hold = false;
    Run(1s);
    EXPECT_TRUE(outcome_.fallback);
    EXPECT_EQ(std::exchange(told_, {}), "version.worse ");
  }
}

TEST_F(Trials, AGoodVersionRollsOutDuringAHoldAndIsNotBlamedForTheDebugging) {
  service_.on_hold = true;
  RollOutWell();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(1min);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, WithoutOldReplicasStatus500DecidesAtOnce) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  RollOutStopFirst();
  Run(20s);
  EXPECT_TRUE(outcome_.fallback);
  EXPECT_EQ(failed_, per_sample_);
}

TEST_F(Trials, ALongSlowStartDoesNotDelayTheVerdictOnStatus500) {
  RollOutStopFirst();
  behave_ = [](bool, std::uint64_t) { return Answer{.fails = true, .status = 503}; };
  Run(20s);
  EXPECT_EQ(told_, "");
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(250ms);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AShortOutageThatReachedTheOldReplicaBeforeItStoppedCondemnsNothing) {
  behave_ = [](bool, std::uint64_t request) { return Answer{request > 390 && request < 600}; };
  RollOutStopFirst();
  Run(1min);
  EXPECT_FALSE(told_.contains("worse"));
}

TEST_F(Trials, ADeployAtNightIsJudgedInTheMorningAlsoByTheNextController) {
  per_sample_ = 0;
  RollOutStopFirst();
  Run(1s);
  per_sample_ = 1;
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };  // a scanner
  Run(2min);
  ASSERT_EQ(told_, "version.not-judged ");
  now_ += 10h;
  answers_ = {};
  trial_ = VersionTrial::Begin(Scene(), Note());
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(1s);
  EXPECT_TRUE(Note().unproven);
  Run(1min);
  EXPECT_EQ(outcome_.fallback.value_or(FallbackDoc{}).to, kOldVersion);
  EXPECT_EQ(failed_, 11);
}

TEST_F(Trials, ANewLoginRollsOutAndIsOnlyReportedAlsoByTheNextController) {
  service_.spec.update.on_failure = UpdateFailure::kRollback;
  behave_ = [](bool is_new, std::uint64_t) { return Answer{.status = is_new ? 401 : 0}; };
  Deploy();
  Run(1s);
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
  Run(1min);
  ReplaceAll();
  Run(20s);
  EXPECT_EQ(told_, "version.not-judged version.worse ");
  EXPECT_TRUE(Note().worse.contains("(100 %) with 401"));
  const auto stored = WatchNote("shop", "web");
  Documents documents;
  documents[stored.Key()].key = stored.Key();
  documents[stored.Key()].body = stored.Body(Note());
  EXPECT_EQ(stored.In(documents), Note());
  trial_ = VersionTrial::Begin(Scene(), Note());
  Run(2min);
  EXPECT_FALSE(outcome_.fallback);
}

TEST_F(Trials, AVersionThatFailsHalfOfFewRequestsIsRolledBack) {
  RollOutUnseen();
  sample_gap_ = 2s;
  behave_ = [](bool, std::uint64_t request) { return Answer{request % 2 == 0}; };
  Run(5min);
  EXPECT_TRUE(outcome_.fallback);
  EXPECT_LE(failed_, 20);
}

TEST_F(Trials, OneOutageSoonAfterTheFirstGoodAnswersIsNoPartialFailure) {
  RollOutUnseen();
  sample_gap_ = 2s;
  behave_ = [first = requests_](bool, std::uint64_t request) {
    return Answer{request > first + 3 && request < first + 40};
  };
  Run(5min);
  EXPECT_FALSE(outcome_.fallback);
}

TEST_F(Trials, AnOldVersionThatFailsAfterItsReturnCastsDoubtUnlessItIsStarting) {
  const ReturnedVersion returned{kOldVersion, now_, {0, 100}};
  behave_ = [](bool, std::uint64_t) { return Answer{.fails = true, .status = 503}; };
  Run(8s);
  EXPECT_FALSE(JudgeReturnedVersion(Scene(), returned).is_final);
  const AnswerTable started = answers_;
  for (const bool fails : {false, true}) {
    answers_ = started;
    behave_ = [fails](bool, std::uint64_t) { return Answer{fails}; };
    Run(2s);
    const ReturnFinding finding = JudgeReturnedVersion(Scene(), returned);
    EXPECT_TRUE(finding.is_final);
    EXPECT_EQ(finding.doubt.empty(), !fails);
  }
}

TEST_F(Trials, AStickyUserWhoWasSlowBeforeCondemnsNothing) {
  service_.spec.sticky = "replica";
  behave_ = [](bool, std::uint64_t request) { return Answer{false, request % 4 == 3 ? 2000ms : 3ms}; };
  Deploy();
  Run(2min);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, WaitingRequestsProveNothingWhileTheyWaitAtTheOldVersionToo) {
  Deploy();
  RunSamples(3min, {.counts = {.requests = 2, .timed = {2}}, .waiting = 20}, {.waiting = 20});
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
  EXPECT_FALSE(outcome_.fallback);
  RunSamples(1s, {.counts = {.requests = 2, .timed = {2}}}, {.waiting = 20});
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AVersionThatFailedItsFewStickyUsersWaitsThreeMinutesWhileRequestsArrive) {
  service_.spec.sticky = "replica";
  per_sample_ = 1;
  const ReplicaSample old{.counts = {.requests = 1, .timed = {1}}};
  Deploy();
  RunSamples(2s, old, {.counts = {.requests = 1, .errors = 1, .timed = {1}}});
  RunSamples(90s, {}, {});
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
  RunSamples(80s, old, {});
  EXPECT_EQ(outcome_.gate, RolloutGate::kFirst);
  RunSamples(10s, old, {});
  EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
}

// A good version whose rollout follows the gates, and meets a storm.
class StormyRollout : public Trials {
 public:
  struct Shape {
    std::size_t replicas;
    bool stop_first;
    int calm_per_sample;
    Duration storm_at;  // after the deploy
    std::uint64_t percent_left;
  };

  void ExpectNoHarm(const Shape& shape) {
    service_.spec.update.on_failure = UpdateFailure::kRollback;
    replicas_.resize(shape.replicas);
    per_sample_ = shape.calm_per_sample;
    Run(5min);
    for (Duration at = -5s; at < 4min; at += 1s) {
      if (at == shape.storm_at) BeginStorm(shape.percent_left);
      if (at == 0s) trial_ = VersionTrial::Begin(Scene(), std::nullopt);
      if (at == 0s || (at > 0s && outcome_.gate != RolloutGate::kFirst)) ReplaceOne(shape);
      Run(1s);
    }
    EXPECT_EQ(replicas_.front().spec, kNewVersion);
    EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
    crowded_ = false;
    per_sample_ = shape.calm_per_sample;
    behave_ = [](bool, std::uint64_t) { return Answer{}; };
    Run(1min);
    EXPECT_FALSE(told_.contains("worse")) << outcome_.fallback.value_or(FallbackDoc{}).cause;
  }

 private:
  void TestBody() override {}
  void BeginStorm(std::uint64_t percent_left) {
    crowded_ = true;
    per_sample_ = 10;
    behave_ = [percent_left](bool, std::uint64_t request) {
      return Answer{.time = 6ms, .client_left = Mix64(request) % 100 < percent_left};
    };
  }
  void ReplaceOne(const Shape& shape) {
    if (replicas_.front().spec != kOldVersion) return;
    if (shape.stop_first || replicas_.size() > shape.replicas) replicas_.erase(replicas_.begin());
    if (replicas_.empty() || replicas_.size() < shape.replicas || replicas_.front().spec == kOldVersion)
      Add(kNewVersion);
  }
};

TEST(TrialsInAStorm, OverloadAloneCausesNoRollbackAndTheRolloutEnds) {
  for (const auto& [replicas, stop_first] :
       {std::pair(1U, true), std::pair(1U, false), std::pair(3U, false)}) {
    for (const int calm_per_sample : {1, 8}) {
      for (const Duration storm_at : {-5s, 0s, 2s, 60s}) {
        for (const std::uint64_t percent_left : {30U, 60U, 95U}) {
          SCOPED_TRACE(testing::Message() << replicas << " replicas, stop-first " << stop_first << ", "
                                          << 4 * calm_per_sample << " requests/s, storm at "
                                          << ToSeconds(storm_at) << " s, " << percent_left << " % leave");
          StormyRollout().ExpectNoHarm({replicas, stop_first, calm_per_sample, storm_at, percent_left});
        }
      }
    }
  }
}

TEST_F(Trials, AVersionThatFailsInAStormIsRolledBack) {
  crowded_ = true;
  behave_ = [](bool is_new, std::uint64_t request) {
    return Answer{.fails = is_new, .client_left = !is_new && request % 3 == 0};
  };
  RollOutStopFirst();
  Run(2s);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, ASlowVersionIsNotExcusedByTheQueueThatItCauses) {
  RollOutStopFirst();
  crowded_ = true;
  per_sample_ = 2;
  behave_ = [](bool, std::uint64_t) { return Answer{.time = 500ms}; };
  Run(80s);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AFloodOfHeavyRequestsDoesNotCondemnAVersionThatHasPassed) {
  RollOutWell();
  crowded_ = true;
  per_sample_ = 2;
  behave_ = [](bool, std::uint64_t) { return Answer{.time = 500ms}; };
  Run(4min);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, AnOverloadedCallerCondemnsNothing) {
  RollOutBehindACaller();
  caller_overloaded_ = true;
  Run(2min);
  EXPECT_EQ(told_, "");
}

TEST(TrialStates, NothingFollowsARollbackOrTheEndAndNoGateClosesAgain) {
  using enum TrialState;
  for (const TrialState state : {kComparing, kWatching, kReported, kSuspended, kRollingBack, kOver}) {
    EXPECT_FALSE(IsLegalTransition(kRollingBack, state));
    EXPECT_FALSE(IsLegalTransition(kOver, state));
    EXPECT_FALSE(IsLegalTransition(state, kComparing));
    EXPECT_EQ(IsLegalTransition(state, kOver), state == kComparing || state == kWatching);
  }
}

TEST(TheRollbackRule, FollowsThePolicyTheEvidenceAndTheVolume) {
  using enum UpdateFailure;
  const struct {
    const char* why;
    UpdateFailure policy;
    WorseAnswers worse;
    bool beside_old, writes, expected;
  } rows[] = {
      {"old replicas are a fair reference", kPause, {}, true, false, true},
      {"a later failure may be an outage", kPause, {}, false, false, false},
      {"it has never worked", kPause, {.from_the_start = true}, false, false, true},
      {"the policy covers later failures", kRollback, {}, false, false, true},
      {"the policy forbids it", kContinue, {.from_the_start = true}, true, false, false},
      {"a new login", kRollback, {.only_reported = true}, true, false, false},
      {"the only writer", kRollback, {.from_the_start = true}, false, true, false},
      {"an old replica writes too", kPause, {}, true, true, true},
  };
  for (const auto& row : rows) {
    ServiceSpec spec;
    spec.update.on_failure = row.policy;
    if (row.writes) spec.mounts.push_back({.kind = MountKind::kVolume, .source = "data", .target = "/data"});
    EXPECT_EQ(RollsBack(spec, row.worse, row.beside_old), row.expected) << row.why;
  }
}

TEST_F(Trials, APersonCanPreventTheTrial) {
  service_.overrule = Overrule::kRollback;
  EXPECT_FALSE(VersionTrial::Begin(Scene(), std::nullopt));
  service_.overrule = Overrule::kForce;
  EXPECT_FALSE(VersionTrial::Begin(Scene(), std::nullopt));
}

TEST(RolloutGates, TheyLimitTheNewReplicasInEachOrderAndKeepTheOldOnes) {
  for (const int shape : {0, 1, 2}) {
    World world(4);
    ServiceSpec spec = world.Spec("web", "1");
    spec.update.parallelism = 4;
    if (shape == 1) spec.update.order = UpdateOrder::kStopFirst;
    spec.global = shape == 2;
    world.Want(spec, 4);
    world.Settle();
    spec.command = {"2"};
    world.Want(spec, 4);
    for (const auto& [gate, fresh] : {std::pair(RolloutGate::kFirst, 1), std::pair(RolloutGate::kHalf, 2),
                                      std::pair(RolloutGate::kOpen, 4)}) {
      world.gates[HashOf(spec)] = gate;
      world.Settle();
      EXPECT_EQ(world.Healthy("web", HashOf(spec)), fresh) << shape;
      EXPECT_EQ(world.Healthy("web"), shape == 0 && fresh < 4 ? 5 : 4) << shape;
    }
  }
}

}  // namespace
}  // namespace hs
