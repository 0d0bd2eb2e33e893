#include "core/controller/level_tracker.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/control/allotments.h"
#include "core/control/asking.h"
#include "core/control/bottleneck.h"
#include "core/controller/counts.h"
#include "core/controller/sleep_facts.h"
#include "core/intent/quota.h"
#include "core/model/notes.h"
#include "core/model/pool.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr Duration kUnmeasured = 2s;

const std::string& NameOfService(const DesiredService& service) { return service.spec.name; }

ShortOf ShortBy(ShareGrant::Limit limit) {
  switch (limit) {
    case ShareGrant::Limit::kMax:
      return ShortOf::kMaximum;
    case ShareGrant::Limit::kCores:
    case ShareGrant::Limit::kMemory:
    case ShareGrant::Limit::kReplicas:
      return ShortOf::kQuota;
    case ShareGrant::Limit::kNone:
    case ShareGrant::Limit::kBoxes:
      break;
  }
  return ShortOf::kRoom;
}

const char* EventOfSafety(ScaleDecision::BySafety by_safety) {
  if (by_safety == ScaleDecision::BySafety::kSame) return "safety.same";
  return by_safety == ScaleDecision::BySafety::kMore ? "safety.more" : "safety.fewer";
}

const char* EventOfSleep(SleepState state) {
  if (state == SleepState::kAwake) return "scale.wake";
  if (state == SleepState::kAsleep) return "scale.sleep";
  return state == SleepState::kQueued ? "scale.wake-queued" : "scale.wake-failed";
}

// Share of the present members whose measurements are in the sums.
double CoverageOf(const Sight& sight, const LoadReport& load) {
  std::size_t present = 0;
  std::size_t heard = 0;
  for (const auto& [id, member] : sight.members) {
    if (!IsPresent(member.state)) continue;
    ++present;
    heard += std::ranges::binary_search(load.nodes, id, {}, &NodeLoad::node) ? 1 : 0;
  }
  return static_cast<double>(heard) / static_cast<double>(std::max<std::size_t>(1, present));
}

// Returns the services that have most of their replicas on boxes with no CPU left for them. The replicas of
// this region stand for all.
std::set<std::string> ServicesOnFullBoxes(const Sight& sight, const LoadReport& load) {
  std::map<std::string, int> balance;  // the replicas that are short of CPU, minus the others
  for (const auto& [node, observed] : sight.Reports()) {
    const auto box = std::ranges::lower_bound(load.nodes, node, {}, &NodeLoad::node);
    if (box == load.nodes.end() || box->node != node) continue;
    std::map<std::string_view, int> serving;
    for (const ReplicaStatus& status : observed.report->replicas)
      serving[status.service] += IsServing(status) ? 1 : 0;
    for (const auto& [name, replicas] : serving) {
      const auto used = std::ranges::lower_bound(load.services, name, {}, &ServiceLoad::service);
      if (used == load.services.end() || used->service != name || used->replicas == 0) continue;
      const double cores_each = static_cast<double>(used->cpu) / used->replicas;
      balance[used->service] += IsShortOfCpu(*box, replicas, cores_each) ? replicas : -replicas;
    }
  }
  std::set<std::string> services;
  for (const auto& [name, replicas] : balance) {
    if (replicas > 0) services.insert(name);
  }
  return services;
}

}  // namespace

std::vector<Decision> LevelTracker::Open(const Sight& sight) {
  const auto& all = sight.wanted.asked();
  for (auto& [service, level] : PublishedLevels(sight)) {
    const auto asked = std::ranges::find(all, service, NameOfService);
    if (asked != all.end() && !asked->fixed) told_.push_back(std::move(level));
  }
  std::vector<Decision> news;
  if (sight.KnowsWhatRuns()) news = Grant(sight, told_);
  moved_at_ = sight.now;
  return news;
}

bool LevelTracker::IsOverdue(Time now) const { return moved_at_ + kUnmeasured <= now; }

void LevelTracker::DocumentsChanged(const std::vector<DesiredService>* asked) {
  if (asked != nullptr) {
    levels_.Keep(*asked);
    std::erase_if(
        told_, [asked](const ServiceLevel& level) { return FindDesired(*asked, level.service) == nullptr; });
  }
  withheld_.clear();  // of what was asked for before; placement names what does not fit until the next look
}

std::vector<Decision> LevelTracker::Step(const Sight& sight, const LoadReport& load, StartTimes& starts) {
  moved_at_ = sight.now;
  std::vector<Decision> news;
  JudgeSleep(sight, starts, news);
  std::set<std::string> resting;
  for (const auto& [name, verdict] : verdicts_) {
    if (!verdict.runs) resting.insert(name);
  }
  const auto counts = CountReplicas(sight, starts);
  LevelsOutcome outcome =
      levels_.Step(sight.now, {.services = sight.wanted.asked(),
                               .counts = counts,
                               .loads = load.services,
                               .coverage = CoverageOf(sight, load),
                               .start_up = starts.start_up(),
                               .published = PublishedLevels(sight),
                               .resting = std::move(resting),
                               .calls = load.calls,
                               .on_full_boxes = ServicesOnFullBoxes(sight, load),
                               .has_pool = !TypedNote<PoolSpec>::All(sight.documents).empty()});
  ApplySleep(sight, outcome.levels);
  for (Decision& decision : outcome.futility) news.push_back(std::move(decision));
  for (LevelChange& change : outcome.changes)
    news.push_back({change.up ? "scale.up" : "scale.down", change.service, std::move(change.reason)});
  for (SafetyNews& safety : outcome.safety)
    news.push_back({EventOfSafety(safety.by_safety), safety.service, std::move(safety.reason)});
  for (Decision& decision : Grant(sight, outcome.levels)) news.push_back(std::move(decision));
  told_ = std::move(outcome.levels);
  return news;
}

