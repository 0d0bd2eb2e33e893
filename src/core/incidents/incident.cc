#include "core/incidents/incident.h"

#include <algorithm>
#include <deque>
#include <ranges>

#include "base/text.h"
#include "core/incidents/box_incidents.h"
#include "core/incidents/stops.h"
#include "core/model/workload.h"

namespace hs::incidents {
namespace {

// The newest counts of requests reach the record this late.
constexpr WallMs kCountsLateMs = 20'000;

struct Symptom {
  std::string_view kind;
  Cause cause;
  Remedy remedy = Remedy::kNone;
  bool lasts = false;  // until an event of kResolvingKinds
};
constexpr Symptom kSymptoms[] = {{"replica.backoff", Cause::kCrash, Remedy::kRestarted},
                                 {"replica.unhealthy", Cause::kUnhealthy},
                                 {"replica.done", Cause::kRunFailed},
                                 {"replica.ejected", Cause::kSickReplica, Remedy::kEjected, true},
                                 {"memory.killed", Cause::kMemory},
                                 {"memory.evicted", Cause::kMemory},
                                 {"rollout.stopped", Cause::kBadVersion},
                                 {"version.worse", Cause::kBadVersion},
                                 {"version.on-hold", Cause::kBadVersion},
                                 {"rollout.back", Cause::kBadVersion, Remedy::kRolledBack},
                                 {"service.failing", Cause::kRequestsFail, Remedy::kNone, true},
                                 {"plan.short", Cause::kShortage},
                                 {"plan.displace", Cause::kShortage},
                                 {"copy.failed", Cause::kBackup},
                                 {"backup.test-failed", Cause::kBackup},
                                 {"job.failed", Cause::kJob},
                                 {"route.detour", Cause::kLink, Remedy::kNone, true},
                                 {"door.failed", Cause::kDoor, Remedy::kNone, true},
                                 {"door.sheds", Cause::kDoorSheds, Remedy::kNone, true},
                                 {"mirror.alone", Cause::kMirror, Remedy::kNone, true},
                                 {"mirror.disk-failed", Cause::kMirror, Remedy::kNone, true}};
constexpr std::pair<std::string_view, Cause> kResolvingKinds[] = {{"replica.returned", Cause::kSickReplica},
                                                                  {"service.recovered", Cause::kRequestsFail},
                                                                  {"route.direct", Cause::kLink},
                                                                  {"door.ok", Cause::kDoor},
                                                                  {"door.admits", Cause::kDoorSheds},
                                                                  {"mirror.in-step", Cause::kMirror}};

// The loss of a box can raise these kinds of alerts.
constexpr std::string_view kAlertsOfLoss[] = {"address",           "engine",  "mirror-held", "mirror-stuck",
                                              "mirror-unattended", "objects", "survival"};

const Symptom* SymptomOf(const Event& event) {
  const Symptom* found = std::ranges::find(kSymptoms, std::string_view(event.kind), &Symptom::kind);
  if (found == std::end(kSymptoms) || event.reason.code == ReasonCode::kStopCancelled) return nullptr;
  // A start that never succeeds ends in a restart, a stopped rollout or an alert.
  if (event.reason.code == ReasonCode::kSlowStart) return nullptr;
  if (found->cause == Cause::kRunFailed && event.reason.code != ReasonCode::kRunFailed) return nullptr;
  if (found->cause == Cause::kMemory && event.reason.code != ReasonCode::kMemoryKill) return nullptr;
  return found;
}

// Returns how long after an incident the same failure still counts as its repetition.
WallMs RepeatWindowMs(Cause cause) {
  if (cause == Cause::kRunFailed || cause >= Cause::kBackup) return ToMs(25h);  // daily schedules
  if (cause == Cause::kMemory) return ToMs(12h);                                // slow leaks
  if (cause == Cause::kCrash || cause == Cause::kUnhealthy) return ToMs(15min);
  return cause == Cause::kLink ? kTogetherMs : kKnockOnMs;
}

std::string ServiceNamedBy(const Event& event) {
  const std::string_view service = ServiceOfReplica(event.subject);
  return service.empty() ? event.subject : std::string(service);
}

// A failing service is reported only after the failure has lasted.
WallMs OnsetOf(const Event& event) {
  if (event.reason.code != ReasonCode::kFailingFor) return event.at_ms;
  return event.at_ms - ParseInteger<std::uint32_t>(event.reason.about).value_or(0);
}

// Assigns each symptom to the incident that explains it, or begins a new one.
class SymptomGrouper {
 public:
  SymptomGrouper(Events events, const Present& present)
      : events_(events),
        present_(present),
        roots_(FindBoxIncidents(events, present)),
        stops_(FindStops(events, present)) {}

