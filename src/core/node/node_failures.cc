// Reports the services that fail their users, and restarts this box's hung replicas.
#include <algorithm>

#include "core/model/places.h"
#include "core/model/sleep.h"
#include "core/node/node_impl.h"

namespace hs {
namespace {

// An address in a file or in the code shows no dependency. So any service of the stack counts while it has no
// replica, unless it is a known caller or a worker without port and volume.
// A service that is stopped or fails counts only if it is in `depends_on`.
bool HasDependencyDown(const Sight& sight, const DesiredService& service) {
  const auto depends = [](const ServiceSpec& caller, const ServiceSpec& called) {
    return std::ranges::count(caller.depends_on, called.name, &Dependency::service) > 0;
  };
  std::set<std::string> serving, failing;
  for (const auto& [node, seen] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const FailingService& found : seen.report->failing) failing.insert(found.service);
    for (const ReplicaStatus& status : seen.report->replicas) {
      if (IsServing(status)) serving.insert(status.service);
    }
  }
  return std::ranges::any_of(sight.wanted.services(), [&](const DesiredService& other) {
    const std::string& name = other.spec.name;
    if (name == service.spec.name || other.done || other.spec.cron || IsAsleep(other)) return false;
    if (depends(service.spec, other.spec)) return !serving.contains(name) || failing.contains(name);
    const ServiceSpec& spec = other.spec;
    const bool serves = spec.http || !spec.ports.empty() || (spec.container && spec.container->port != 0) ||
                        WrittenPlace(spec);
    return serves && other.stack == service.stack && other.replicas > 0 && !serving.contains(name) &&
           !depends(other.spec, service.spec);
  });
}

// Replicas that hang alike may all wait for something outside. So one is restarted first, and the others once the service
// responds again. With sticky sessions, even that first restart would log users out.
bool MayRestartFirst(const Sight& sight, const ServiceSpec& spec, ReplicaId id) {
  for (const auto& [node, seen] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& other : seen.report->replicas) {
      if (other.service != spec.name || other.id == id || other.state == ReplicaState::kDone) continue;
      if (other.id < id || !spec.sticky.empty()) return false;
    }
  }
  return true;
}

bool GetsHttpRequests(const ServiceSpec& spec) {
  return spec.http || std::ranges::any_of(spec.ports, &PublishedPort::http);
}

// The kernel answers a TCP check even for a frozen process. Any other check that passes shows a cause outside the process.
HangAction AllowedOnHang(const Sight& sight, const ServiceSpec& spec, ReplicaId id, bool service_hangs) {
  const DesiredService* service = FindDesired(sight.wanted.services(), spec.name);
  if (service == nullptr || service->spec.outliers.off) return HangAction::kNone;
  if (service->on_hold) return HangAction::kOnHold;
  if (HasDependencyDown(sight, *service)) return HangAction::kDependencyDown;
  if (WrittenPlace(spec)) return HangAction::kWritesVolume;
  if (service->spec.outliers.keep) return HangAction::kDisabled;
  const bool checked = spec.health.kind != HealthKind::kNone && spec.health.kind != HealthKind::kTcp;
  if (checked) return HangAction::kHasCheck;
  const bool helped = !service_hangs && spec.sticky.empty();
  return helped || MayRestartFirst(sight, spec, id) ? HangAction::kRestart : HangAction::kNone;
}

std::vector<Decision> FailureNews(const std::vector<FailingService>& before,
                                  const std::vector<FailingService>& after, WallMs now_ms) {
  std::vector<Decision> news;
  for (const FailingService& found : after) {
    if (std::ranges::count(before, found.service, &FailingService::service) > 0) continue;
    news.push_back({"service.failing",
                    found.service,
                    std::to_string(found.failed) + " of " + std::to_string(found.requests) +
                        " requests failed or got no response",
                    {ReasonCode::kFailingFor, std::to_string(now_ms - found.since_ms)}});
  }
  for (const FailingService& found : before) {
    if (std::ranges::count(after, found.service, &FailingService::service) == 0)
      news.push_back({"service.recovered", found.service, "its requests no longer fail"});
  }
  return news;
}

}  // namespace

void Node::Impl::CorrectOwnAnswers(AnswerReport& own) {
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    const auto sample = std::ranges::find(own.samples, status.id, &ReplicaSample::replica);
    if (sample == own.samples.end()) continue;
    const ServiceSpec& spec = *supervisor_.SpecOf(status.id);
    sample->speaks_http = sample->speaks_http || GetsHttpRequests(spec);
    auto probe = hang_probes_.Correct(now_.mono, status, *sample);
    if (probe && status.state == ReplicaState::kRunning) outputs_.emplace_back(*std::move(probe));
  }
}

void Node::Impl::RecordOwnAnswers(const AnswerReport& own) {
  failures_.RecordAnswers(now_.mono, own);
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    const auto sample = std::ranges::find(own.samples, status.id, &ReplicaSample::replica);
    if (sample == own.samples.end()) continue;
    supervisor_.RecordAnswers(now_.mono, *sample);
    // A failed probe proves nothing of an unknown protocol. So only a client that gives up justifies a restart.
    ReplicaSample evidence = *sample;
    if (!GetsHttpRequests(*supervisor_.SpecOf(status.id))) evidence.waiting = 0;
    hangs_.Record(now_.mono, evidence, status.restarts);
  }
}

void Node::Impl::Apply(const ProbeResult& input) {
  if (input.probe != HangProbes::kProbeId) return Supervise(input);
  hang_probes_.RecordResult(now_.mono, input);
}

void Node::Impl::JudgeFailures() {
  const std::vector<FailingService> failing = failures_.findings();
  // Only the controller has the samples of all replicas, and it may have changed.
  if (failures_.Step(now_.mono, now_.wall_ms) || !failures_.findings().empty()) dirty_.statuses = true;
  if (roles_.region().controller == self_) EmitAll(FailureNews(failing, failures_.findings(), now_.wall_ms));
  hang_probes_.ForgetAllBut(supervisor_.statuses());
  std::vector<HangCandidate> candidates;
  std::vector<HangAction> before;
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    const bool hangs = failures_.JustifiesRestart(status.service);
    const bool suspect = hangs || hangs_.IsHung(status.id);
    before.push_back(hangs_.ActionFor(status.id));
    candidates.push_back({status.id, status.restarts, status.state == ReplicaState::kRunning, hangs,
                          suspect ? AllowedOnHang(See(), *supervisor_.SpecOf(status.id), status.id, hangs)
                                  : HangAction::kNone});
    HangCandidate& candidate = candidates.back();
    candidate.start_time = supervisor_.StartTimeOf(status.id);
    if (candidate.allowed != HangAction::kRestart || !candidate.running) continue;
    // A port may speak another protocol. A stray request costs such a replica less than the restart.
    if (auto probe = hang_probes_.Ask(now_.mono, status)) outputs_.emplace_back(*std::move(probe));
    if (hang_probes_.IsAlive(status.id)) candidate.allowed = HangAction::kHasCheck;
  }
  for (const ReplicaId id : hangs_.Step(now_.mono, candidates)) Supervise(ReplicaHangs{id});
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    if (hangs_.ActionFor(candidates[i].id) != before[i]) dirty_.statuses = true;
  }
}

}  // namespace hs
