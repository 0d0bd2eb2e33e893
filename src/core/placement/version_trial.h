// Decides whether a new version of a service is worse than the old one, from its responses to real requests.
// The trial begins when the rollout starts, and ends ten minutes after the rollout has finished.
//
// Invariants:
//  1. A rollout waits only while requests are expected, and never longer than the warm-up and 15 s.
//     With sticky sessions, it waits up to 3 minutes for the verdict on a version that has only failed.
//  2. One rule decides whether a worse version is rolled back or only reported: RollsBack.
//  3. The state changes only along the table of IsLegalTransition.
//  4. Responses decide nothing against the old version's record while a dependency is down, or while the
//     service is overloaded (overload.h).
//  5. Errors of a replica that is still starting (core/model/first_answers.h) decide nothing.
//  6. The trial's state is stored in a document (WatchedVersion), so that the next controller can continue
//     it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/model/event.h"
#include "core/placement/record_comparison.h"
#include "core/placement/rollout_gate.h"
#include "core/placement/side_by_side.h"
#include "core/placement/total_failure.h"

namespace hs {

enum class TrialState : std::uint8_t {
  kComparing,    // The rollout waits at its gates for a verdict.
  kWatching,     // The version has passed, was not judged, or has recovered. It can still be found worse.
  kReported,     // The version is worse, and stays.
  kSuspended,    // The version is worse, and a hold delays its rollback.
  kRollingBack,  // final
  kOver,         // final
};
bool IsLegalTransition(TrialState from, TrialState to);

// Returns whether a version that is worse is rolled back. `beside_old` is true while old replicas serve.
bool RollsBack(const ServiceSpec& spec, const WorseAnswers& worse, bool beside_old);

class VersionTrial {
 public:
  // Starts comparing a new version with the old one. Returns nothing if there is no current or recent
  // rollout, or if the service is exempt from comparison (a cron job, for example). If `note` is set, the
  // comparison resumes from that stored state.
  static std::optional<VersionTrial> Begin(const VersionScene& scene,
                                           const std::optional<WatchedVersion>& note);

  struct Outcome {
    RolloutGate gate = RolloutGate::kOpen;
    bool compares = false;  // a new replica serves, and the rollout waits for the verdict
    std::vector<Decision> events{};
    // The rollback document that the caller must store. Every Step returns it again until the service's
    // desired version changes.
    std::optional<FallbackDoc> fallback{};
  };
  Outcome Step(const VersionScene& scene);

  SpecHash version() const { return note_.version; }
  // Returns the state of the version comparison, for the caller to store. Returns nothing if the comparison
  // is over, or has no request statistics to work with and expects none.
  std::optional<WatchedVersion> note() const;
  TrialState state() const { return state_; }
  bool is_over() const { return state_ == TrialState::kOver; }

 private:
  struct Serving {
    std::uint32_t fresh = 0, fresh_measured = 0, old = 0, old_measured = 0;
    ReplicaId first;  // the first replica of the new version
  };

  VersionTrial(WatchedVersion note, Time began, Time now)
      : note_(std::move(note)), began_(began), alone_since_(now), total_(began, now, note_.first_failures) {}

  // The transitions.
  void Enter(TrialState state);
  void Resume(const VersionScene& scene);
  void Conclude(const VersionScene& scene, bool passed, const std::string& cause, Outcome& outcome);
  void Condemn(const VersionScene& scene, const Serving& serving, const WorseAnswers& worse,
               Outcome& outcome);
  void ResumeRollback(const VersionScene& scene, Outcome& outcome);
  void Recover(const VersionScene& scene, Outcome& outcome);

  // One step in kComparing or kWatching, and one in kReported or kSuspended.
  void StepUndecided(const VersionScene& scene, const Serving& serving, Outcome& outcome);
  void StepWorse(const VersionScene& scene, const Serving& serving, Outcome& outcome);

  void ExcuseSlowStarts(const VersionScene& scene);
  SideBySide::Outcome Compare(const VersionScene& scene, const Serving& serving);
  std::optional<WorseAnswers> FindPartialFailure(const VersionScene& scene, const Serving& serving) const;
  bool AwaitsGoodAnswer(const VersionScene& scene, const Serving& serving) const;
  Serving Count(const VersionScene& scene) const;
  bool HasRecord() const;
  double RequestsPerSecond(const VersionScene& scene) const;
  RolloutGate GateForLoad(const VersionScene& scene, const Serving& serving, bool first_cleared) const;
  void Weigh(const VersionScene& scene, const Serving& serving, const SideBySide::Outcome& seen,
             Outcome& outcome);

  TrialState state_ = TrialState::kComparing;
  WatchedVersion note_;
  Time began_;
  // Since when only the new version has been serving, without an outage of a dependency or overload.
  Time alone_since_;
  TotalFailure total_;
  bool fails_all_ = false;  // While the version is unproven: its requests fail or wait.
  Time excused_until_{};    // The time of the latest error from a replica that was still starting.
  Time disturbed_at_{};     // When a dependency was last down, or the service overloaded.
  // The mean time between requests, if the service had traffic when the rollout began.
  std::optional<Duration> request_gap_;
  // The fraction of requests that the old version normally failed. It is the lowest value of three
  // consecutive periods before the rollout, so that a short outage does not count as normal.
  double usual_errors_ = 0;
  double rate_before_ = 0;  // requests a second before the rollout
  // When a replica of the new version was first seen serving on a box that reports request statistics.
  Time first_at_ = kNever;
  // When a replica was last seen starting or stopping. Initially it is when the version comparison began.
  Time moved_at_ = kNever;
  Time ends_at_ = kNever;
  std::optional<SideBySide> side_by_side_;
  RecordComparison record_;
  FallbackDoc fallback_;    // valid in kSuspended and kRollingBack
  bool published_ = false;  // The service has a route or a published port.
};

}  // namespace hs