  std::vector<Incident> Run(std::span<const Burst> bursts) && {
    for (position_ = 0; position_ < events_.size(); ++position_) Read(*events_[position_]);
    for (const Burst& burst : bursts) AddBurst(burst);
    std::set<std::pair<bool, std::string>> later;  // Only the newest incident of a subject can be ongoing.
    for (Incident& incident : others_) incident.ongoing = IsOngoing(incident);
    std::ranges::stable_sort(others_, {}, &Incident::last_ms);
    for (Incident& incident : others_ | std::views::reverse) {
      incident.ongoing = incident.ongoing &&
                         (incident.cause == Cause::kLink || incident.cause == Cause::kAlert ||
                          incident.cause == Cause::kStopped ||
                          later.emplace(incident.cause == Cause::kBackup, *incident.subjects.begin()).second);
      if (!incident.ongoing && incident.unresolved.empty()) incident.end_ms = incident.last_ms;
      // A busy box misses a few pings, and is reached by a detour for a moment.
      if (incident.cause == Cause::kLink && incident.end_ms &&
          *incident.end_ms < incident.begin_ms + kTogetherMs)
        continue;
      // Rollouts have brief shortages.
      if (incident.ongoing || !incident.alert_key.empty() || incident.cause != Cause::kShortage)
        roots_.push_back(std::move(incident));
    }
    std::ranges::stable_sort(roots_, {}, &Incident::begin_ms);
    return std::move(roots_);
  }

 private:
  using Key = std::pair<Cause, std::string>;

  void Read(const Event& event) {
    while (next_root_ < roots_.size() && roots_[next_root_].begin_ms - kTogetherMs <= event.at_ms)
      active_.push_back(&roots_[next_root_++]);
    std::erase_if(active_, [&](const Incident* root) {
      return !root->ongoing && root->last_ms + kRecoveryMaxMs < event.at_ms;
    });
    if (const Symptom* symptom = SymptomOf(event)) {
      const bool run = symptom->cause == Cause::kCrash && present_.cron_jobs.contains(ServiceNamedBy(event));
      return AddSymptom(event, run ? Symptom{symptom->kind, Cause::kRunFailed} : *symptom);
    }
    const std::string_view kind = event.kind;
    if (kind == "plan.lost") return AddLoss(event);
    if (kind == "mirror.writer") return AddFailover(event);
    if (kind == "plan.replace") return AddReplacement(event);
    if (kind == "volume.back") return AddLostWrites(event);
    if (event.reason.code == ReasonCode::kWritesLost) returning_[event.reason.about] = &event;
    if (kind == "intent.deploy") return NoteDeploy(event);
    if (kind == "role.controller") takeover_ms_ = event.at_ms;
    if (kind == "alert.raised") return AddAlert(event);
    if (kind == "alert.cleared") return ClearAlert(event);
    if (kind == "service.recovered") {
      if (const auto failing = failing_.extract(event.subject))
        failing.mapped()->failing_until_ms = event.at_ms;
    }
    for (const auto& [resolving, cause] : kResolvingKinds) {
      if (kind != resolving) continue;
      const Key key = KeyOf(event, cause);
      Incident* incident = by_key_[key];
      if (incident != nullptr && incident->unresolved.erase(key.second) > 0) incident->last_ms = event.at_ms;
    }
  }

  void NoteDeploy(const Event& deploy) {
    for (const auto& [service, stack] : present_.stacks) {
      if (stack == deploy.subject) version_changes_[service].insert(deploy.at_ms);
    }
  }

  // A deploy or rollback since the incident's last event ends it, unless the same replica fails again.
  bool IsOfLaterVersion(const Event& event, const Incident& incident) const {
    const std::string service = ServiceNamedBy(event);
    const auto changes = version_changes_.find(service);
    const auto impact = incident.services.find(service);
    if (!IsOwn(incident, service) || changes == version_changes_.end() || impact == incident.services.end() ||
        impact->second.replica == event.subject)
      return false;
    const auto change = changes->second.upper_bound(incident.last_ms);
    return change != changes->second.end() && *change <= OnsetOf(event);
  }

