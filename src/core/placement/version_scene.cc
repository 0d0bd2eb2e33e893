#include "core/placement/version_scene.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

constexpr std::uint32_t kLoginAnswersMin = 4;

// With at most `decimals` digits after the point, and no zeros at the end.
std::string PercentWords(double share, int decimals) {
  const double unit = std::pow(10, decimals);
  std::string text = std::to_string(std::round(share * 100 * unit) / unit);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text + " %";
}

}  // namespace

AnswerRun NewestAnswers(const VersionScene& scene, SpecHash version, std::uint32_t requests, Time from) {
  std::vector<const AnswerHistory::Entry*> newest;
  for (const auto& [id, history] : scene.answers.all()) {
    if (history.spec != version) continue;
    std::uint64_t taken = 0;
    for (const auto* entries : {&history.exact, &history.merged}) {
      for (auto entry = entries->rbegin(); entry != entries->rend() && entry->at > from && taken < requests;
           ++entry) {
        taken += entry->counts.requests;
        if (entry->counts.requests > 0) newest.push_back(&*entry);
      }
    }
  }
  std::ranges::stable_sort(newest, std::ranges::greater{}, &AnswerHistory::Entry::at);
  AnswerRun run;
  for (const AnswerHistory::Entry* entry : newest) {
    if (run.counts.requests >= requests && entry->at < run.first_at) break;
    AddTo(run.counts, entry->counts);
    run.first_at = entry->at;
    run.last_at = newest.front()->at;
  }
  return run;
}

Proportion UnansweredOf(const AnswerCounts& counts) {
  return {std::min(counts.errors + counts.abandoned, counts.requests), counts.requests};
}

bool HasGoodAnswers(const AnswerCounts& counts, const WatchedVersion& record) {
  const bool rejects_anyway = record.requests > 0 && record.rejected >= 0.75 * record.requests;
  return UnansweredOf(counts).bad + (rejects_anyway ? 0.0 : counts.client_errors) < 0.8 * counts.requests;
}

bool OldVersionWaitsToo(const VersionScene& scene, SpecHash old) {
  return std::ranges::any_of(scene.answers.all(), [&](const auto& entry) {
    return entry.second.spec == old && entry.second.Overdue(kHungRequestAge) > 0;
  });
}

bool AsksForLogin(const AnswerCounts& counts) {
  return counts.unauthorized >= kLoginAnswersMin && counts.unauthorized >= counts.requests / 3.0;
}

// A cookie keeps a client with one replica, and so all errors that this client provokes.
double ErrorDifferenceOf(const ServiceSpec& spec) {
  if (spec.outliers.errors_permille != 0) return spec.outliers.errors_permille / 1000.0;
  return spec.sticky.empty() ? 0.01 : 0.5;
}

std::string ProportionWords(Proportion proportion) {
  return std::to_string(proportion.bad) + " of " + std::to_string(proportion.all) + " requests (" +
         PercentWords(proportion.share(), 1) + ")";
}

std::string ErrorWords(Proportion fresh, Proportion old, const char* when) {
  return "the new version failed " + ProportionWords(fresh) + ", the old one " + ProportionWords(old) + " " +
         when;
}

std::string SlowWords(Proportion fresh, Proportion old, std::size_t slow_class, const char* when) {
  return "the new version took more than " + std::to_string(ToMs(StartOfClass(slow_class))) + " ms for " +
         ProportionWords(fresh) + ", the old one for " + ProportionWords(old) + " " + when;
}

std::string LoginWords(const AnswerCounts& counts) {
  return "the new version answered " + ProportionWords({counts.unauthorized, counts.requests}) +
         " with 401; it is not rolled back, since it may intentionally require authentication";
}

std::string ConfidenceWords(const ServiceSpec& spec) {
  return ", at a confidence of " + PercentWords(1 - DoubtOf(spec.outliers), 4);
}

}  // namespace hs
