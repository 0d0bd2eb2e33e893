#include "core/placement/version_trial_test.h"

#include "core/placement/returned_version.h"

namespace hs {
namespace {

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
