#include "core/health/hang_restarter.h"

#include <algorithm>

#include "core/health/hang_detector.h"

namespace hs {
namespace {

// In this time the alert is sent, and a hang of a dependency is found.
constexpr Duration kHangRestartDelay = 15s;
constexpr Duration kFirstResponsePatience = 3min;
constexpr Duration kHangStep = 2s;

// A cause outside may end during the restart. So the hang must last ten times as long as a start, of which its detection took 40 s.
Duration HangRestartDelayOf(const HangCandidate& replica) {
  return std::clamp<Duration>(10 * replica.start_time - 40s, kHangRestartDelay, 4min);
}

}  // namespace

HangRestarter::Track& HangRestarter::TrackOf(ReplicaId id, std::uint32_t restarts) {
  Track& track = tracks_[id];
  if (track.run.restarts != restarts) track.run = {restarts};
  return track;
}

void HangRestarter::Record(Time now, const ReplicaSample& sample, std::uint32_t restarts) {
  if (!tracks_.contains(sample.replica)) due_ = std::min(due_, now + kHangStep);  // to forget its predecessor
  Run& run = TrackOf(sample.replica, restarts).run;
  run.first_request_at = std::min(run.first_request_at, now);
  if (HasResponses(sample.counts)) {
    run = {.restarts = restarts, .first_request_at = run.first_request_at, .responded = true};
  } else if (sample.waiting > sample.lasting || sample.counts.abandoned > 0) {
    run.stalled = true;
  }
}

std::vector<ReplicaId> HangRestarter::Step(Time now, const std::vector<HangCandidate>& replicas) {
  std::erase_if(tracks_, [&](const auto& entry) {
    return std::ranges::find(replicas, entry.first, &HangCandidate::id) == replicas.end();
  });
  due_ = kNever;
  std::vector<ReplicaId> restarted;
  for (const HangCandidate& replica : replicas) {
    Track& track = TrackOf(replica.id, replica.restarts);
    Run& run = track.run;
    run.hung = replica.running && (run.hung || replica.service_hangs);
    if (run.hung) due_ = now + kHangStep;
    track.action = run.hung && run.stalled ? replica.allowed : HangAction::kNone;
    if (run.ended) continue;
    if (track.action == HangAction::kRestart && track.remedy.IsSuspended(now))
      track.action = HangAction::kDidNotHelp;
    run.allowed_at = track.action == HangAction::kRestart ? std::min(run.allowed_at, now) : kNever;
    if (run.allowed_at == kNever || now - run.allowed_at < HangRestartDelayOf(replica)) continue;
    if (!run.responded && now - run.first_request_at < kFirstResponsePatience) continue;
    run.ended = true;
    track.remedy.RecordUse(now);
    restarted.push_back(replica.id);
  }
  return restarted;
}

HangAction HangRestarter::ActionFor(ReplicaId id) const {
  const auto found = tracks_.find(id);
  return found == tracks_.end() ? HangAction::kNone : found->second.action;
}

}  // namespace hs