  Key KeyOf(const Event& event, Cause cause) const {
    if ((cause >= Cause::kUnhealthy && cause <= Cause::kRunFailed) ||
        (cause == Cause::kMemory && present_.cron_jobs.contains(ServiceNamedBy(event))))
      return {cause, ServiceNamedBy(event)};
    if (cause != Cause::kLink) return {cause, event.subject};
    const std::string from = present_.BoxName(event.node);
    return {cause, std::min(from, event.subject) + " " + std::max(from, event.subject)};
  }

  // Returns the newest incident of boxes that lasts at that time and passes the test.
  template <typename Test>
  Incident* RootAt(WallMs at_ms, Test test) const {
    for (Incident* root : active_ | std::views::reverse) {
      const WallMs after_ms = root->cause == Cause::kClusterDown ? kKnockOnMs : kTogetherMs;
      const bool lasts = root->ongoing || at_ms <= root->end_ms.value_or(root->last_ms) + after_ms;
      if (lasts && root->begin_ms - kTogetherMs <= at_ms && test(*root)) return root;
    }
    return nullptr;
  }

  Incident* RootOf(const Event& event, Cause cause) const {
    if (cause == Cause::kBadVersion || cause == Cause::kMemory || cause == Cause::kJob) return nullptr;
    const std::string box = present_.BoxName(event.node);
    const WallMs at_ms = OnsetOf(event);
    return RootAt(at_ms, [&](const Incident& root) {
      if (root.cause == Cause::kClusterDown) {
        // An ejected replica is worse than others that had the same power cut.
        const WallMs after_ms = cause == Cause::kSickReplica ? 2 * kTogetherMs : kKnockOnMs;
        return at_ms > root.begin_ms && at_ms <= root.last_ms + after_ms;
      }
      const bool fresh = at_ms <= root.begin_ms + 2 * kTogetherMs;
      switch (cause) {
        case Cause::kLink:
          return root.cause != Cause::kDisk &&
                 (root.subjects.contains(box) || root.subjects.contains(event.subject));
        case Cause::kMirror:
          return at_ms <= root.begin_ms + kKnockOnMs;
        case Cause::kShortage:
          return fresh || root.services.contains(event.subject);
        case Cause::kRequestsFail:
        case Cause::kSickReplica:
          return fresh;
        default:  // What a box reported before it vanished is no consequence of that.
          return root.subjects.contains(box) &&
                 (root.cause == Cause::kDisk || at_ms >= root.begin_ms || root.end_ms == root.begin_ms);
      }
    });
  }

  // Returns the incident that has affected the service within `window_ms` before the event.
  Incident* Affecting(const std::string& service, const Event& event, WallMs window_ms) const {
    const auto found = by_service_.find(service);
    if (found == by_service_.end()) return nullptr;
    const auto& [incident, at_ms] = found->second;
    if (IsOfLaterVersion(event, *incident)) return nullptr;
    if (incident->cause == Cause::kStopped && OnsetOf(event) > last_stops_.at(incident)->until_ms)
      return nullptr;
    const auto troubled = present_.troubled_since_ms.find(service);
    const bool still = troubled != present_.troubled_since_ms.end() && troubled->second <= at_ms;
    return OnsetOf(event) <= at_ms + (still ? std::max(window_ms, kRecoveryMaxMs) : window_ms) ? incident
                                                                                               : nullptr;
  }

  Incident* Repeated(const Event& event, Cause cause) {
    const Key key = KeyOf(event, cause);
    Incident* earlier = by_key_[key];
    if (earlier == nullptr || IsOfLaterVersion(event, *earlier)) return nullptr;
    const WallMs window_ms = earlier->unresolved.contains(key.second) ? ToMs(1h) : RepeatWindowMs(cause);
    return event.at_ms <= earlier->last_ms + window_ms ? earlier : nullptr;
  }

  // The same kind of stop is one incident while it repeats as often as a crash must.
  Incident* IncidentOf(const Stop& stop) {
    Incident*& incident = of_stops_[&stop];
    if (incident != nullptr) return incident;
    Incident*& newest = by_key_[{Cause::kStopped, stop.service}];
    if (newest != nullptr && newest->purpose == stop.purpose && newest->begin_ms < stop.begin_ms &&
        stop.begin_ms <= newest->last_ms + RepeatWindowMs(Cause::kCrash)) {
      ++newest->count;
    } else {
      newest = &others_.emplace_back(Incident{.cause = Cause::kStopped,
                                              .subjects = {stop.service},
                                              .begin_ms = stop.begin_ms,
                                              .detail = stop.message,
                                              .purpose = stop.purpose});
    }
    const Stop*& last = last_stops_[newest];
    if (last == nullptr || last->begin_ms < stop.begin_ms) last = &stop;
    newest->last_ms =
        std::max(newest->last_ms, stop.running_ms.value_or(stop.released_ms.value_or(stop.begin_ms)));
    return incident = newest;
  }

