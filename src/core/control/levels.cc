#include "core/control/levels.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/text.h"
#include "core/control/bottleneck.h"
#include "core/model/latency.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr double kCapacityNews = 0.2;     // share by which a learned capacity must move to be told
constexpr Duration kStartUpUnknown = 2s;  // assumed until one start was seen
constexpr double kWorkSecondsMax = 10;    // a request that takes longer was held open
constexpr double kCpuOfWork = 0.5;        // share of their CPU from which replicas work on what they hold
constexpr Duration kSafetyNewsGap = 10s;  // between two events about the safety of one service

ScaleGoal GoalOf(const ScaleSpec& spec) {
  ScaleGoal goal{.min = std::max(spec.min, 1U), .max = spec.max, .target_value = spec.value};
  goal.safety = spec.safety == 0 ? kSafetyDefault : spec.safety;
  switch (spec.target) {
    case ScaleTarget::kAutomatic:
      goal.target = ScaleGoal::Target::kAutomatic;
      break;
    case ScaleTarget::kInFlight:
      goal.target = ScaleGoal::Target::kInFlight;
      break;
    case ScaleTarget::kCpu:
      goal.target = ScaleGoal::Target::kCpuShare;
      break;
    case ScaleTarget::kMetric:
      goal.target = ScaleGoal::Target::kAppMetric;
      break;
    case ScaleTarget::kSubject:
      goal.target = ScaleGoal::Target::kMessages;
      break;
  }
  return goal;
}

ServiceCounts CountsOf(const LevelsInput& input, const std::string& service) {
  const auto found = input.counts.find(service);
  return found == input.counts.end() ? ServiceCounts{} : found->second;
}

// Cores that its replicas may use: what they reserve, or one each.
double CoresOf(const DesiredService& service, std::uint32_t replicas) {
  const std::uint32_t millicores = service.spec.reserve.cpu_millicores;
  return replicas * (millicores == 0 ? 1.0 : millicores / 1000.0);
}

// Requests in flight without those that only stay open, such as web sockets and long polls. The answers of this second
// tell how many were worked on (Little's law). Far more than these are no work, unless the replicas are short of CPU.
double WorkInFlight(const ServiceLoad& load, const ScaleSample& sample) {
  if (sample.refused > 0 || sample.cpu_share.value_or(0) > kCpuOfWork) return sample.in_flight;
  LatencyCounts quick;
  double timed = 0, timed_quick = 0;
  for (const auto& [bucket, count] : load.latency) {
    timed += count;
    if (bucket > LatencyBucket(kWorkSecondsMax)) continue;
    quick.emplace_back(bucket, count);
    timed_quick += count;
  }
  if (timed == 0 && sample.completions > 0) return sample.in_flight;  // their times are not known
  const double served = quick.empty() ? 0 : sample.completions * timed_quick / timed * LatencyMean(quick);
  return sample.in_flight > sample.queued + 2 * served + 1 ? sample.queued + served : sample.in_flight;
}

bool ScalesByWork(const ServiceSpec& spec) {
  return spec.scale && spec.scale->target == ScaleTarget::kAutomatic &&
         std::ranges::all_of(spec.ports, &PublishedPort::http);
}

bool HasAnswers(const ServiceSpec& spec, const ScaleSample& sample) {
  if (!spec.scale) return false;
  const ScaleTarget target = spec.scale->target;
  if (target == ScaleTarget::kInFlight)
    return sample.in_flight - sample.queued <= kWorkSecondsMax * sample.completions;
  return target == ScaleTarget::kAutomatic || target == ScaleTarget::kCpu;
}

Bottleneck BottleneckOf(const DesiredService& service, const LevelsInput& input) {
  return FindBottleneck(
      service, {input.services, input.loads, input.calls, input.on_full_boxes.contains(service.spec.name)});
}

std::string AnswerWords(const StageAnswers& stage) {
  return fmt::format("{} answered {:.0f} requests/s",
                     Plural(static_cast<std::uint64_t>(std::llround(stage.replicas)), "replica"),
                     stage.PerSecond());
}

const char* WhyResumed(FutilityNews news) {
  if (news == FutilityNews::kHelpsAgain) return "more replicas have brought more answers";
  if (news == FutilityNews::kAnswersRose) return "the same replicas answer more requests than before";
  if (news == FutilityNews::kUnconfirmed)
    return "the latest test did not show that more replicas are useless";
  return "the service is no longer overloaded";
}

}  // namespace

