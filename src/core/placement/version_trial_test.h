// The fixture of the tests of VersionTrial.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "core/placement/test_world.h"
#include "core/placement/version_trial.h"

namespace hs {

inline constexpr SpecHash kOldVersion{11}, kNewVersion{13}, kCallerVersion{15};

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

}  // namespace hs