  // A program that lacks its database crashes again after its restart. A single crash may be a coincidence.
  bool CrashesRepeatedly(const Event& crash, const Stop& stop) const {
    for (auto it = std::ranges::lower_bound(events_, stop.begin_ms, {}, &Event::at_ms);
         it != events_.end() && (*it)->at_ms <= stop.until_ms; ++it) {
      if (*it != &crash && (*it)->kind == crash.kind && (*it)->subject == crash.subject) return true;
    }
    return false;
  }

  Incident* StopOf(const Event& event, Cause cause) {
    if (cause < Cause::kUnhealthy || cause > Cause::kRequestsFail) return nullptr;
    const std::string service = ServiceNamedBy(event);
    const Stop* stop = StopExplaining(stops_, present_, service, OnsetOf(event), OnsetOf(event),
                                      cause == Cause::kRequestsFail);
    if (stop == nullptr) return nullptr;
    if (cause == Cause::kCrash && !DependsOn(present_, service, stop->service) &&
        !CrashesRepeatedly(event, *stop))
      return nullptr;
    // A stop does not explain a failure that was under way, or one that follows a later fault.
    for (const std::string& name : {service, stop->service}) {
      const auto last = by_service_.find(name);
      if (last != by_service_.end() && last->second.first->cause != Cause::kStopped &&
          last->second.second >= stop->begin_ms - (name == service ? kKnockOnMs : 0))
        return nullptr;
    }
    return IncidentOf(*stop);
  }

  Incident* Explaining(const Event& event, Cause cause) {
    if (Incident* root = RootOf(event, cause)) return root;
    if (Incident* stop = StopOf(event, cause)) return stop;
    if (Incident* earlier = Repeated(event, cause)) return earlier;
    if (cause <= Cause::kMirror || cause >= Cause::kBackup) return nullptr;
    const std::string service = ServiceNamedBy(event);
    const bool verdict = cause == Cause::kBadVersion || cause >= Cause::kRequestsFail;
    Incident* own = Affecting(service, event, verdict ? kKnockOnMs : kTogetherMs);
    if (cause <= Cause::kMemory) return own != nullptr && IsOwn(*own, service) ? own : nullptr;
    if (own != nullptr) return own;
    // An unhealthy replica may take its whole grace period to end.
    own = Affecting(service, event, kKnockOnMs);
    if (cause == Cause::kCrash && own != nullptr && IsOwn(*own, service) &&
        (own->services.at(service).replica == event.subject || own->unresolved.contains(service)))
      return own;
    if (!present_.dependencies.contains(service)) return nullptr;
    for (const std::string& dependency : present_.dependencies.at(service)) {
      if (Incident* incident = Affecting(dependency, event, kKnockOnMs)) return incident;
    }
    return nullptr;
  }

  static bool IsOwn(const Incident& incident, const std::string& service) {
    return incident.cause > Cause::kMirror && incident.cause != Cause::kStopped &&
           incident.subjects.contains(service);
  }

  // The end of a process may be reported a moment before the kill that caused it.
  bool PrecedesMemoryKill(const Event& event) const {
    for (const Event* next : events_.subspan(position_)) {
      if (next->at_ms > event.at_ms + 1000) break;
      if (next->reason.code == ReasonCode::kMemoryKill && next->subject == event.subject) return true;
    }
    return false;
  }