std::optional<ScaleSample> SampleOf(const DesiredService& service, const LevelsInput& input) {
  if (input.coverage <= 0) return std::nullopt;
  const ServiceCounts counts = CountsOf(input, service.spec.name);
  ScaleSample sample;
  sample.healthy = counts.healthy;
  sample.starting = counts.starting;
  sample.draining = counts.draining;
  sample.coverage = input.coverage;
  const auto start_up = input.start_up.find(service.spec.name);
  sample.start_up = start_up == input.start_up.end() ? kStartUpUnknown : start_up->second;
  const auto load = std::ranges::lower_bound(input.loads, service.spec.name, {}, &ServiceLoad::service);
  // Heard, and nobody had a word on this service: it is idle.
  if (load == input.loads.end() || load->service != service.spec.name) return sample;
  sample.arrivals = load->arrivals_s;
  sample.refused = load->refused_s;
  sample.completions = load->completions_s;
  sample.errors = load->errors_s;
  sample.abandoned = load->abandoned_s;
  sample.in_flight = load->in_flight;
  sample.queued = sample.backlog = load->queued;
  if (!load->latency.empty()) sample.response_mean_s = LatencyMean(load->latency);
  if (load->replicas > 0) sample.cpu_share = load->cpu / CoresOf(service, load->replicas);
  if (ScalesByWork(service.spec)) sample.in_flight = WorkInFlight(*load, sample);
  sample.has_answers = HasAnswers(service.spec, sample);
  sample.needs_box = input.has_pool && input.on_full_boxes.contains(service.spec.name) &&
                     BottleneckOf(service, input).service == service.spec.name;
  // A metric that some replicas do not give would be read as a falling queue.
  if (load->metric_replicas > 0 && load->metric_replicas >= counts.healthy) sample.app_metric = load->metric;
  // Each box that counts a subject sees all its messages. Two do so for a moment when one takes over.
  if (load->metric_replicas > 0 && service.spec.scale && service.spec.scale->target == ScaleTarget::kSubject)
    sample.app_metric = load->metric / static_cast<float>(load->metric_replicas);
  return sample;
}

Levels::Entry& Levels::EntryOf(Time now, const DesiredService& service, const LevelsInput& input) {
  const ScaleSpec& spec = *service.spec.scale;
  const auto known = scalers_.find(service.spec.name);
  if (known != scalers_.end()) {
    known->second.scaler.SetGoal(GoalOf(spec));
    return known->second;
  }
  const auto published = input.published.find(service.spec.name);
  const ServiceCounts counts = CountsOf(input, service.spec.name);
  std::uint32_t level =
      published != input.published.end() ? published->second.wanted : counts.healthy + counts.starting;
  std::string cause = published != input.published.end() ? published->second.cause : "";
  if (level == 0) level = service.spec.replicas;
  level = std::clamp(level, std::max(spec.min, 1U), spec.max);
  if (cause.empty())
    cause = "the initial replica count is " + std::to_string(level) + "; no load has been measured yet";
  Entry entry{Scaler(now, GoalOf(spec), level), std::move(cause)};
  if (published != input.published.end() && published->second.reason.code == ReasonCode::kScalingFutile) {
    entry.scaler.InheritFutility(now);
    entry.futile = {entry.cause, published->second.reason};
    entry.traffic_seen = true;
  }
  return scalers_.emplace(service.spec.name, std::move(entry)).first->second;
}

Decision Levels::RecordFutility(const DesiredService& service, const LevelsInput& input, FutilityNews news,
                                Entry& entry) {
  const std::string& name = service.spec.name;
  if (news != FutilityNews::kFutile) {
    entry.cause = fmt::format("the replica count follows the load again: {}", WhyResumed(news));
    entry.futile = {};
    return {"scale.resumed", name, entry.cause};
  }
  const auto& [fewer, more] = entry.scaler.futility().comparison();
  Bottleneck bottleneck = BottleneckOf(service, input);
  entry.futile = {fmt::format("more replicas do not help {}, so it is held at {}: {}, and {}. {}", name,
                              entry.scaler.level(), AnswerWords(fewer), AnswerWords(more), bottleneck.words),
                  {ReasonCode::kScalingFutile, name, std::move(bottleneck.service)}};
  return {"scale.futile", name, entry.futile.message, entry.futile.reason};
}

