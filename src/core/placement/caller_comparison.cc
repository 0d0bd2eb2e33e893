#include "core/placement/caller_comparison.h"

#include <algorithm>

namespace hs {
namespace {

constexpr std::size_t kCallersWatchedMax = 8;
constexpr double kCallerErrorsMin = 0.1;
constexpr std::uint32_t kCallerFailuresMin = 8, kCallerRequestsToClear = 10;
// Callers also fail while the new version starts, and while they reconnect.
constexpr Duration kCallerFailsFor = 30s;
constexpr Duration kCallerClearedAfter = 5s;
constexpr int kCallerSpans = 3;

bool FacesUsers(const ServiceSpec& spec) { return spec.http || !spec.ports.empty(); }

Proportion RecordOfCallers(const WatchedVersion& note) {
  return {note.callers_failed, note.callers_requests};
}

bool CallerFailsMore(const AnswerCounts& counts, const WatchedVersion& note) {
  return UnansweredOf(counts).share() >= kCallerErrorsMin + 3 * RecordOfCallers(note).share();
}

bool CallerFailsThroughout(const VersionScene& scene, SpecHash caller, Time from,
                           const WatchedVersion& note) {
  const Proportion all = UnansweredOf(scene.answers.Sum(caller, from));
  const Duration span = (scene.now - from) / kCallerSpans;
  for (int i = 0; i < kCallerSpans; ++i) {
    const AnswerCounts counts = scene.answers.Sum(caller, from + span * i, from + span * (i + 1));
    if (!CallerFailsMore(counts, note) || UnansweredOf(counts).share() < 0.7 * all.share()) return false;
  }
  return all.bad >= kCallerFailuresMin && CallerFailsMore(NewestAnswers(scene, caller, 1).counts, note) &&
         ChanceOfWorse(all, RecordOfCallers(note)) < DoubtOf(scene.service.spec.outliers);
}

}  // namespace

bool DependsOnService(const std::vector<DesiredService>& services, const DesiredService& caller,
                      const DesiredService& called) {
  std::vector<const DesiredService*> reached{&caller};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for (const Dependency& dependency : reached[i]->spec.depends_on) {
      if (dependency.service == called.spec.name) return true;
      const auto next = std::ranges::find_if(
          services, [&](const DesiredService& other) { return other.spec.name == dependency.service; });
      if (next != services.end() && std::ranges::count(reached, &*next) == 0) reached.push_back(&*next);
    }
  }
  return false;
}

// A file need not have `depends_on`. An inner service that gets calls works for those that face users.
void RecordCallers(const VersionScene& scene, const std::vector<DesiredService>& services,
                   WatchedVersion& note) {
  const DesiredService& service = scene.service;
  const bool inner = !FacesUsers(service.spec) && (note.requests > 0 || !service.spec.inner_ports.empty());
  AnswerCounts sum;
  for (const DesiredService& other : services) {
    if (other.hash == service.hash || !FacesUsers(other.spec) || note.callers.size() == kCallersWatchedMax)
      continue;
    if (!(inner && other.stack == service.stack && !DependsOnService(services, service, other)) &&
        !DependsOnService(services, other, service))
      continue;
    // The newest requests only: an earlier bad version of this service may have made the caller fail.
    for (const std::uint32_t requests : {1000U, 100U, 20U, 5U}) {
      const AnswerCounts counts = NewestAnswers(scene, other.hash, requests).counts;
      if (counts.requests < kOldRequestsMin || UnansweredOf(counts).share() >= kCallerErrorsMin ||
          UnansweredOf(NewestAnswers(scene, other.hash, 1).counts).share() > 0.5)
        continue;
      note.callers.push_back(other.hash);
      AddTo(sum, counts);
      break;
    }
  }
  note.callers_requests = sum.requests;
  note.callers_failed = UnansweredOf(sum).bad;
}

std::optional<WorseAnswers> CompareCallers(const VersionScene& scene, Time from, WatchedVersion& note) {
  const ServiceSpec& spec = scene.service.spec;
  if (scene.now - from < kCallerClearedAfter) return std::nullopt;
  std::erase_if(note.callers, [&](SpecHash caller) {
    const AnswerCounts counts = scene.answers.Sum(caller, from + (scene.now - from) / 2);
    return counts.requests >= kCallerRequestsToClear &&
           UnansweredOf(counts).share() <= 3 * RecordOfCallers(note).share();
  });
  if (scene.now - from < (note.restarted ? WarmupOf(spec.outliers) : kCallerFailsFor)) return std::nullopt;
  for (const auto& [id, history] : scene.answers.all()) {
    if (std::ranges::count(note.callers, history.spec) == 0 ||
        !CallerFailsThroughout(scene, history.spec, from, note))
      continue;
    note.callers = {history.spec};
    return WorseAnswers{"since the new version was deployed, its caller " + history.service + " failed " +
                        ProportionWords(UnansweredOf(scene.answers.Sum(history.spec, from))) + ", against " +
                        ProportionWords(RecordOfCallers(note)) + " before" + ConfidenceWords(spec)};
  }
  return std::nullopt;
}

// A new version of the caller may be the fix, so its replicas count too.
bool HaveCallersRecovered(const VersionScene& scene, const WatchedVersion& note) {
  const auto& all = scene.answers.all();
  const auto known = std::ranges::find_if(
      all, [&](const auto& entry) { return std::ranges::count(note.callers, entry.second.spec) > 0; });
  if (known == all.end()) return false;
  const AnswerHistory* newest = &known->second;
  for (const auto& [id, history] : all) {
    if (history.service == newest->service && history.exact.back().at > newest->exact.back().at)
      newest = &history;
  }
  const AnswerCounts counts = NewestAnswers(scene, newest->spec, kCallerRequestsToClear).counts;
  return counts.requests >= kCallerRequestsToClear && !CallerFailsMore(counts, note) &&
         !CallerFailsMore(scene.answers.Sum(newest->spec, scene.now - 2 * kCallerFailsFor), note);
}

}  // namespace hs