  void AddSymptom(const Event& event, const Symptom& symptom) {
    const Cause cause = symptom.cause;
    const std::string subject = cause > Cause::kMirror ? ServiceNamedBy(event) : event.subject;
    Incident* incident =
        Explaining(event, (cause == Cause::kCrash || cause == Cause::kRunFailed) && PrecedesMemoryKill(event)
                              ? Cause::kMemory
                              : cause);
    if (incident == nullptr) {
      incident = &others_.emplace_back(
          Incident{.cause = cause, .subjects = {subject}, .begin_ms = OnsetOf(event), .count = 0});
      if (cause == Cause::kLink) incident->subjects.insert(present_.BoxName(event.node));
    }
    if (cause == Cause::kRequestsFail) {
      failing_[subject] = incident;
      incident->requests_fail = true;
    }
    if (symptom.remedy == Remedy::kRolledBack) version_changes_[subject].insert(event.at_ms + kTogetherMs);
    if (cause > Cause::kMirror && cause < Cause::kBackup) {
      AddImpact(*incident, subject, event, symptom.remedy);
      symptoms_.emplace(OnsetOf(event), std::pair(incident, subject));
    }
    if (incident->cause == Cause::kStopped) {
      ++incident->failures[subject][cause];
      incident->last_ms = std::max(incident->last_ms, event.at_ms);
      return;
    }
    // Replicas outlive their agent, so the whole box was down.
    if (incident->cause == Cause::kAgentDown && cause == Cause::kCrash &&
        incident->subjects.contains(present_.BoxName(event.node)))
      incident->cause = Cause::kBoxDown;
    if (incident->cause <= Cause::kDisk) return;
    incident->last_ms = event.at_ms;
    if (!incident->subjects.contains(subject)) return;
    if (cause < incident->cause) {
      incident->cause = cause;
      incident->count = 0;
    }
    if (cause == incident->cause && incident->count++ == 0)
      incident->detail = event.reason.code == ReasonCode::kReplicaEnded ? event.reason.about : event.cause;
    const Key key = KeyOf(event, cause);
    by_key_[key] = incident;
    if (symptom.lasts) incident->unresolved.insert(key.second);
    if (symptom.remedy == Remedy::kRestarted) incident->unresolved.erase(event.subject);
    if (symptom.remedy == Remedy::kRolledBack) incident->unresolved.clear();
  }

  Impact& AddImpact(Incident& incident, const std::string& service, const Event& event, Remedy remedy) {
    by_service_[service] = {&incident, event.at_ms};
    Impact& impact = incident.services[service];
    if (remedy < impact.remedy || (remedy == impact.remedy && remedy > Remedy::kRestarted)) return impact;
    // After a power cut, the first replica that runs ends the service's outage.
    const bool any_replica = incident.cause == Cause::kClusterDown;
    if (any_replica && remedy == impact.remedy) return impact;
    impact.remedy = remedy;
    impact.at_ms = event.at_ms;
    if (!any_replica && !ServiceOfReplica(event.subject).empty()) impact.replica = event.subject;
    return impact;
  }

  Incident* RootOfLoss(const Event& event) const {
    const auto begun = [&](const Incident& root) {
      return root.begin_ms <= event.at_ms + (root.cause == Cause::kClusterDown ? 0 : 1000);
    };
    return RootAt(event.at_ms, begun);
  }

  void AddLoss(const Event& event) {
    Incident* root = RootOfLoss(event);
    if (root == nullptr || root->cause == Cause::kClusterDown) return;
    // Each side of a partition replaces the other's replicas. The larger side's work is reported.
    if (root->cause == Cause::kPartition && root->subjects.contains(present_.BoxName(event.node))) return;
    if (root->cause == Cause::kAgentDown && event.reason.code == ReasonCode::kShimPortRefuses)
      root->cause = Cause::kBoxDown;
    ++AddImpact(*root, ServiceNamedBy(event), event, Remedy::kReplaced).lost;
  }

  void AddFailover(const Event& event) {
    Incident* root = RootOfLoss(event);
    if (root == nullptr || event.at_ms > root->begin_ms + kRecoveryMaxMs ||
        !present_.users_of_volume.contains(event.subject))
      return;
    for (const std::string& service : present_.users_of_volume.at(event.subject))
      AddImpact(*root, service, event, Remedy::kFailedOver);
  }

  void AddReplacement(const Event& event) {
    const std::string service = ServiceNamedBy(event);
    Incident* incident = Affecting(service, event, kRecoveryMaxMs);
    if (incident == nullptr || !IsOwn(*incident, service)) return;
    const std::string sick = incident->services.at(service).replica;
    AddImpact(*incident, service, event, Remedy::kReplaced).replica = sick;
    incident->unresolved.erase(sick);
    incident->last_ms = event.at_ms;
  }