std::optional<SafetyNews> Levels::NewsOfSafety(Time now, const DesiredService& service,
                                               const ScaleDecision& decision, Entry& entry) {
  const std::uint32_t safety = GoalOf(*service.spec.scale).safety;
  if (safety == kSafetyDefault) {
    entry.by_safety.reset();
    return std::nullopt;
  }
  if (entry.by_safety &&
      (entry.by_safety == decision.by_safety || now - entry.by_safety_told < kSafetyNewsGap))
    return std::nullopt;
  entry.by_safety = decision.by_safety;
  entry.by_safety_told = now;
  const char* runs = "about as many replicas as";
  if (decision.by_safety == ScaleDecision::BySafety::kMore) runs = "more replicas than";
  if (decision.by_safety == ScaleDecision::BySafety::kFewer) runs = "fewer replicas than";
  return SafetyNews{
      service.spec.name, decision.by_safety,
      fmt::format("with x-scale safety {}, the service runs {} it would with the default of {}: currently {}",
                  safety, runs, kSafetyDefault, decision.level)};
}

void Levels::Keep(const std::vector<DesiredService>& services) {
  std::erase_if(scalers_, [&](const auto& entry) {
    const auto found = std::ranges::lower_bound(services, entry.first, {},
                                                [](const DesiredService& of) { return of.spec.name; });
    return found == services.end() || found->spec.name != entry.first || found->fixed;
  });
}

LevelsOutcome Levels::Step(Time now, const LevelsInput& input) {
  LevelsOutcome outcome;
  Keep(input.services);
  for (const DesiredService& service : input.services) {
    if (service.fixed) continue;
    if (input.resting.contains(service.spec.name)) {
      scalers_.erase(service.spec.name);
      continue;
    }
    Entry& entry = EntryOf(now, service, input);
    const auto before = static_cast<std::uint32_t>(entry.scaler.level());
    if (service.on_hold) {
      ScaleGoal goal = GoalOf(*service.spec.scale);
      goal.min = std::clamp<std::int64_t>(before, goal.min, goal.max);
      entry.scaler.SetGoal(goal);
    }
    auto sample = SampleOf(service, input);
    // Doors that never told of a request may not be measuring at all: that is no proof of idleness.
    entry.traffic_seen = entry.traffic_seen || (sample && (sample->arrivals > 0 || sample->in_flight > 0));
    const ScaleTarget target = service.spec.scale->target;
    const bool by_doors = target == ScaleTarget::kAutomatic || target == ScaleTarget::kInFlight;
    if (by_doors && !entry.traffic_seen) sample.reset();
    const ScaleDecision decision = entry.scaler.Step(now, sample);
    const auto after = static_cast<std::uint32_t>(decision.level);
    if (decision.futility != FutilityNews::kNone)
      outcome.futility.push_back(RecordFutility(service, input, decision.futility, entry));
    if (decision.changed) {
      entry.cause = decision.reason;
      outcome.changes.push_back({service.spec.name, before, after, after > before, decision.reason});
    }
    if (auto news = NewsOfSafety(now, service, decision, entry)) outcome.safety.push_back(std::move(*news));
    // Told anew only when it has really moved: every telling goes to all nodes.
    const double capacity = entry.scaler.capacity().value_or(0);
    if (decision.changed || std::abs(capacity - entry.capacity_told) > kCapacityNews * entry.capacity_told)
      entry.capacity_told = capacity;
    ServiceLevel level{service.spec.name, after, after, entry.capacity_told, entry.cause};
    if (entry.futile.reason) {
      level.cause = entry.futile.message;
      level.reason = entry.futile.reason;
    } else if (entry.scaler.futility().IsUntested()) {
      level.reason = {ReasonCode::kLosesRequests, service.spec.name};
    }
    outcome.levels.push_back(std::move(level));
  }
  return outcome;
}

std::vector<std::uint32_t> ReplicasByLevels(
    const std::vector<DesiredService>& asked, const std::map<std::string, ServiceLevel>& levels,
    const std::function<std::map<std::string, ServiceCounts>()>& count) {
  std::vector<std::uint32_t> all;
  std::map<std::string, ServiceCounts> counts;
  for (const DesiredService& service : asked) {
    std::uint32_t replicas = service.replicas;
    const auto level = levels.find(service.spec.name);
    if (service.fixed) {
      if (level != levels.end() && level->second.wanted == replicas) replicas = level->second.granted;
    } else if (level != levels.end()) {
      replicas = std::min(level->second.granted, service.spec.scale->max);
    } else {
      if (counts.empty()) counts = count();
      const ServiceCounts& there = counts[service.spec.name];
      if (MaySleep(service.spec)) replicas = 0;  // it waits for its turn
      replicas = std::clamp(std::max(replicas, there.healthy + there.starting), service.spec.scale->min,
                            service.spec.scale->max);
    }
    all.push_back(replicas);
  }
  return all;
}

}  // namespace hs
