// Request statistics of single replicas, and the results of outlier detection. Plain values.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace hs {

// The number of latency buckets for the time until the response headers. Bucket i ends at 10 ms * 10^(i/3),
// and the last is unbounded.
inline constexpr std::size_t kTimeClasses = 12;

// Counts the requests that a replica has finished, without those that a door refused. A TCP connection counts
// as one request if its outcome is known (core/door/connection_tracker.h).
struct AnswerCounts {
  std::uint32_t requests = 0;
  // Counts the requests with status 5xx, or whose connection was refused, reset or timed out.
  std::uint32_t errors = 0;
  std::uint32_t abandoned = 0;  // Counts the requests whose client gave up after a long wait for the headers.
  // A latency histogram of the requests that got headers, with any status.
  std::array<std::uint32_t, kTimeClasses> timed{};
  std::uint32_t client_errors = 0;  // Counts the requests with status 4xx. They are not among `errors`.
  // Counts the TCP connections that the replica served. Their latency is unknown. For a service without an
  // HTTP route, they also count in the first latency bucket.
  std::uint32_t connections = 0;
  std::uint32_t unavailable = 0;   // Counts the `errors` with status 502, 503 or 504.
  std::uint32_t unauthorized = 0;  // Counts the `client_errors` with status 401.
  friend bool operator==(const AnswerCounts&, const AnswerCounts&) = default;
};

inline constexpr std::size_t kSampledKindsMax = 8;

// The part of AnswerCounts::timed that belongs to one kind of request (core/control/request_kinds.h), without failures.
struct KindTimes {
  std::uint32_t kind = 0;  // a hash that is the same on every box
  std::array<std::uint32_t, kTimeClasses> timed{};
  friend bool operator==(const KindTimes&, const KindTimes&) = default;
};

// The result of the probe that a box sends to a local replica whose requests have long gone unanswered
// (core/worker/hang_probes.h).
enum class Liveness : std::uint8_t { kUnknown = 0, kAlive = 1, kUnresponsive = 2 };

// The request statistics of one replica since its previous sample.
struct ReplicaSample {
  ReplicaId replica;
  std::string service;
  SpecHash spec;
  AnswerCounts counts;
  std::uint32_t waiting = 0;  // requests in flight that have no response headers yet
  // In addition to the requests in flight, requests are queued in the reverse proxy on the replica's box.
  bool crowded = false;
  Liveness liveness = Liveness::kUnknown;
  // Counts the requests whose client is still uploading. The replica's box subtracts them from `waiting`.
  std::uint32_t uploading = 0;
  // Counts the TCP connections that the replica closed without a response, from client addresses that it has
  // never answered. The replica may be rejecting those clients on purpose. This field and `speaks_http` are
  // not sent to other boxes.
  std::uint32_t rejected = 0;
  bool speaks_http = false;
  // Counts those of `waiting` whose kind of request is known to last, such as long polls
  // (core/control/request_kinds.h). It is 0 for plain TCP, and from released versions.
  std::uint32_t lasting = 0;
  // Counts those of `waiting` whose kind is known to be answered promptly, and which have waited at least 5 s
  // and ten times as long as usual. It is 0 for plain TCP, and from released versions.
  std::uint32_t overdue = 0;
  // At most kSampledKindsMax kinds. It is empty for plain TCP, and from released versions.
  std::vector<KindTimes> kinds{};
  friend bool operator==(const ReplicaSample&, const ReplicaSample&) = default;
};

// The request statistics of a box's replicas, sent about three times a second while they have requests. A
// lost report is not resent.
struct AnswerReport {
  std::vector<ReplicaSample> samples;  // The list is sorted by replica.
  friend bool operator==(const AnswerReport&, const AnswerReport&) = default;
};

enum class OutlierState : std::uint8_t {
  kNone = 0,
  kFailing = 1,  // The replica returns many errors, but still gets requests.
  kEjected = 2,  // The replica gets no new requests.
  kOnTrial = 3,  // The replica gets requests again after an ejection.
  // A new replica gets only a few requests until it answers them well (core/health/probation.h).
  kHeldBack = 4,  // The new replica currently gets no requests.
  kProbed = 5,    // The new replica currently gets a few requests as a test.
};
inline bool IsOnProbation(OutlierState state) {
  return state == OutlierState::kHeldBack || state == OutlierState::kProbed;
}
enum class Symptom : std::uint8_t { kErrors = 0, kSlow = 1 };

// The outlier verdict of a replica's own box, with the counts on which it was based.
struct OutlierStatus {
  OutlierState state = OutlierState::kNone;
  Symptom symptom = Symptom::kErrors;
  std::uint32_t ejections = 0;  // consecutive ejections
  std::uint32_t bad = 0;        // how many of `requests` failed or were slow
  std::uint32_t requests = 0;
  // Counts the failed or slow requests of the other replicas of the same version.
  std::uint32_t peers_bad = 0;
  std::uint32_t peers_requests = 0;
  std::uint32_t slow_ms = 0;  // With kSlow, a response of at least this latency counts as slow.
  friend bool operator==(const OutlierStatus&, const OutlierStatus&) = default;
};

// The settings of outlier detection (x-outliers). Zero means the default (core/model/comparison.h).
struct OutlierPolicy {
  bool off = false;             // Turns off both outlier detection and the comparison of versions.
  std::uint32_t doubt_ppm = 0;  // The significance level (1 - confidence), in millionths.
  // The minimum difference in error rate, in thousandths, for a replica or version to be considered worse
  // than those it is compared with.
  std::uint32_t errors_permille = 0;
  // A replica counts as slow only if it is at least this many times slower than its peers.
  std::uint32_t slower = 0;
  Duration warmup = 0s;  // A new replica may be slow for this long after its start.
  bool keep = false;     // Set by `replace: false`. An outlier is then ejected, but not replaced.
  friend bool operator==(const OutlierPolicy&, const OutlierPolicy&) = default;
};

}  // namespace hs