  void AddLostWrites(const Event& back) {
    const auto returning = returning_.extract(back.reason.about);
    if (!returning || back.reason.other.empty()) return;  // The volume did not come from a backup.
    const Event& ordered = *returning.mapped();
    const std::string& box = ordered.subject;
    Incident* incident = nullptr;
    for (Incident& root : roots_) {
      if (root.cause <= Cause::kAgentDown && root.subjects.contains(box) && root.begin_ms <= ordered.at_ms &&
          (root.unresolved.contains(box) || ordered.at_ms <= root.last_ms + kKnockOnMs))
        incident = &root;
    }
    if (incident == nullptr) {
      Incident*& newest = by_key_[{Cause::kWritesLost, box}];
      if (newest == nullptr || newest->begin_ms < ordered.at_ms - kTogetherMs)
        newest = &others_.emplace_back(
            Incident{.cause = Cause::kWritesLost, .begin_ms = ordered.at_ms, .detail = ordered.cause});
      incident = newest;
      incident->subjects.insert(back.subject);
      incident->last_ms = back.at_ms;
    }
    incident->lost_writes.push_back({back.reason.about, box, back.reason.other,
                                     ParseInteger<WallMs>(ordered.reason.other).value_or(0), back.at_ms});
  }

  bool FailsRequestsDuring(const Incident& incident, const Burst& burst) const {
    const auto failing = failing_.find(burst.service);
    const bool still = failing != failing_.end() && failing->second == &incident &&
                       present_.troubled_since_ms.contains(burst.service);
    return incident.requests_fail && incident.services.contains(burst.service) &&
           incident.begin_ms <= burst.to_ms && (still || burst.from_ms <= incident.failing_until_ms);
  }

  // Returns the incident whose events show why the requests failed.
  Incident* ExplainingBurst(const Burst& burst) {
    // A silent box is noticed some seconds after its requests begin to fail.
    const auto follows = [&](WallMs at_ms) {
      return at_ms <= burst.begun_by_ms + 3 * kTogetherMs && burst.from_ms <= at_ms + kKnockOnMs;
    };
    const auto explains = [&](const Incident& incident) {
      // Replicas serve on without their agent, so its restart costs no capacity.
      if (incident.cause == Cause::kAgentDown && incident.services.empty() && burst.IsOverload())
        return false;
      return FailsRequestsDuring(incident, burst) ||
             (incident.cause <= Cause::kMirror && incident.cause != Cause::kLink &&
              (follows(incident.begin_ms) || follows(incident.last_ms)));
    };
    if (const auto root = std::ranges::find_if(roots_, explains); root != roots_.end()) return &*root;
    if (const auto other = std::ranges::find_if(others_, explains); other != others_.end()) return &*other;
    for (auto at = symptoms_.lower_bound(burst.from_ms - kKnockOnMs);
         at != symptoms_.end() && at->first <= burst.to_ms + kTogetherMs; ++at) {
      const auto& [incident, service] = at->second;
      const bool listed =
          incident->cause != Cause::kShortage || !incident->alert_key.empty() || IsOngoing(*incident);
      const bool related = service == burst.service || (follows(at->first) && !burst.IsOverload() &&
                                                        present_.InOneStack(service, burst.service));
      if (listed && related) return incident;
    }
    return nullptr;
  }

  void AddBurst(const Burst& burst) {
    const bool storm = burst.refused + burst.errors >= kStormMin;
    Incident* incident = ExplainingBurst(burst);
    if (incident == nullptr || incident->cause == Cause::kStopped) {
      if (const Stop* stop =
              StopExplaining(stops_, present_, burst.service, burst.from_ms, burst.begun_by_ms, storm))
        incident = IncidentOf(*stop);
    }
    if (incident != nullptr && incident->cause == Cause::kStopped) {
      incident->failures[burst.service].try_emplace(Cause::kRequestsFail, 1);
      incident->services.try_emplace(burst.service);
    } else if (!storm) {
      return;
    }
    if (incident == nullptr) {
      incident = &others_.emplace_back(Incident{.cause = Cause::kRequestsFail,
                                                .subjects = {burst.service},
                                                .begin_ms = burst.from_ms,
                                                .last_ms = std::min(burst.to_ms, present_.now_ms),
                                                .services = {{burst.service, {}}}});
      if (present_.now_ms <= burst.to_ms + kCountsLateMs) bursting_.insert(incident);
    }
    // An overloaded replica is slow, and may be ejected for that.
    const bool from_load = incident->cause == Cause::kRequestsFail || incident->cause == Cause::kSickReplica;
    if (burst.IsOverload() && from_load && IsOwn(*incident, burst.service)) {
      incident->cause = Cause::kOverload;
      incident->begin_ms = std::min(incident->begin_ms, burst.from_ms);
      incident->last_ms = std::max(incident->last_ms, std::min(burst.to_ms, present_.now_ms));
    }
    incident->failing_until_ms = std::max(incident->failing_until_ms, burst.to_ms);
  }

