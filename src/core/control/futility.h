// Finds out that more replicas of an overloaded service bring no more answers, as when its database is the limit.
//
// A "stage" is a run of overloaded seconds with about the same number of healthy replicas. The detector compares
// the answers per second of the current stage with those of an earlier stage with fewer replicas. If the added
// replicas bring less than half of what they should, scaling is futile. The service is then held at the fewest
// replicas that give those answers. After a pause, a retry allows twice as many, and the comparison is repeated.
// docs/internals/CONTROL.md has the rules and their reasons.
//
// Invariants:
//  1. Nothing limits the first rise of an overload. A limit needs two measured stages, or an inherited verdict.
//  2. Only seconds that all boxes reported are compared.
//  3. Ten seconds without overload end every limit.
//
// It does not find out what the service waits for. bottleneck.h does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/time.h"
#include "core/control/scale_types.h"

namespace hs {

// The good answers of some seconds.
struct StageAnswers {
  double replicas = 0;  // the mean number of healthy replicas
  double answers = 0;   // the sum over all seconds
  double seconds = 1;   // above 0

  double PerSecond() const { return answers / seconds; }
};

class FutilityDetector {
 public:
  // The two stages behind a verdict.
  struct Comparison {
    StageAnswers fewer;
    StageAnswers more;
  };

  // Call this once a second. `level` is the current desired replica count.
  FutilityNews Step(Time now, const ScaleSample& sample, std::int64_t level);
  // Call this with the replica count that was decided after each Step.
  void RecordLevel(std::int64_t level);
  // Continues the verdict of an earlier controller, which held the service at `level`.
  void Inherit(Time now, std::int64_t level);

  bool IsFutile() const { return verdict_.has_value(); }
  bool IsRetrying() const { return verdict_ && verdict_->is_retrying; }
  // Returns the most replicas that the service may have, while scaling is futile.
  std::optional<std::int64_t> Ceiling() const;
  // Returns true while the replicas that were added last seem not to help. No more should be added meanwhile.
  bool IsInDoubt() const { return overload_.is_in_doubt; }
  // Returns true while the replicas that fit are about to show whether a rise helps.
  bool IsUntested() const;
  // Valid after Step returned kFutile.
  const Comparison& comparison() const { return comparison_; }

 private:
  struct Second {
    double replicas = 0;
    double answers = 0;
    bool loses_requests = false;
  };
  // What is known of the current overload.
  struct Overload {
    std::optional<StageAnswers> base;  // the stage with which later ones are compared
    bool has_helped = false;           // The last comparison showed a gain.
    bool is_in_doubt = false;
    bool can_compare = false;  // Enough replicas run or start for a comparison with `base`.
    // The seconds since the level rose enough for a comparison, without those in which replicas started.
    std::optional<int> seconds_risen;
  };
  struct Verdict {
    std::int64_t enough = 1;              // the fewest replicas that give `answers`
    std::optional<StageAnswers> answers;  // absent until an inherited verdict has been measured
    int repeats = 0;                      // the retries that have failed
    bool is_retrying = false;
    Time since;  // when the pause or the retry began
  };

  // Adds the second to the stage. Returns false if the second says nothing about the stage.
  bool Record(const ScaleSample& sample, bool is_overloaded);
  StageAnswers Sum(std::size_t from, std::size_t to) const;
  StageAnswers OlderHalf() const { return Sum(0, stage_.size() / 2); }
  StageAnswers NewerHalf() const { return Sum(stage_.size() / 2, stage_.size()); }
  std::size_t Patience(const ScaleSample& sample) const;
  bool IsComparable(double replicas, std::int64_t level) const;
  StageAnswers BaseFor(const StageAnswers& more) const;
  FutilityNews Compare(Time now, const ScaleSample& sample);
  FutilityNews WatchHeld(Time now, std::int64_t level);
  FutilityNews KeepSchedule(Time now, const ScaleSample& sample, std::int64_t level);
  void Retry(Time now, std::int64_t level);
  FutilityNews Lift(FutilityNews news);

  std::deque<Second> stage_;  // newest last
  double stage_replicas_ = 0;
  int seconds_unsettled_ = 0;  // still to be left out of the stage
  int seconds_calm_ = 0;
  int seconds_silent_ = 0;  // overloaded, and without any answer
  bool lacks_cpu_ = false;
  // Decaying sums over the answers in calm, and over their times.
  double calm_answers_ = 0, calm_seconds_sum_ = 0;
  Overload overload_;
  std::optional<Verdict> verdict_;
  Comparison comparison_;
};

}  // namespace hs
