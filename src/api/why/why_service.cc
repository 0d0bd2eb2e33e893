// Why is this service, or this stack, as it is?
//
// What is looked at first is what keeps it from running: a version that does not get healthy, no place for a replica, a
// replica that ails, another service that it waits for. Then what is under way, and only then that all is well.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "api/load/estimates.h"
#include "api/load/measured_calls.h"
#include "api/load/memory_trouble.h"
#include "api/mirror/mirror_views.h"
#include "api/stacks/hold_handlers.h"
#include "api/stacks/maintenance_handlers.h"
#include "api/stacks/outage.h"
#include "api/stacks/route_mistakes.h"
#include "api/stacks/sleep_warnings.h"
#include "api/stacks/stop_handlers.h"
#include "api/stacks/verdicts.h"
#include "api/why/futile_scaling.h"
#include "api/why/outliers.h"
#include "api/why/shortage_advice.h"
#include "api/why/why_parts.h"
#include "core/bus/bus.h"
#include "core/door/door_errors.h"
#include "core/intent/keys.h"
#include "core/intent/schedule.h"
#include "core/model/architecture.h"
#include "core/model/remedy.h"
#include "core/model/sleep.h"
#include "core/node/engine_facts.h"

namespace hs {
namespace {

// So many services that wait for each other are followed.
constexpr int kChainMax = 5;

Finding Find(const NodeView& view, const DesiredService& service, int chain = 0);

// The replica that explains best why a service is below its level: worst first.
const ReplicaRow* Worst(const std::vector<ReplicaRow>& rows) {
  const auto rank = [](const ReplicaRow& row) {
    if (row.unreachable) return 2;
    if (row.status->state == ReplicaState::kBackoff) return 5;
    if (row.status->health == Health::kUnhealthy) return 4;
    if (row.status->state == ReplicaState::kStarting || row.status->state == ReplicaState::kPreparing)
      return 3;
    return row.status->state == ReplicaState::kRunning ? 0 : 1;
  };
  const ReplicaRow* worst = nullptr;
  for (const auto& row : rows) {
    if (rank(row) > 0 && (worst == nullptr || rank(row) > rank(*worst))) worst = &row;
  }
  return worst;
}

// ------------------------------------------------------------------------------------------------- redeploys

// The replicas of a service by version.
struct Versions {
  std::uint32_t wanted_healthy = 0;
  std::uint32_t old = 0;  // of any other version
  std::uint32_t old_healthy = 0;
  std::vector<ReplicaRow> wanted;
};

Versions VersionsOf(const NodeView& view, const DesiredService& service) {
  Versions versions;
  for (const ReplicaRow& row : ReplicasOf(view, service.spec.name)) {
    const bool healthy = !row.unreachable && row.status->health == Health::kHealthy;
    if (row.status->spec != service.hash) {
      versions.old += !row.unreachable;
      versions.old_healthy += healthy;
      continue;
    }
    versions.wanted_healthy += healthy;
    versions.wanted.push_back(row);
  }
  return versions;
}

// The replica that a rollout stopped for still ails. One that got healthy, or went, is an old story.
bool StillAils(const Versions& versions, const Event& stopped) {
  return std::ranges::any_of(versions.wanted, [&](const ReplicaRow& row) {
    return row.status->health != Health::kHealthy &&
           stopped.reason.Is(ReasonCode::kReplicaFailed, ReplicaName(row.status->service, row.status->id));
  });
}

// Why the rollout of the wanted version stopped; empty when it did not. A new controller has to see it fail for itself
// before it says so; until then the word of the one before it stands, if it is of this revision.
std::string StoppedRolloutOf(const NodeView& view, const DesiredService& service, const Shortage* shortage,
                             const Versions& versions) {
  const std::string& name = service.spec.name;
  if (shortage != nullptr && shortage->of == ShortOf::kVersion)
    return fmt::format("{}: {}", name, shortage->reason);
  const Event* event = NewestEvent(view, {name, service.stack}, "rollout.");
  if (event == nullptr || event->kind != "rollout.stopped" || event->at_ms < service.revision.wall_ms ||
      !StillAils(versions, *event))
    return "";
  return fmt::format(
      "{}: the redeploy stopped: {}; {}", name, event->cause,
      versions.old_healthy > 0 ? "the old version keeps running" : "no replica of the old version runs");
}

std::string UnderWay(const NodeView& view, const DesiredService& service, const Versions& versions) {
  std::string cause = fmt::format("a new version of {} is being rolled out: {} of {} replicas run it",
                                  service.spec.name, versions.wanted_healthy, service.replicas);
  if (versions.wanted_healthy >= service.replicas)
    return cause + fmt::format(", and {} of the old replicas {} yet to stop", versions.old,
                               versions.old == 1 ? "has" : "have");
  if (const ReplicaRow* next = Worst(versions.wanted)) cause += "; " + ReplicaCause(view, *next);
  return cause;
}

// -------------------------------------------------------------------------------------------- what is missing

// What the controller waits for before it starts any; empty when it does not say.
std::string Awaited(const NodeView& view, const DesiredService& service, int chain) {
  for (const auto& [message, reason] : view.steady.pending) {
    if (!reason.Is(ReasonCode::kServiceWaits, service.spec.name)) continue;
    std::string words = message;
    for (const Dependency& dependency : service.spec.depends_on) {
      const DesiredService* other = FindService(view, dependency.service);
      if (other == nullptr || chain >= kChainMax || dependency.service != reason.other) continue;
      if (const Finding found = Find(view, *other, chain + 1); !found.well) words += "; " + found.cause;
    }
    return words;
  }
  return "";
}

Finding FindShortage(const NodeView& view, const DesiredService& service, const ServiceCount& count,
                     const Shortage& shortage) {
  const bool of_memory = shortage.memory_missing_bytes > 0;
  Finding found{fmt::format("{} of {} replicas of {} cannot be placed: {}", shortage.missing, count.desired,
                            service.spec.name, shortage.limit.empty() ? shortage.reason : shortage.limit),
                ShortageAdvice(view, service, shortage)};
  const auto ailment = of_memory && count.healthy > 0 ? Ailment(view, service) : std::nullopt;
  if (ailment) {
    found.cause += "; " + ailment->cause;
    found.code = ailment->code;
  }
  return found;
}

void FindBelowLevel(const NodeView& view, const DesiredService& service, const ServiceCount& count,
                    const Versions& versions, int chain, Finding& found) {
  const std::string& name = service.spec.name;
  const auto rows = ReplicasOf(view, name);
  found.cause = fmt::format("{}{} of {} replicas of {} are healthy: ",
                            versions.old > 0 ? "a new version is being rolled out, and " : "", count.healthy,
                            count.desired, name);
  if (const ReplicaRow* worst = Worst(rows)) {
    Why advice;
    ReplicaAdvice(view, *worst, advice);
    found.advice = std::move(advice.advice);
    found.cause += ReplicaCause(view, *worst);
  } else if (const std::string awaited = Awaited(view, service, chain); !awaited.empty()) {
    found.cause += awaited;
  } else if (!view.controller) {
    found.advice = {
        "homeostat nodes  lists the nodes; a controller (the node that schedules replicas) is elected within "
        "seconds once two nodes can reach each other"};
    found.cause += "no controller is known, so no replicas can be scheduled";
  } else {
    found.cause += fmt::format("the controller, {}, has not chosen boxes for the remaining replicas yet",
                               NodeName(view, view.controller));
  }
}

// ---------------------------------------------------------------------------------------------------- levels

// Where the level of a service with x-scale comes from.
std::string LevelWords(const NodeView& view, const DesiredService& service) {
  const ScaleSpec& scale = *service.spec.scale;
  const Event* event = NewestEvent(view, {service.spec.name}, "scale.");
  const std::string bounds =
      fmt::format("it is autoscaled between {} and {} replicas: {} {}now", scale.min, scale.max,
                  service.replicas, ShortageOf(view, service) == nullptr ? "" : "wanted ");
  return event == nullptr
             ? bounds
             : bounds + fmt::format("; last change, {}: {}", WhenText(event->at_ms), event->cause);
}

// Its safety makes the level differ from that of the default; empty when it does not.
std::string SafetyWords(const NodeView& view, const DesiredService& service) {
  const std::uint32_t safety = service.spec.scale->safety;
  const Event* event = NewestEvent(view, {service.spec.name}, "safety.");
  if (safety == 0 || safety == kSafetyDefault || event == nullptr) return "";
  const bool more = safety > kSafetyDefault;
  if (event->kind != (more ? "safety.more" : "safety.fewer")) return "";
  return fmt::format("x-scale.safety is {}, so the service runs {} replicas than with the default of {}",
                     safety, more ? "more" : "fewer", kSafetyDefault);
}

// The number of the app's own that its level should follow does not come; empty when it does.
std::string MetricWords(const NodeView& view, const DesiredService& service) {
  const ScaleSpec& scale = *service.spec.scale;
  if (scale.target == ScaleTarget::kSubject) {
    const std::string why = HealthOfEngine(kBusRules, FactsOf(Engine::kBus, view)).why;
    return why.empty() ? ""
                       : fmt::format("scaling is paused, because the messages on {} cannot be counted: {}",
                                     scale.metric, why);
  }
  if (scale.target != ScaleTarget::kMetric) return "";
  const std::string head = fmt::format("scaling is paused, because {} is not reported", scale.metric);
  const Event* event = NewestEvent(view, {service.spec.name}, "metric.");
  if (event != nullptr && event->kind == "metric.missing") return head + ": " + event->cause;
  // Where loads are added up it is known even when the event is forgotten.
  const auto load = view.service_loads.find(service.spec.name);
  const auto healthy = CountService(view, service).healthy;
  if (load == view.service_loads.end() || load->second.metric_replicas >= healthy) return "";
  return head + fmt::format(" by {} of {} replicas", healthy - load->second.metric_replicas, healthy);
}

// ----------------------------------------------------------------------------------------------------- doors

// People are to reach it, and some doors do not let them.
std::string DoorWords(const NodeView& view, const ServiceSpec& spec) {
  if (!spec.http && spec.ports.empty()) return "";
  for (const Member& member : view.members) {
    const NodeReport* report = IsPresent(member.state) ? ReportOf(view, member.id) : nullptr;
    if (report != nullptr && DoorErrorConcerns(*report, spec.name))
      return fmt::format(", but the door of {} does not serve it: {}", member.meta->name, report->door_error);
  }
  return "";
}

// ---------------------------------------------------------------------------------------------------- in all

std::string AsAsked(const NodeView& view, const DesiredService& service, std::uint32_t desired) {
  const std::string& name = service.spec.name;
  if (IsAsleep(service)) return name + " is asleep: the next request or connection starts it";
  if (desired == 0) return fmt::format("{} is in the desired state: it is scaled to 0 replicas", name);
  if (const std::string door = DoorWords(view, service.spec); !door.empty())
    return desired == 1 ? fmt::format("{} is healthy{}", name, door)
                        : fmt::format("all {} replicas of {} are healthy{}", desired, name, door);
  WallMs since = 0;
  for (const auto& row : ReplicasOf(view, name)) since = std::max(since, row.status->since_ms);
  const Event* rollout = NewestEvent(view, {name}, "rollout.");
  const bool passed_over = rollout != nullptr && rollout->kind == "rollout.passed-over" &&
                           rollout->at_ms >= service.revision.wall_ms;
  std::string copies;
  for (const Document& document : view.documents) {
    const auto* volume = std::get_if<VolumeDoc>(&document.body);
    if (volume == nullptr) continue;
    const auto mounts = [volume](const Mount& mount) { return mount.source == volume->name; };
    if (std::ranges::none_of(service.spec.mounts, mounts)) continue;
    if (volume->before) copies += "; " + BeganFromBackup(*volume);
    for (const VolumeDoc* kept : KeptBeside(view, volume->name))
      copies += fmt::format(
          "; it uses the volume {} on {}, and {} has a separate, unused copy of that volume under the name "
          "{}",
          volume->name, NodeName(view, volume->box), NodeName(view, kept->box), kept->name);
  }
  return fmt::format("{} is in the desired state: {} healthy, since {}{}{}", name,
                     desired == 1 ? "its replica is" : fmt::format("all {} replicas are", desired),
                     WhenText(since), passed_over ? "; " + rollout->cause : "", copies);
}

// The boxes that its image keeps it from; empty: there are none.
std::string ForeignBoxWords(const NodeView& view, const ServiceSpec& spec) {
  constexpr std::size_t kBoxesNamed = 5;
  std::vector<std::string> boxes;
  for (const Member& member : view.members) {
    if (IsPresent(member.state) && LacksVariant(spec, member.meta->labels))
      boxes.push_back(fmt::format("{} ({})", member.meta->name, ArchitectureOf(member.meta->labels)));
  }
  if (boxes.empty()) return "";
  const bool more = boxes.size() > kBoxesNamed;
  boxes.resize(std::min(boxes.size(), kBoxesNamed));
  return fmt::format(
      "its image is deployed only for {}, so it does not run on {}{}. A deploy adds the variants for other "
      "architectures, if the image has them and the compose file allows them",
      VariantsInWords(*spec.container), fmt::join(boxes, ", "), more ? " and more" : "");
}

// Between two runs. `failed`: the last one.
std::string ScheduleWords(const NodeView& view, const DesiredService& service, const ReplicaStatus* failed) {
  const std::string& name = service.spec.name;
  const auto schedule = ScheduleOf(*service.spec.cron);
  const WallMs next = schedule ? schedule->Next(view.wall_ms) : 0;
  const std::string then = next == 0 ? "" : fmt::format("; it runs next {}", WhenText(next));
  if (service.spec.run == 0)
    return fmt::format("{} has not run yet: its first scheduled time has not come{}", name, then);
  const std::string end = failed == nullptr ? "succeeded" : "failed: " + failed->last_error;
  return fmt::format("the last run of {}, due {}, {}{}", name,
                     WhenText(static_cast<WallMs>(service.spec.run)), end, then);
}

std::string UnattendedWords(const std::string& name, const Unattended& found) {
  const std::string& box = found.box->meta->name;
  if (!found.needed)
    return fmt::format(
        "{} is in the desired state, but an extra replica runs on {}, whose agent does not answer", name,
        box);
  if (found.known) return fmt::format("a replica of {} runs on {}, whose agent does not answer", name, box);
  return fmt::format(
      "it is unknown whether a replica of {} still runs on {}: the agent there does not answer, and the "
      "replica has no port that other boxes could check",
      name, box);
}

// Empty: it is awake, or the box of its data is well.
std::string WhyCannotWake(const NodeView& view, const DesiredService& service) {
  const Member* box = IsAsleep(service) ? FindMember(view, service.group.box) : nullptr;
  if (box == nullptr) return {};
  const bool hangs = box->meta->roles.disk == DiskFault::kHung;
  if (!hangs && IsPresent(box->state)) return {};
  return fmt::format("{} is asleep and cannot start: its data is on {}, {}", service.spec.name,
                     box->meta->name,
                     hangs ? "whose disk hangs" : fmt::format("which is {}", ToString(box->state)));
}

Finding Find(const NodeView& view, const DesiredService& service, int chain) {
  const std::string& name = service.spec.name;
  Finding found;
  if (service.done && service.spec.cron)
    return {.cause = ScheduleWords(view, service, nullptr), .well = true};
  if (service.done) return {.cause = name + " completed successfully", .well = true};
  const ServiceCount count = CountService(view, service);
  const Versions versions = VersionsOf(view, service);
  const Shortage* shortage = ShortageOf(view, service);
  if (std::string stopped = StoppedRolloutOf(view, service, shortage, versions); !stopped.empty()) {
    found.cause = std::move(stopped);
    found.advice = {"homeostat logs " + name + "  shows the logs of the new version",
                    "deploy a fixed version, or the previous one"};
  } else if (shortage != nullptr) {
    found = FindShortage(view, service, count, *shortage);
  } else if (const ReplicaStatus* failed = service.spec.cron ? FailedRun(view, service) : nullptr) {
    found.cause = ScheduleWords(view, service, failed);
    found.advice = {"homeostat logs " + name + "  shows its logs",
                    "homeostat restart " + name + "  repeats the run"};
  } else if (service.sleep == SleepState::kQueued ||
             (service.sleep == SleepState::kFailed && count.desired == 0)) {
    found.cause =
        fmt::format("{} is queued to start: it waits for {}free quota and free capacity on a box", name,
                    service.tried_on ? ""
                                     : "its turn (new versions of services that scale to zero are started "
                                       "once as a test, a few at a time), or for ");
  } else if (count.healthy < count.desired) {
    FindBelowLevel(view, service, count, versions, chain, found);
  } else if (versions.old > 0 && count.desired > 0) {
    found.cause = UnderWay(view, service, versions);
  } else if (const auto unattended = UnattendedOf(view, service); unattended && count.desired > 0) {
    found.cause = UnattendedWords(name, *unattended);
    found.advice = {"start the agent there again: homeostat up"};
  } else if (auto sick = SickReplica(view, service)) {
    found = *std::move(sick);
  } else if (count.healthy > count.desired) {
    found.cause = fmt::format(
        "{} replicas of {} are healthy but only {} are desired: the extra replicas drain and then stop",
        count.healthy, name, count.desired);
  } else if (std::string locked = WhyCannotWake(view, service); !locked.empty()) {
    found.cause = std::move(locked);
    found.advice = {"homeostat why " + NodeName(view, service.group.box) + "  says what is wrong there"};
  } else if (auto memory = MemoryTroubleOf(view, name)) {
    found.cause = fmt::format("{} {} now, but on {} {}", name, IsAsleep(service) ? "is asleep" : "is running",
                              memory->box, memory->cause);
    found.advice = {std::move(memory->advice)};
  } else if (auto ailment = Ailment(view, service)) {
    found = *std::move(ailment);
  } else {
    found.cause = AsAsked(view, service, count.desired);
    found.well = true;
  }
  if (count.healthy > 0) AddFutileScaling(view, service, found);
  for (const RouteMistake& mistake : RouteMistakes(view, name)) {
    found.cause = found.well ? mistake.saying.what : found.cause + "; " + mistake.saying.what;
    found.well = false;
  }
  if (!service.failed_run.empty() && !service.spec.cron)
    found.advice.push_back("homeostat restart " + name + "  runs it again, and so does the next deploy");
  if (!service.fallback.empty()) {
    found.cause =
        fmt::format("{} was rolled back to the previous version, since the newest one failed: {}; now {}",
                    name, service.fallback, found.cause);
    found.advice.insert(found.advice.begin(),
                        "fix the cause and deploy again; until then the previous version keeps running");
    found.well = false;
  } else if (const auto watched = WorseVersion(view, service)) {
    found.cause = fmt::format("{}: {}{}", name, watched->worse, found.well ? "" : "; " + found.cause);
    found.advice.insert(found.advice.begin(),
                        "homeostat rollback " + service.stack + "  runs the old version again");
    found.well = false;
  } else if (const Condition* comparison = ComparisonOf(view, name)) {
    found.advice.push_back(comparison->message);
  }
  return found;
}

}  // namespace

Why WhyService(const NodeView& view, const DesiredService& service) {
  const std::string& name = service.spec.name;
  Finding found = Find(view, service);
  Why why{.subject = name, .cause = std::move(found.cause), .advice = std::move(found.advice), .events = {}};
  why.code = found.code;
  why.well = found.well && DoorWords(view, service.spec).empty();
  AddMirrorToWhy(view, service, why);
  AddHoldLines(view, service, why.advice);
  AddMaintenanceLine(view, service, why.advice);
  if (!service.fixed) {
    why.advice.push_back(LevelWords(view, service));
    if (const std::string safety = SafetyWords(view, service); !safety.empty()) {
      if (found.well) why.cause += "; " + safety;
      if (!found.well) why.advice.push_back(safety);
    }
    const std::string held = MetricWords(view, service);
    if (found.well && !held.empty()) {
      why.cause += "; but " + held;
    } else if (!held.empty()) {
      why.advice.push_back(held);
    }
  } else if (IsStopped(view, service)) {
    why.advice.push_back(fmt::format("it was stopped by homeostat stop; homeostat start {} starts it", name));
  } else if (!service.done && HasLive(view, ScaleKey(name)) && service.replicas != service.spec.replicas) {
    why.advice.push_back(fmt::format("a scale command set the replica count to {}; the compose file sets {}",
                                     service.replicas, service.spec.replicas));
  }
  if (const Event* event = NewestEvent(view, {name}, kRemedySuspended);
      event != nullptr && view.wall_ms - event->at_ms < ToMs(1h))
    why.advice.push_back(fmt::format("at {}: {}", WhenText(event->at_ms), event->cause));
  const NodeReport* home = MeasuredReportOf(view, service.group.box);
  if (found.well && home != nullptr && home->use.is_memory_tight)
    why.cause += fmt::format("; but the memory of {}, which has its data, is nearly full",
                             NodeName(view, service.group.box));
  if (std::string awake = WhyNeverAsleep(view.services, service); !awake.empty())
    why.advice.push_back(std::move(awake));
  if (std::string foreign = ForeignBoxWords(view, service.spec); !foreign.empty())
    why.advice.push_back(std::move(foreign));
  for (std::string& line : TrafficWords(view, service)) why.advice.push_back(std::move(line));
  AddEvents(view, {name}, why);
  return why;
}

Why WhyUnasked(const NodeView& view, const std::string& name) {
  Why why{.subject = name, .cause = {}, .advice = {}, .events = {}};
  why.cause =
      fmt::format("{} replicas of {} are left running, though they belong to no stack that this node knows",
                  ReplicasOf(view, name).size(), name);
  why.advice = {
      "the stack's configuration may be on nodes that are offline or still starting: if so, wait until they "
      "are up",
      "if the stack's configuration is lost, deploy it again: it adopts the running replicas, and "
      "can then be removed"};
  AddEvents(view, {name}, why);
  return why;
}

Why WhyStack(const NodeView& view, const std::string& stack) {
  Why why{.subject = stack, .cause = {}, .advice = {}, .events = {}};
  std::vector<std::string> subjects{stack}, troubled;
  std::string doors;
  for (const auto& service : view.services) {
    if (service.stack != stack) continue;
    subjects.push_back(service.spec.name);
    if (doors.empty()) doors = DoorWords(view, service.spec);
    Finding found = Find(view, service);
    if (found.well) continue;
    if (troubled.empty()) {
      why.cause = std::move(found.cause);
      why.advice = std::move(found.advice);
    }
    troubled.push_back(service.spec.name);
  }
  why.well = troubled.empty() && doors.empty();
  if (troubled.empty()) {
    why.cause = fmt::format("{} is in the desired state: all its {} services have their replicas{}", stack,
                            subjects.size() - 1, doors);
  } else if (troubled.size() > 1) {
    why.advice.push_back(fmt::format("homeostat why NAME  explains the other services with problems: {}",
                                     fmt::join(troubled.begin() + 1, troubled.end(), ", ")));
  }
  for (const auto& service : view.services) {
    if (service.stack == stack) AddHoldLines(view, service, why.advice);
    if (service.stack == stack) AddMaintenanceLine(view, service, why.advice);
  }
  AddSurvivalToWhy(view, stack, why);
  AddEvents(view, subjects, why);
  return why;
}

}  // namespace hs
