#include "core/worker/hang_probes.h"

#include <algorithm>

#include "core/health/lateness_detector.h"

namespace hs {
namespace {

constexpr Duration kHangProbeTimeout = 10s;  // below the delay of a restart
constexpr Duration kHangProbePause = 30s;
constexpr Duration kHangProbeAfter = 45s;  // The result arrives before a silence of 70 s is judged.
// A failure that meets only new clients is found this much later, which is still within two minutes.
constexpr Duration kServedLately = 30s;
// The kernel also accepts data for a frozen process. So this many uploads need a probe to be believed.
constexpr std::uint32_t kUploadsDoubted = 8;

}  // namespace

HangProbes::Track& HangProbes::TrackOf(Time now, const ReplicaStatus& status) {
  Track& track = tracks_[status.id];
  if (track.restarts != status.restarts) track = {status.restarts};
  if (track.asked_at && now - *track.asked_at > 2 * kHangProbePause) track.liveness = Liveness::kUnknown;
  return track;
}

std::optional<ProbeReplica> HangProbes::Correct(Time now, const ReplicaStatus& status,
                                                ReplicaSample& sample) {
  Track& track = TrackOf(now, status);
  AnswerCounts& counts = sample.counts;
  if (counts.requests > counts.errors + counts.abandoned) track.served_at = now;
  const std::uint32_t rejected = track.served_at ? std::min(sample.rejected, counts.errors) : 0;
  const bool only_rejects = rejected > 0 && now - *track.served_at > kServedLately;
  if (!only_rejects || (sample.speaks_http && !track.probe_failed)) {
    counts.errors -= rejected;
    counts.requests -= rejected;
  }

  const bool waits = sample.waiting > sample.uploading || sample.waiting >= kUploadsDoubted;
  track.waits_since = waits && CountPromptResponses(counts) == 0 ? std::min(track.waits_since, now) : kNever;
  const bool stalls = now - kHangProbeAfter >= track.waits_since;
  if (stalls && sample.speaks_http) sample.liveness = track.liveness;
  sample.uploading =
      sample.liveness == Liveness::kUnresponsive ? 0 : std::min(sample.waiting, sample.uploading);
  sample.waiting -= sample.uploading;
  // An upload is overdue if its kind is usually small. A frozen process answers no long poll.
  sample.overdue -= std::min(sample.overdue, sample.uploading);
  sample.lasting = sample.liveness == Liveness::kUnresponsive ? 0 : std::min(sample.lasting, sample.waiting);
  return sample.speaks_http && (stalls || only_rejects) ? Ask(now, status) : std::nullopt;
}

std::optional<ProbeReplica> HangProbes::Ask(Time now, const ReplicaStatus& status) {
  Track& track = TrackOf(now, status);
  if (track.asked_at && now - *track.asked_at < kHangProbePause) return std::nullopt;
  track.asked_at = now;
  return ProbeReplica{status.id,
                      kProbeId,
                      {.kind = HealthKind::kHttp, .path = "/", .timeout = kHangProbeTimeout},
                      status.address};
}

void HangProbes::RecordResult(Time now, const ProbeResult& result) {
  const auto found = tracks_.find(result.id);
  if (found == tracks_.end() || !found->second.asked_at) return;
  Track& track = found->second;
  const bool in_time = result.healthy || now - *track.asked_at < kHangProbeTimeout - 1s;
  track.liveness = in_time ? Liveness::kAlive : Liveness::kUnresponsive;
  // The requests may wait at another port of the replica.
  if (result.code == ReasonCode::kPortRefuses) track.liveness = Liveness::kUnknown;
  track.probe_failed = !result.healthy;
}

bool HangProbes::IsAlive(ReplicaId id) const {
  return tracks_.contains(id) && tracks_.at(id).liveness == Liveness::kAlive;
}

void HangProbes::ForgetAllBut(const std::vector<ReplicaStatus>& replicas) {
  std::erase_if(tracks_, [&](const auto& entry) {
    return std::ranges::find(replicas, entry.first, &ReplicaStatus::id) == replicas.end();
  });
}

}  // namespace hs