  Incident* ExplainingAlert(const Event& event, std::string_view kind, const std::string& subject) {
    const WallMs onset_ms = OnsetOf(event);
    const bool of_loss = std::ranges::count(kAlertsOfLoss, kind) > 0;
    Incident* root = RootAt(event.at_ms, [&](const Incident& one) {
      if (kind == "disk") return one.cause == Cause::kDisk && one.subjects.contains(subject);
      return (of_loss || (kind == "service" && one.services.contains(subject))) &&
             one.begin_ms <= onset_ms + kKnockOnMs && onset_ms <= one.begin_ms + kRecoveryMaxMs;
    });
    if (root != nullptr) return root;
    if (kind == "service") return Explaining({onset_ms, event.node, event.kind, subject}, Cause::kShortage);
    if (kind == "door-sheds") return by_key_[{Cause::kDoorSheds, subject}];
    Incident* mirror = of_loss ? by_key_[{Cause::kMirror, subject}] : nullptr;
    return mirror != nullptr && !mirror->unresolved.empty() ? mirror : nullptr;
  }

  // An alert is an incident unless another incident explains it. Its key is KIND/SUBJECT.
  void AddAlert(const Event& event) {
    const std::string& key = event.subject;
    Incident*& newest = by_key_[{Cause::kAlert, key}];
    // A new controller raises the lasting alerts again.
    if (newest != nullptr && newest->unresolved.contains(key) && event.at_ms <= takeover_ms_ + ToMs(30min))
      return;
    std::string_view rest = key;
    const std::string_view kind = TakeUpTo(rest, '/');
    std::string subject(TakeUpTo(rest, '/'));
    if (const auto box = NodeId::FromHex(subject)) subject = present_.BoxName(*box);
    Incident* incident = ExplainingAlert(event, kind, subject);
    if (incident == nullptr) {
      incident = &others_.emplace_back(Incident{
          .cause = Cause::kAlert, .subjects = {subject}, .begin_ms = OnsetOf(event), .detail = event.cause});
      if (kind == "service") AddImpact(*incident, subject, {.at_ms = event.at_ms}, Remedy::kNone);
    } else if ((incident->cause != Cause::kShortage && incident->cause != Cause::kAlert) ||
               !IsOwn(*incident, subject)) {
      return;
    }
    incident->alert_key = key;
    incident->alert_title = event.reason.other;
    incident->last_ms = event.at_ms;
    incident->unresolved.insert(key);
    newest = incident;
  }

  void ClearAlert(const Event& event) {
    Incident* incident = by_key_[{Cause::kAlert, event.subject}];
    if (incident != nullptr && incident->unresolved.erase(event.subject) > 0)
      incident->last_ms = std::max(incident->last_ms, OnsetOf(event));
  }

  // A service may stay stopped for good.
  bool StillHurts(const Incident& stop) const {
    return present_.now_ms <= std::max(stop.last_ms, stop.failing_until_ms) + kKnockOnMs ||
           std::ranges::any_of(stop.services, [&](const auto& impact) {
             return present_.troubled_since_ms.contains(impact.first);
           });
  }

  bool IsOngoing(const Incident& incident) const {
    const std::string& subject = *incident.subjects.begin();
    const bool open = !incident.unresolved.empty();
    if (incident.cause == Cause::kAlert)
      return open && present_.alerts.contains(incident.alert_key) &&
             by_key_.at({Cause::kAlert, incident.alert_key}) == &incident;
    if (incident.cause == Cause::kStopped) return last_stops_.at(&incident)->ongoing && StillHurts(incident);
    if (incident.cause == Cause::kWritesLost) return false;
    if (bursting_.contains(&incident)) return true;
    if (incident.cause == Cause::kLink) return open && present_.detours.contains(incident.subjects);
    if (incident.cause == Cause::kDoor) return open && present_.failed_doors.contains(subject);
    if (incident.cause == Cause::kDoorSheds) return open && present_.shedding_doors.contains(subject);
    if (incident.cause == Cause::kMirror) return open && present_.degraded_volumes.contains(subject);
    if (incident.cause == Cause::kBackup) return present_.failed_backups.contains(subject);
    // A leak goes on between its kills, until the next one is overdue or the replica is replaced.
    if (incident.cause == Cause::kMemory && incident.count > 1 &&
        present_.replicas.contains(incident.services.at(subject).replica) &&
        present_.now_ms <
            incident.last_ms + 2 * (incident.last_ms - incident.begin_ms) / (incident.count - 1))
      return true;
    const auto troubled = present_.troubled_since_ms.find(subject);
    return troubled != present_.troubled_since_ms.end() && troubled->second <= incident.last_ms + kTogetherMs;
  }

