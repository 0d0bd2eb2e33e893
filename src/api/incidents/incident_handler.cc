#include "api/incidents/incident_handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "api/conditions/cluster_health.h"
#include "api/find.h"
#include "api/incidents/burst_search.h"
#include "api/incidents/incident_text.h"
#include "api/incidents/memory_growth.h"
#include "api/json.h"
#include "api/mirror/mirror_health.h"
#include "api/record/ask_record.h"
#include "api/stacks/outage.h"
#include "base/text.h"
#include "core/intent/affinity_groups.h"
#include "core/record/holders.h"

namespace hs::incidents {
namespace {

constexpr std::int64_t kListedMax = 1000;
// The search for request counts also finds the recoveries, so the end is not known before it. Each incident
// asks for spans that reach this far beyond its last event, and uses the shortest that covers its recovery.
// The shortest includes the slow requests that began during the incident.
constexpr WallMs kTailsMs[] = {15'000, 30'000, 90'000, kRecoveryMaxMs};

void AddBoxesToPresent(const NodeView& view, Present& present) {
  for (const Member& member : view.members) {
    const std::string& name = present.boxes[member.id] = member.meta->name;
    if (member.state == MemberState::kLeft || IsRemoved(view, member.id)) continue;
    present.kept_boxes.insert(name);
    if (!IsPresent(member.state)) present.absent_boxes.insert(name);
    if (member.meta->roles.disk != DiskFault::kNone) present.failed_disks.insert(name);
  }
  // After a power cut, only its key shows that a lost box still belongs to the cluster.
  for (const Document& document : view.documents) {
    const auto* box = std::get_if<NodeDoc>(&document.body);
    if (box != nullptr && present.boxes.emplace(box->node, box->name).second &&
        present.kept_boxes.insert(box->name).second)
      present.absent_boxes.insert(box->name);
  }
  for (const NodesSaying& trouble : DoorTroubles(view))
    present.failed_doors.insert(trouble.nodes.begin(), trouble.nodes.end());
  for (const auto& link : view.links) {
    if (!link.relays.empty()) present.detours.insert({present.BoxName(link.from), present.BoxName(link.to)});
  }
}

Present PresentOf(const NodeView& view) {
  Present present;
  AddBoxesToPresent(view, present);
  const std::vector<MirrorHealth> mirrors = HealthOfMirrors(view);
  const auto troubled = [&](const std::string& service, WallMs since_ms) {
    WallMs& known_ms = present.troubled_since_ms.try_emplace(service, since_ms).first->second;
    known_ms = std::min(known_ms, since_ms);
  };
  std::vector<ToldAlert> runs;  // With these, a run counts as troubled while it is retried.
  for (const DesiredService& service : view.services) {
    const std::string& name = service.spec.name;
    present.stacks[name] = service.stack;
    if (service.spec.cron) {
      present.cron_jobs.insert(name);
      runs.push_back({.key = "run/" + name, .since_ms = view.wall_ms});
    }
    for (const Dependency& dependency : service.spec.depends_on)
      present.dependencies[name].insert(dependency.service);
    const MirrorHealth* mirror = HealthOfMirroredService(mirrors, service);
    for (const std::string& volume : BindingVolumes(service.spec)) {
      present.users_of_volume[volume].insert(name);
      if (mirror != nullptr && mirror->condition != MirrorCondition::kEqual)
        present.degraded_volumes.insert(volume);
    }
  }
  present.now_ms = view.wall_ms;
  for (const ReplicaRow& row : ReplicasOf(view))
    present.replicas.insert(ReplicaName(row.status->service, row.status->id));
  const ClusterHealth health = HealthOfCluster(view, runs);
  for (const Outage& outage : health.outages)
    troubled(outage.service->spec.name, outage.or_earlier ? 0 : outage.since_ms);
  for (const OpenCondition& condition : health.conditions) {
    present.alerts.try_emplace(condition.key, condition.advice);
    const std::string_view kind = condition.row().key;
    if (kind == "service" || kind == "answers" || kind == "run")
      troubled(condition.subject, condition.since_ms == 0 ? view.wall_ms : condition.since_ms);
    if (condition.type == ConditionType::kDoorSheds) present.shedding_doors.insert(condition.subject);
    if (kind == "copy" || kind == "backup-test") present.failed_backups.insert(condition.subject);
  }
  return present;
}

std::vector<const Event*> EventsFoundIn(const record::Found& found) {
  std::vector<const Event*> events;
  events.reserve(found.events.size());
  for (const Event& event : found.events) events.push_back(&event);
  return events;
}

const char* SubjectTypeOf(const Incident& incident) {
  if (incident.cause >= Cause::kJob && incident.services.empty()) return "other";
  if (incident.cause == Cause::kMirror) return "volume";
  return IsAboutBoxes(incident.cause) ? "box" : "service";
}

template <typename Number>
json::value NumberOrUnknown(const std::optional<Number>& number) {
  return number ? json::value(*number) : json::value();
}

json::array LostWritesOf(const Incident& incident) {
  json::array rows;
  for (const LostWrites& lost : incident.lost_writes) {
    const MissingSpan span = MissingSpanOf(incident, lost);
    rows.push_back(json::object{{"volume", SafeText(lost.volume)},
                                {"box", SafeText(lost.box)},
                                {"backup", SafeText(lost.backup)},
                                {"backup_ms", span.backup_ms},
                                {"lost_ms", span.lost_ms}});
  }
  return rows;
}

// The state that the searches of one request share.
class Inquiry {
 public:
  Inquiry(const NodeView& view, WallMs since_ms, std::size_t limit)
      : present_(PresentOf(view)),
        changes_(ServiceChangesIn(view)),
        since_ms_(since_ms),
        now_ms_(view.wall_ms),
        limit_(limit),
        hours_(HoursBetween(since_ms, view.wall_ms)),
        all_doors_count_(std::ranges::all_of(view.members, [](const Member& member) {
          return !IsPresent(member.state) || record::Records(member);
        })) {
    for (const DesiredService& service : view.services) {
      const std::vector<PublishedPort>& ports = service.spec.ports;
      if (service.spec.http || std::ranges::any_of(ports, &PublishedPort::http)) {
        routed_.push_back(service.spec.name);
      } else if (!ports.empty()) {
        unread_.push_back(service.spec.name);
      }
    }
  }

  // All notable events are read, because an incident may have begun long before since_ms.
  record::Query FirstQuery() const {
    record::Query query{.spans = hours_,
                        .notable_events = true,
                        .requests = true,
                        .counted_spans = static_cast<std::uint32_t>(hours_.size())};
    query.spans.emplace_back();
    return query;
  }

  std::optional<record::Query> FollowUp(const record::Found& found, int queries_done) {
    if (asked_effects_) return std::nullopt;
    if (auto bursts = queries_done == 1 ? QueryOfBursts(hours_, found) : std::nullopt) return bursts;
    if (found.events.size() >= record::kFoundMax) cut_ms_ = found.events.front().at_ms;
    listed_ = Group(EventsFoundIn(found), present_, BurstsIn(found));
    // Only routine events show whether a box was replaced just before a power cut, and how a stop ended.
    record::Query routine{
        .spans = {}, .routine_events = true, .kinds = {kPlacementKind, kRecoveryKind, kBackupKind}};
    power_cuts_.clear();
    for (const Incident& incident : listed_) {
      if (incident.cause == Cause::kStopped && incident.last_ms + kRecoveryMaxMs >= since_ms_)
        routine.spans.push_back({incident.begin_ms, incident.last_ms + kRecoveryMaxMs});
      if (incident.cause != Cause::kClusterDown) continue;
      routine.spans.push_back({incident.begin_ms - kTogetherMs, incident.last_ms});
      power_cuts_[incident.last_ms] = incident.begin_ms;
    }
    if (!routine.spans.empty() && !std::exchange(asked_routine_, true)) return routine;
    asked_effects_ = true;
    return QueryOfEffects();
  }

  record::Query QueryOfEffects() {
    std::erase_if(listed_, [&](const Incident& one) {
      return !one.ongoing && one.last_ms < since_ms_ &&
             (one.lost_writes.empty() || one.lost_writes.back().restored_ms < since_ms_);
    });
    const std::size_t excess = listed_.size() - std::min(listed_.size(), limit_);
    std::erase_if(listed_,
                  [&](const Incident& one) { return !one.ongoing && omitted_ < excess && ++omitted_ > 0; });

    record::Query query{.spans = {}, .requests = true, .kinds = {kRecoveryKind}, .step_ms = kGrowthStepMs};
    std::set<std::string> services;
    for (const Incident& incident : listed_) {
      const WallMs last_ms = LastOf(incident);
      for (const WallMs tail_ms : kTailsMs)
        query.spans.push_back(
            {incident.begin_ms - kTogetherMs, std::min(last_ms + tail_ms, CountedUntil(incident))});
      // The shortest span ends a second before that of the next incident begins.
      const auto next = std::ranges::upper_bound(listed_, last_ms, {}, &Incident::begin_ms);
      WallMs& to_ms = query.spans[query.spans.size() - std::size(kTailsMs)].to_ms;
      if (next != listed_.end()) to_ms = std::clamp(next->begin_ms - kTogetherMs - 1000, last_ms, to_ms);
      for (const auto& [service, impact] : incident.services) services.insert(service);
    }
    query.spans.push_back({LastDayFrom()});
    query.counted_spans = static_cast<std::uint32_t>(query.spans.size());
    for (const Incident& incident : listed_) {
      const auto series = MemorySeriesOf(incident);
      if (!series) continue;
      query.spans.push_back({incident.begin_ms - kGrowthSpanMs, incident.begin_ms});
      if (std::ranges::count(query.series, *series) == 0) query.series.push_back(*series);
    }
    query.routine_events = !services.empty();
    query.subjects.assign(services.begin(), services.end());
    return query;
  }

  ApiResponse Answer(const record::Found& found) {
    AddRecoveries(EventsFoundIn(found), listed_);
    for (Incident& incident : listed_) {
      const std::string& subject = *incident.subjects.begin();
      // The removal of a service ends its failure.
      if (!incident.end_ms && !incident.ongoing && incident.services.contains(subject) &&
          !present_.stacks.contains(subject)) {
        incident.end_ms = incident.last_ms;
        incident.services.at(subject).remedy = Remedy::kNone;
      }
    }
    json::array rows;
    for (std::size_t i = 0; i < listed_.size(); ++i) rows.push_back(Row(i, found));
    const WallMs known_ms = std::max({since_ms_, cut_ms_, std::min(found.events_begin_ms, now_ms_)});
    return {.body = json::serialize(json::object{{"incidents", std::move(rows)},
                                                 {"since_ms", known_ms},
                                                 {"omitted", omitted_},
                                                 {"other_failed_requests", OtherFailures(found)},
                                                 {"gaps", SafeTexts(found.gaps)}})};
  }

 private:
  struct Felt {
    std::optional<std::uint64_t> requests{}, failed{}, slow{};
    std::string text{};
  };

  // Returns the moment before the power cut that ended or followed the incident. The requests that fail while the
  // boxes start are not its own.
  WallMs CountedUntil(const Incident& incident) const {
    const auto cut =
        power_cuts_.lower_bound(std::max(incident.last_ms, incident.failing_until_ms) - kTogetherMs);
    const bool follows = !incident.ongoing && cut != power_cuts_.end() && incident.begin_ms < cut->second;
    return follows ? cut->second - 1 : record::kEndOfTime;
  }

  WallMs LastOf(const Incident& incident) const {
    const WallMs last_ms = std::max(incident.last_ms, incident.ongoing ? now_ms_ : incident.failing_until_ms);
    return std::min(last_ms, CountedUntil(incident));
  }

  // A service's failure reaches users through the other services of its stack too.
  bool Concerns(const Incident& incident, const std::string& service) const {
    if (incident.cause <= Cause::kMirror || incident.services.contains(service)) return true;
    return present_.InOneStack(*incident.subjects.begin(), service);
  }

  bool ConcernsAny(const Incident& incident, const std::vector<std::string>& services) const {
    return std::ranges::any_of(services, [&](const std::string& name) { return Concerns(incident, name); });
  }

  std::size_t SpanOf(std::size_t index) const {
    const Incident& incident = listed_[index];
    std::size_t tail = 0;
    for (const auto& [service, impact] : incident.services) {
      while (tail + 1 < std::size(kTailsMs) && impact.recovered_ms > LastOf(incident) + kTailsMs[tail])
        ++tail;
    }
    return index * std::size(kTailsMs) + tail;
  }

  WallMs LastDayFrom() const { return std::min(now_ms_, std::max(since_ms_, now_ms_ - ToMs(24h))); }

  // By service, a lower bound of the last day's failed requests that no listed incident counts.
  json::object OtherFailures(const record::Found& found) const {
    json::object others;
    const std::size_t whole = listed_.size() * std::size(kTailsMs);
    if (whole >= found.requests.size()) return others;
    for (const auto& [service, count] : found.requests[whole].failed) {
      std::uint64_t left = count;
      for (std::size_t i = 0; i < listed_.size(); ++i) {
        const auto& counted = found.requests[SpanOf(i)].failed;
        if (LastOf(listed_[i]) >= LastDayFrom() && counted.contains(service) && Concerns(listed_[i], service))
          left -= std::min(left, counted.at(service));
      }
      if (left > 0 && !service.ends_with(record::kSlowSuffix)) others[service] = left;
    }
    return others;
  }

  Felt FeltIn(std::size_t index, const record::Found& found) const {
    const Incident& incident = listed_[index];
    if (incident.cause >= Cause::kBackup && incident.services.empty()) return {};
    const std::size_t span = SpanOf(index);
    if (!all_doors_count_ || !found.gaps.empty() || incident.begin_ms < found.requests_begin_ms ||
        span >= found.requests.size() || incident.cause == Cause::kClusterDown)
      return {.text = "The number of failed requests is unknown."};
    std::uint64_t failed = 0, slow = 0;
    for (const auto& [name, count] : found.requests[span].failed) {
      const std::size_t suffix = name.find(record::kSlowSuffix);
      if (Concerns(incident, name.substr(0, suffix))) (suffix == std::string::npos ? failed : slow) += count;
    }
    if (failed + slow == 0) {
      // A door counts a request only when it ends, and a connection that it refuses has no request.
      const bool has_route = ConcernsAny(incident, routed_);
      if (incident.requests_fail || incident.cause == Cause::kDoorSheds ||
          (!has_route && ConcernsAny(incident, unread_)))
        return {.text = "The number of failed requests is unknown."};
      if (!has_route) return {found.requests[span].requests, 0, 0};
    }
    const std::uint64_t requests = std::max(failed + slow, found.requests[span].requests);
    const bool overlaps = failed > 0 && std::ranges::any_of(listed_, [&](const Incident& other) {
                            return &other != &incident && other.begin_ms <= LastOf(incident) &&
                                   incident.begin_ms <= LastOf(other);
                          });
    // Doors record their totals once a minute.
    const char* yet = now_ms_ < LastOf(incident) + 70'000 ? " so far" : "";
    if (requests == 0) return {0, 0, 0, fmt::format("No requests were counted{}.", yet)};
    return {requests, failed, slow,
            fmt::format(
                "{} of {} requests failed{}{}{}.", WithThousands(failed), WithThousands(requests), yet,
                slow == 0
                    ? ""
                    : fmt::format(", and {} took {} s or longer", WithThousands(slow), record::kSlowSeconds),
                overlaps ? ", some perhaps because of another incident" : "")};
  }

  std::string Remark(const Incident& incident, const Felt& felt) const {
    if (incident.cause <= Cause::kAgentDown) {
      for (const std::string& box : incident.unresolved) {
        if (!present_.kept_boxes.contains(box)) return box + " was removed.";
      }
    }
    if (!felt.failed || felt.text.empty()) return "";
    if (incident.cause <= Cause::kAgentDown && incident.cause != Cause::kPartition)
      return "Requests sent to the affected box's own door are not counted.";
    if (incident.cause == Cause::kDoorSheds) return "The refused connections are not counted.";
    if (incident.ongoing && incident.requests_fail)
      return "Requests that are still waiting for a response are not counted.";
    return ConcernsAny(incident, unread_)
               ? "Failures inside the connections of a published port are not counted."
               : "";
  }

  json::object Row(std::size_t index, const record::Found& found) const {
    const Incident& incident = listed_[index];
    const Felt felt = FeltIn(index, found);
    json::array services;
    std::string todo = NextStep(incident);
    bool may_replace = todo.empty() || (!incident.ongoing && incident.cause == Cause::kStopped);
    if (incident.cause == Cause::kAlert && incident.ongoing) {
      const std::string& advice = present_.alerts.at(incident.alert_key);
      todo = "Still going on: " + (advice.empty() ? "homeostat status" : advice);
    }
    for (const auto& [name, impact] : incident.services) {
      services.push_back(json::object{{"service", SafeText(name)},
                                      {"replica", SafeText(impact.replica)},
                                      {"remedy", JsonText(RemedyName(impact.remedy))},
                                      {"recovered_ms", NumberOrUnknown(impact.recovered_ms)}});
      const auto troubled = present_.troubled_since_ms.find(name);
      if (troubled != present_.troubled_since_ms.end() &&
          troubled->second <= incident.last_ms + kTogetherMs && std::exchange(may_replace, false))
        todo = fmt::format("{0} has not recovered: homeostat why {0}", name);
    }
    std::string cause = GrowthText(incident, found, changes_);
    if (cause.empty()) cause = CauseText(incident, ChangeBefore(incident, changes_).second);
    std::string summary;
    for (const std::string& part :
         {cause, RemediesText(incident), LostWritesText(incident), felt.text, Remark(incident, felt)}) {
      if (!part.empty()) summary += part + " ";
    }
    return {{"begin_ms", incident.begin_ms},
            {"end_ms", NumberOrUnknown(incident.end_ms)},
            {"last_ms", incident.last_ms},
            {"ongoing", incident.ongoing},
            {"kind", JsonText(CauseName(incident.cause))},
            {"subjects", SafeTexts({incident.subjects.begin(), incident.subjects.end()})},
            {"subject_type", SubjectTypeOf(incident)},
            {"count", incident.count},
            {"title", SafeText(Title(incident))},
            {"cause", SafeText(incident.detail)},
            {"services", std::move(services)},
            {"lost_writes", LostWritesOf(incident)},
            {"requests", NumberOrUnknown(felt.requests)},
            {"failed_requests", NumberOrUnknown(felt.failed)},
            {"slow_requests", NumberOrUnknown(felt.slow)},
            {"todo", SafeText(todo)},
            {"summary", SafeText(summary + (todo.empty() ? "Nothing to do." : todo))}};
  }

  Present present_;
  ServiceChanges changes_;
  bool asked_routine_ = false, asked_effects_ = false;
  WallMs since_ms_, now_ms_;
  std::size_t limit_;
  std::vector<record::Span> hours_;
  bool all_doors_count_;
  std::vector<std::string> routed_;  // the services whose requests the door reads
  std::vector<std::string> unread_;  // those that publish only ports whose bytes pass unread
  std::vector<Incident> listed_;
  std::map<WallMs, WallMs> power_cuts_;  // the beginning of each, by its end
  std::size_t omitted_ = 0;
  WallMs cut_ms_ = 0;  // Older events exceeded the limit of a search.
};

}  // namespace
}  // namespace hs::incidents

namespace hs {

ApiResult GetIncidents(const RouteCall& call) {
  const auto number = [&](const char* key, std::int64_t otherwise) {
    return call.query.contains(key) ? ParseInteger<std::int64_t>(call.query.at(key)).value_or(-1) : otherwise;
  };
  const WallMs since_ms = number("since_ms", std::max<WallMs>(0, call.view.wall_ms - ToMs(24h)));
  const std::int64_t limit = number("n", 100);
  if (since_ms < 0) return ErrorResponse(400, "since_ms must be milliseconds since 1970");
  if (limit < 1 || limit > incidents::kListedMax)
    return ErrorResponse(400, fmt::format("n must be a number from 1 to {}", incidents::kListedMax));
  const auto inquiry =
      std::make_shared<incidents::Inquiry>(call.view, since_ms, static_cast<std::size_t>(limit));
  return AskRecord(call.view,
                   {.query = inquiry->FirstQuery(),
                    .answer = [inquiry](const record::Found& found) { return inquiry->Answer(found); },
                    .follow_up = [inquiry](const record::Found& found,
                                           int done) { return inquiry->FollowUp(found, done); }});
}

}  // namespace hs
