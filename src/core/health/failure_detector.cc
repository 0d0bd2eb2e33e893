#include "core/health/failure_detector.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/health/planned_stops.h"

namespace hs {
namespace {

constexpr Duration kFailureStep = 2s;
constexpr Duration kQuietServiceKept = 24h;
// As long as a new process may take to respond before it counts as hung.
constexpr Duration kStartAfterStopMax = 3min;

std::uint32_t WholeRequests(double count) {
  return static_cast<std::uint32_t>(std::min(std::round(count), 4e9));
}

// A page that is always slow looks like a long poll. A visitor leaves at most one poll for each page that it loads.
std::optional<FailureWindow::Span> IfNearlyAll(std::optional<FailureWindow::Span> proof) {
  return proof && proof->failed >= 0.75 * proof->requests ? proof : std::nullopt;
}

}  // namespace

FailureDetector::Track& FailureDetector::TrackOf(Time now, const std::string& service, bool suspicious) {
  if (suspicious) due_ = std::min(due_, now + kFailureStep);
  if (!tracks_.contains(service))
    std::erase_if(tracks_,
                  [now](const auto& entry) { return now - entry.second.heard_at > kQuietServiceKept; });
  Track& track = tracks_[service];
  track.heard_at = now;
  return track;
}

void FailureDetector::SetServices(Time now, const std::vector<DesiredService>& asked) {
  const std::map<std::string, Time> before = std::exchange(stop_ends_, {});
  for (const auto& [service, stop] : PlannedStopsOf(asked)) {
    if (stop != PlannedStop::kNone) {
      stop_ends_[service] = kNever;
    } else if (before.contains(service)) {
      stop_ends_[service] = std::min(before.at(service), now);
    }
    // A backup keeps the earlier evidence. Otherwise each one would end a true finding.
    if (stop == PlannedStop::kStopped && tracks_.erase(service) > 0) due_ = std::min(due_, now);
  }
}

bool FailureDetector::IsExcusedAtDoors(Time now, const ServiceLoad& load) {
  const auto end = stop_ends_.find(load.service);
  if (end == stop_ends_.end()) return false;
  // A door without a replica counts its own status 503 as a completion and an error.
  const bool responds = load.completions_s > load.errors_s;
  if (end->second != kNever && (responds || now - end->second >= kStartAfterStopMax)) stop_ends_.erase(end);
  return true;
}

// A request that hangs does not end for minutes. So each new peak of the overdue requests counts as a failure. Slow
// requests that do end raise that peak only for a short time.
double FailureDetector::CountStuck(Time now, Track& track) {
  const double overdue = track.hang.CountOverdue();
  const double growth = std::max(0.0, overdue - track.overdue_most);
  if (growth > 0 || now - track.overdue_grew_at >= kFailureForgotten) {
    track.overdue_most = overdue;
    track.overdue_grew_at = now;
  }
  return growth;
}

void FailureDetector::RecordAnswers(Time now, const AnswerReport& report) {
  for (const ReplicaSample& sample : report.samples) {
    if (const auto end = stop_ends_.find(sample.service); end != stop_ends_.end() && end->second == kNever)
      continue;
    const AnswerCounts& counts = sample.counts;
    Track& track =
        TrackOf(now, sample.service, counts.errors > 0 || counts.abandoned > 0 || sample.waiting > 0);
    track.hang.Record(now, sample);
    const double waiting = track.hang.CountWaiting(now);
    track.lateness.Record(now, sample, waiting);
    const bool left_polls = track.hang.HoldsOnlyPolls(now) || track.hang.HasAbandonedPolls();
    const std::uint32_t polls = left_polls ? counts.abandoned : 0;
    const double stuck = CountStuck(now, track);
    track.errors.Record(
        now, counts.requests - polls + stuck,
        std::min(counts.errors + (counts.abandoned - polls), counts.requests - polls) + stuck);
  }
}

void FailureDetector::RecordDoors(Time now, const std::vector<ServiceLoad>& loads) {
  for (const ServiceLoad& load : loads) {
    // A request may fail in a later second than it arrives in, and then counts twice.
    const double failed = load.refused_s + load.errors_s;
    const double requests = std::max<double>(load.arrivals_s, failed);
    if (IsExcusedAtDoors(now, load) || requests + load.abandoned_s <= 0) continue;
    Track& track = TrackOf(now, load.service, failed + load.abandoned_s > 0);
    const double abandoned = track.hang.HoldsOnlyPolls(now) ? 0 : load.abandoned_s;
    track.hang.RecordDepartures(abandoned);
    track.abandoned.Record(now, requests, abandoned);
    track.abandoned_or_polls.Record(now, requests, load.abandoned_s);
    track.refused.Record(now, requests, load.refused_s);
    track.at_doors.Record(now, requests, failed);
  }
}

bool FailureDetector::Step(Time now, WallMs wall_ms) {
  const std::vector<FailingService> before = std::exchange(findings_, {});
  due_ = kNever;
  for (auto& [service, track] : tracks_) {
    // The most specific cause comes first.
    const std::pair<FailureKind, std::optional<FailureWindow::Span>> proofs[] = {
        {FailureKind::kHang, track.hang.Evaluate(now)},
        {FailureKind::kErrors, track.errors.Evaluate(now)},
        {track.lateness.HasLateResponses() ? FailureKind::kErrors : FailureKind::kHang,
         track.lateness.Evaluate(now, track.hang.CountWaiting(now))},
        {FailureKind::kRefused, track.refused.Evaluate(now)},
        {FailureKind::kErrors, track.abandoned.Evaluate(now)},
        {FailureKind::kErrors, IfNearlyAll(track.abandoned_or_polls.Evaluate(now))},
        {FailureKind::kUnreached, track.at_doors.Evaluate(now)}};
    if (track.hang.IsSilent() || track.lateness.IsStalled() ||
        track.abandoned_or_polls.HasRecentFailure(now) || track.errors.HasRecentFailure(now) ||
        track.at_doors.HasRecentFailure(now) || track.refused.HasRecentFailure(now))
      due_ = now + kFailureStep;
    for (const auto& [kind, proof] : proofs) {
      if (!proof) continue;
      const auto known = std::ranges::find(before, service, &FailingService::service);
      findings_.push_back(known != before.end() && known->kind == kind
                              ? *known
                              : FailingService{service, kind, WholeRequests(proof->failed),
                                               WholeRequests(std::max(proof->requests, proof->failed)),
                                               std::max<WallMs>(0, wall_ms - ToMs(now - proof->since))});
      break;
    }
  }
  return findings_ != before;
}

}  // namespace hs