  Events events_;
  std::size_t position_ = 0;
  const Present& present_;
  std::vector<Incident> roots_;
  std::vector<Stop> stops_;
  std::size_t next_root_ = 0;
  std::vector<Incident*> active_;  // the roots that may explain the event at position_
  std::deque<Incident> others_;
  std::map<std::string, std::set<WallMs>> version_changes_;  // deploys and rollbacks, by service
  WallMs takeover_ms_ = 0;                                   // when a box last became the controller
  std::map<std::string, Incident*> failing_;  // what explains the failing requests of each service
  std::map<Key, Incident*> by_key_;           // the newest of others_ with that symptom
  std::map<std::string, std::pair<Incident*, WallMs>> by_service_;     // the last that affected it, and when
  std::multimap<WallMs, std::pair<Incident*, std::string>> symptoms_;  // of services, by their onset
  std::map<std::string, const Event*> returning_;  // the order to restore each volume that is not back yet
  // The following containers are never iterated.
  std::map<const Stop*, Incident*> of_stops_;
  std::map<const Incident*, const Stop*> last_stops_;  // the newest stop of each incident of kStopped
  std::set<const Incident*> bursting_;                 // Their requests still fail.
};

// `starts` are those of the impact's service.
void FindRecovery(Events starts, WallMs until_ms, Impact& impact) {
  std::uint32_t seen = 0;
  for (auto it = std::ranges::lower_bound(starts, impact.at_ms, {}, &Event::at_ms); it != starts.end();
       ++it) {
    const Event& start = **it;
    // Later starts, long after the first replacement, have other reasons.
    if (start.at_ms > (impact.recovered_ms ? *impact.recovered_ms + kTogetherMs : until_ms)) return;
    if (impact.remedy == Remedy::kRestarted && !impact.replica.empty() && start.subject != impact.replica)
      continue;
    if (impact.remedy == Remedy::kReplaced && start.subject == impact.replica)
      impact.remedy = Remedy::kRestarted;
    impact.recovered_ms = start.at_ms;
    if (++seen >= impact.lost) return;
  }
}

}  // namespace

std::vector<Incident> Group(Events events, const Present& present, std::span<const Burst> bursts) {
  return SymptomGrouper(events, present).Run(bursts);
}

void AddRecoveries(Events events, std::vector<Incident>& incidents) {
  std::map<std::string, std::vector<const Event*>> starts;
  for (const Event* event : events) {
    if (event->kind == kRecoveryKind) starts[ServiceNamedBy(*event)].push_back(event);
  }
  for (Incident& incident : incidents) {
    for (auto& [service, impact] : incident.services) {
      if (impact.remedy < Remedy::kRestarted || impact.remedy == Remedy::kRolledBack) continue;
      // A box that returns ends the need for a replacement.
      const bool returned =
          IsAboutBoxes(incident.cause) && incident.end_ms && impact.remedy == Remedy::kReplaced;
      FindRecovery(starts[service],
                   std::max(incident.last_ms, impact.at_ms) + (returned ? kKnockOnMs : kRecoveryMaxMs),
                   impact);
      if (IsAboutBoxes(incident.cause) || !incident.end_ms) continue;
      if (!impact.recovered_ms && impact.remedy == Remedy::kRestarted &&
          incident.cause != Cause::kBadVersion) {
        Impact replaced{Remedy::kReplaced, impact.at_ms, impact.replica};
        FindRecovery(starts[service], impact.at_ms + kRecoveryMaxMs, replaced);
        if (replaced.recovered_ms) impact = replaced;
      }
      if (impact.recovered_ms) incident.end_ms = std::max(incident.end_ms, impact.recovered_ms);
      if (!impact.recovered_ms && incident.cause != Cause::kBadVersion) incident.end_ms.reset();
    }
  }
}

}  // namespace hs::incidents