bool LevelTracker::JudgeSleep(const Sight& sight, StartTimes& starts, std::vector<Decision>& news) {
  const std::vector<DesiredService>& asked = sight.wanted.asked();
  if (verdicts_.empty() && std::ranges::none_of(asked, MaySleep, &DesiredService::spec)) return false;
  const auto shortfall = [&](const std::set<std::string>& awake) { return ShortfallWith(sight, awake); };
  SleepVerdicts verdicts = sleep_.Step(sight.now, {asked, CountReplicas(sight, starts), InUseAnywhere(sight),
                                                   CrashingServices(sight), shortfall});
  for (const auto& [name, verdict] : verdicts) {
    const auto before = verdicts_.find(name);
    if (before != verdicts_.end() && before->second.state != verdict.state && !verdict.cause.empty())
      news.push_back({EventOfSleep(verdict.state), name, verdict.cause});
  }
  verdicts.swap(verdicts_);
  return verdicts != verdicts_;
}

void LevelTracker::ApplySleep(const Sight& sight, std::vector<ServiceLevel>& levels) const {
  for (const auto& [name, verdict] : verdicts_) {
    const DesiredService& service = *FindDesired(sight.wanted.asked(), name);
    auto level = std::ranges::lower_bound(levels, name, {}, &ServiceLevel::service);
    if (level == levels.end() || level->service != name) {
      // Without a level, what runs is kept (ReplicasByLevels).
      level = levels.insert(
          level, {.service = name, .wanted = FindDesired(sight.wanted.services(), name)->replicas});
    }
    level->wanted = service.fixed ? service.replicas : verdict.runs ? std::max(level->wanted, 1U) : 0;
    level->sleep = verdict.state;
    if (level->wanted == 0) level->reason = {};
    if (level->wanted <= 1 && !level->reason) level->cause = verdict.cause;
  }
}

std::optional<std::vector<Decision>> LevelTracker::Wake(const Sight& sight, StartTimes& starts) {
  std::vector<Decision> news;
  if (!JudgeSleep(sight, starts, news)) return std::nullopt;
  std::vector<ServiceLevel> levels = told_;
  std::erase_if(levels, [&](const ServiceLevel& level) {
    const DesiredService* service = FindDesired(sight.wanted.asked(), level.service);
    return service == nullptr || service->fixed;
  });
  ApplySleep(sight, levels);
  for (Decision& decision : Grant(sight, levels)) news.push_back(std::move(decision));
  told_ = std::move(levels);
  return news;
}

std::vector<Decision> LevelTracker::Grant(const Sight& sight, std::vector<ServiceLevel>& levels) {
  std::vector<Decision> news;
  std::map<std::string, std::uint32_t> wanted;
  std::map<std::string, std::uint32_t> before;
  for (const ServiceLevel& level : levels) wanted.emplace(level.service, level.wanted);
  for (const DesiredService& service : sight.wanted.asked()) {
    if (SleepsWhenIdle(service)) wanted.try_emplace(service.spec.name, 0);
  }
  for (const ServiceLevel& level : told_) before.emplace(level.service, level.granted);
  const auto quotas = Quotas(sight.documents);
  auto requests = RequestsOf(sight.wanted.asked(), wanted, quotas);
  auto class_quotas = ClassQuotasOf(quotas);
  const bool complete = sight.Complete();
  if (!complete)
    ApplyAllotments(complete, AllotmentsInSight(sight), StrictServices(sight.wanted.asked()), requests,
                    class_quotas);
  // Where no box may take work, what runs is not to stop for it.
  auto boxes = BoxesOf(sight.now, sight.members, sight.NotForWork());
  if (boxes.empty()) boxes = BoxesOf(sight.now, sight.members, {});
  auto grants = ShareOut(std::move(requests), class_quotas, RoomsOf(boxes));
  withheld_.clear();
  for (ShareGrant& grant : grants) {
    if (!complete && grant.short_by > 0 && grant.limit != ShareGrant::Limit::kBoxes)
      grant.reason +=
          "; some boxes are unreachable, so the reachable boxes may use only their share of the cluster-wide "
          "limit";
    const auto granted = static_cast<std::uint32_t>(grant.level);
    auto level = std::ranges::lower_bound(levels, grant.service, {}, &ServiceLevel::service);
    const bool scaled = level != levels.end() && level->service == grant.service;
    const auto asked = static_cast<std::uint32_t>(grant.level + grant.short_by);
    const std::string reason =
        grant.short_by > 0 ? fmt::format("{} of {} wanted: {}", granted, asked, grant.reason) : "";
    if (grant.short_by > 0) {
      withheld_.push_back({grant.service, static_cast<std::uint32_t>(grant.short_by), reason,
                           complete ? ShortBy(grant.limit) : ShortOf::kRoom, grant.reason});
      if (!scaled) level = levels.insert(level, ServiceLevel{grant.service, asked, granted, 0, reason});
      const auto had = before.find(grant.service);
      if (had != before.end() && granted < had->second)
        news.push_back({"scale.yield", grant.service, reason});
    } else if (!scaled) {
      continue;
    }
    level->granted = granted;
  }
  return news;
}

}  // namespace hs
