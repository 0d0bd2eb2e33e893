// The measurements that the concurrency limit and its parts read, and the numbers that they share. limit.h explains the terms.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace hs {

inline constexpr std::uint32_t kLimitMax = 4096;  // of a replica
inline constexpr double kGain = 2;                // the limit, over the requests that keep the replicas busy
inline constexpr double kTimely = 1.5;            // Up to this stretch, answers show no saturation.
// Above this stretch, far too many requests are inside, or the work has become slower.
inline constexpr double kLate = 3;
// So many boxes may share a single worker, such as that of a small database. More boxes are taken to have more workers.
inline constexpr double kBoxesCounted = 3;
// With no more requests than this inside, an answer has hardly waited.
inline constexpr double kQuietInside = 4;
// An answer is *prompt* if it takes less than this many seconds, and otherwise *late*.
inline constexpr double kPromptSeconds = 4.64;
// Answers that take more seconds would become too slow with three times the requests inside.
inline constexpr double kProbedSeconds = 0.7;
inline constexpr double kCalmMemory = 60, kUnnoticed = 0.005;  // seconds

// Sums over some answers. Times are in seconds.
struct AnswerTimes {
  double count = 0;
  double normal = 0;
  double took = 0;

  void Add(const AnswerTimes& more);
  void Scale(double factor);
  // The normal time, with 5 ms more for each answer: nobody notices that much waiting.
  double Useful() const;
  // The count, in which a quick answer weighs less than one of the usual time.
  double Weight(double usual) const;
  double Stretch() const { return count > 0 ? took / Useful() : 0; }
};

// Doors send most requests to the box that refuses them, since it has the fewest open. So another box may have no queue
// for seconds in the midst of an overload. It takes nothing for normal for this long after it last refused requests.
inline constexpr Duration kOverloadEcho = 20s;

// The measurements since the last look, about 100 ms ago. Requests that last are left out.
struct LimitTick {
  AnswerTimes answers{};
  double inside = 0;  // requests in the replicas now
  double queued = 0;  // requests in the door's queue now
  double usual = 0;   // seconds that the service's work normally takes; 0: unknown
  std::uint32_t replicas = 1;
  bool computes = false;           // The replicas use the processor, so their requests do not hang.
  bool shares_processor = false;   // as RequestKinds::SharesProcessor
  bool is_bypassed = false;        // A published port has let requests in before these.
  bool is_filled_by_port = false;  // as KindsTick::IsFilledByPort
  bool is_new_work = false;        // as in KindsShare
  double cores = 0;                // as in KindsTick
  double cores_most = 0;           // as in KindsTick
  double calm_share = 0;           // as in KindsTick
  bool has_refused = false;        // within kOverloadEcho
  double exempt = 0;               // further open requests, which have places of their own
  double quick = 0, mistaken = 0;  // as in KindsShare
  double boxes = kBoxesCounted;    // that may have a replica of the service, up to kBoxesCounted
  bool refuses = false;            // The queue is short now.
};

// `cores_most` is as in KindsTick.
inline bool IsProcessorFull(double cores, double cores_most) {
  return cores_most > 0 && cores >= 0.9 * cores_most;
}

// Saturated replicas have at least one busy worker. Returns whether answers are too late for so many requests to share it.
inline bool IsBeyondWaiting(double stretch, double requests) { return stretch > std::max(kLate, requests); }

}  // namespace hs
