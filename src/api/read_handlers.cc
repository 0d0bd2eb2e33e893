// Handlers that only read the view.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "api/access/hidden.h"
#include "api/address/addresses.h"
#include "api/alerting/silences.h"
#include "api/backup/restore_views.h"
#include "api/conditions/cluster_health.h"
#include "api/engines/engine_views.h"
#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/load/metrics.h"
#include "api/logs/log_sources.h"
#include "api/mirror/mirror_views.h"
#include "api/nodes/still_there.h"
#include "api/pool/pool_views.h"
#include "api/record/recorded_events.h"
#include "api/stacks/hold_handlers.h"
#include "api/stacks/maintenance_handlers.h"
#include "api/stacks/numbered_sets.h"
#include "api/stacks/outage.h"
#include "api/stacks/progress.h"
#include "api/stacks/route_mistakes.h"
#include "api/stacks/service_facts.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stack_json.h"
#include "api/why/outliers.h"
#include "base/text.h"
#include "core/address/address_claim.h"
#include "core/intent/mirror_notes.h"
#include "core/model/architecture.h"
#include "core/model/mirror_fitness.h"
#include "core/model/places.h"
#include "core/model/shim_port.h"
#include "core/model/sleep.h"
#include "core/model/stall_label.h"
#include "core/model/start_label.h"

namespace hs {
namespace {

ApiResponse Json(const json::value& value) { return {200, json::serialize(value), "application/json"}; }

std::string EndpointText(const Endpoint& endpoint) { return endpoint ? endpoint.ToString() : ""; }

// How many have each role, and how many are needed and may be.
json::array RolesJson(const NodeView& view) {
  std::map<Role, std::size_t> have;
  std::size_t members = 0;
  for (const Member& member : view.members) {
    if (member.state == MemberState::kDead || member.state == MemberState::kLeft) continue;
    ++members;
    for (const Role role : RolesOf(view, member)) ++have[role];
  }
  json::array out;
  for (const RoleRow& row : RoleTable()) {
    std::size_t need = view.regions.empty() ? row.demand(members) : 0;
    std::size_t most = view.regions.empty() ? row.quota(members) : 0;
    for (const RegionSeen& region : view.regions) {
      need += row.demand(region.members);
      most += row.quota(region.members);
    }
    out.push_back(
        json::object{{"role", ToString(row.role)}, {"have", have[row.role]}, {"need", need}, {"most", most}});
  }
  return out;
}

std::string TroubleOf(const NodeView& view, const Member& member) {
  if (HasStalled(member)) return "it is stalled: frozen, probably by a kernel or hypervisor fault";
  if (!IsPresent(member.state)) return HasHungDisk(member) ? "its disk is hung" : "";
  std::vector<std::string> troubles;
  const DiskFault disk = member.meta->roles.disk;
  if (disk != DiskFault::kNone) troubles.push_back(fmt::format("its disk is {}", ToString(disk)));
  const NodeReport* report = ReportOf(view, member.id);
  if (report != nullptr && !report->door_error.empty()) troubles.push_back("its door: " + report->door_error);
  return fmt::format("{}", fmt::join(troubles, "; "));
}

json::array SayingsJson(const std::vector<NodesSaying>& sayings) {
  json::array out;
  for (const auto& saying : sayings) {
    json::array nodes;
    for (const auto& node : saying.nodes) nodes.push_back(SafeText(node));
    out.push_back(json::object{{"nodes", std::move(nodes)}, {"what", SafeText(saying.what)}});
    AddCode(out.back().as_object(), saying.reason.code);
  }
  return out;
}

void AddUnseenJson(const NodeView& view, json::object& status) {
  json::array rows;
  for (const NodeDoc& box : UnseenBoxes(view))
    rows.push_back(json::object{{"id", JsonText(box.node.Hex())}, {"name", SafeText(box.name)}});
  if (!rows.empty()) status["unseen"] = std::move(rows);
}

// Of a drained box: whether it may be switched off, and what is still there.
json::object DrainJson(const NodeView& view, const Member& member) {
  const std::vector<StillThere> left = StillOn(view, member);
  json::array rows;
  for (const StillThere& each : left)
    rows.push_back(json::object{{"what", SafeText(each.words)}, {"stays", each.stays}});
  const json::string says = SafeText(member.meta->name + " " + OffText(left));
  return {{"off", left.empty()}, {"says", says}, {"left", std::move(rows)}};
}

json::object NodeJson(const NodeView& view, const Member& member) {
  json::object labels;
  for (const auto& [key, value] : member.meta->labels) {
    if (key != kArchitectureLabel && key != kAddressLabel && key != kMirrorLabel &&
        key != kCopyOnWriteLabel && key != kShimPortLabel && key != kServedPathsLabel &&
        key != kOneOffVolumesLabel && key != kStartLabel)
      labels[SafeText(key)] = SafeText(value);
  }
  json::array roles;
  json::object since;
  std::string highest_since;
  for (const Role role : RolesOf(view, member)) {
    roles.push_back(ToString(role));
    const RoleHeld* held = HeldBy(view, member.id, role);
    if (held == nullptr) continue;
    since[ToString(role)] = held->since_ms;
    if (roles.size() == 1) highest_since = WhenText(held->since_ms);
  }
  json::object out{{"id", JsonText(member.id.Hex())},
                   {"name", SafeText(member.meta->name)},
                   {"address", EndpointText(member.meta->address)},
                   {"state", ToString(member.state)},
                   {"roles", std::move(roles)},
                   {"labels", std::move(labels)},
                   {"drained", IsDrained(view, member.id)},
                   {"version", SafeText(member.meta->version)}};
  if (IsPresent(member.state) && IsDrained(view, member.id)) out["drain"] = DrainJson(view, member);
  const MemberMeta& meta = *member.meta;
  if (meta.inbound_http != 0) {
    out["inbound"] = {{"http", meta.inbound_http}, {"tcp", meta.inbound_tcp}, {"names", meta.inbound_names}};
    out["door"] = EndpointText(meta.door);
  }
  if (HasHungDisk(member)) out["disk_hangs"] = true;
  if (meta.dials_out) out["dials_out"] = true;
  if (const std::string_view own = ArchitectureOf(member.meta->labels); !own.empty())
    out["architecture"] = SafeText(own);
  if (!view.regions.empty()) out["region"] = member.meta->region;
  if (!since.empty()) out["roles_since"] = std::move(since);
  if (!highest_since.empty()) out["since"] = highest_since;
  if (const std::string trouble = TroubleOf(view, member); !trouble.empty())
    out["trouble"] = SafeText(trouble);
  return out;
}

json::object ReplicaJson(const NodeView& view, const ReplicaRow& row, ReplicaVersions& facts) {
  const auto& status = *row.status;
  const DesiredService* service = FindService(view, status.service);
  json::object out{{"service", SafeText(status.service)},
                   {"replica", SafeText(ReplicaName(status.service, status.id))},
                   {"node", SafeText(row.member->meta->name)},
                   {"state", row.unreachable ? "unreachable" : ToString(status.state)},
                   {"health", ToString(row.unreachable ? Health::kUnknown : status.health)},
                   {"address", EndpointText(status.address)},
                   {"pid", status.pid},
                   {"restarts", status.restarts},
                   {"error", SafeText(row.unreachable ? "its node does not answer" : status.last_error)},
                   {"stack", service == nullptr ? json::value(nullptr) : SafeText(service->stack)}};
  if (service != nullptr && IsNumberOfSet(service->spec)) out["number_of"] = SafeText(service->spec.set.name);
  facts.AddTo(out, status, service);
  out["memory_kills"] = status.memory_kills.count;
  AddOutlierJson(row, out);
  return out;
}

json::object ServiceJson(const NodeView& view, const DesiredService& service, const ServiceFacts& facts) {
  const auto count = CountService(view, service);
  json::object out{{"service", SafeText(service.spec.name)},
                   {"desired", count.desired},
                   {"running", count.running},
                   {"healthy", count.healthy},
                   {"stack", SafeText(service.stack)},
                   {"done", service.done}};
  // `desired` is 0 only until its volume is free, or until the controller has given it a level.
  if (service.held || (!service.fixed && service.replicas == 0 && !IsAsleep(service))) out["pending"] = true;
  if (IsAsleep(service)) out["asleep"] = true;
  if (IsNumberOfSet(service.spec)) out["number_of"] = SafeText(service.spec.set.name);
  facts.AddTo(out, service);
  return out;
}

json::array AsleepJson(const NodeView& view) {
  json::array out;
  for (const DesiredService& service : view.services) {
    if (IsAsleep(service)) out.push_back(SafeText(service.spec.name));
  }
  return out;
}

json::object NumberedSetJson(const NodeView& view, const std::vector<const DesiredService*>& numbers) {
  const ServiceFacts facts(view);
  ReplicaVersions versions(view);
  json::array rows, replicas;
  for (const DesiredService* number : numbers) {
    rows.push_back(ServiceJson(view, *number, facts));
    for (const auto& row : ReplicasOf(view, number->spec.name))
      replicas.push_back(ReplicaJson(view, row, versions));
  }
  return {{"service", SafeText(numbers.front()->spec.set.name)},
          {"kind", "service"},
          {"stack", SafeText(numbers.front()->stack)},
          {"numbers", std::move(rows)},
          {"replicas", std::move(replicas)}};
}

json::array OutagesJson(const std::vector<Outage>& outages) {
  json::array out;
  for (const Outage& outage : outages) {
    out.push_back(json::object{{"service", SafeText(outage.service->spec.name)},
                               {"healthy", outage.healthy},
                               {"wanted", outage.wanted},
                               {"since_ms", outage.since_ms},
                               {"or_earlier", outage.or_earlier},
                               {"cause", SafeText(outage.cause)}});
  }
  return out;
}

void AddQuota(const QuotaDoc& quota, json::object& out) {
  out["subject"] = SafeText(quota.subject);
  out["replicas"] = quota.replicas_max;
  out["cpu_millicores"] = quota.cpu_millicores_max;
  out["memory_bytes"] = quota.memory_bytes_max;
}

// How much of what people wrote for their services a caller sees.
enum class Reveal : std::uint8_t { kNoValues, kNoSecrets, kAll };

// Passwords are shown to admins who ask for them. What a node asks for is for its own work.
Reveal RevealedTo(const RouteCall& call) {
  const std::optional<Who>& who = call.request.who;
  if (!who || (who->may < Access::kDeploy && !who->node)) return Reveal::kNoValues;
  return call.HasFlag("secrets") && who->may == Access::kAdmin ? Reveal::kAll : Reveal::kNoSecrets;
}

template <typename Spec>
Spec Shown(Spec spec, Reveal reveal) {
  if (reveal != Reveal::kAll) HideSecrets(spec, reveal == Reveal::kNoValues ? Hide::kValues : Hide::kSecrets);
  return spec;
}

json::object DocumentJson(const Document& document, Reveal reveal) {
  static constexpr const char* kKinds[] = {"tombstone", "stack", "scale",  "drain", "token",
                                           "node",      "quota", "volume", "done",  "secret",
                                           "fallback",  "run",   "access"};
  static_assert(std::size(kKinds) == std::variant_size_v<DocumentBody>);
  json::object out{{"key", SafeText(document.key)},
                   {"stamp", JsonText(StampText(document.stamp))},
                   {"at_ms", document.stamp.wall_ms},
                   {"by", JsonText(document.stamp.node.Hex())},
                   {"kind", kKinds[document.body.index()]}};
  if (const auto* stack = std::get_if<StackSpec>(&document.body)) {
    boost::system::error_code code;
    out["stack"] = json::parse(StackToJson(Shown(*stack, reveal)), code);
  } else if (const auto* scale = std::get_if<ScaleOverride>(&document.body)) {
    out["service"] = SafeText(scale->service);
    out["replicas"] = scale->replicas;
  } else if (const auto* drain = std::get_if<DrainOrder>(&document.body)) {
    out["node"] = JsonText(drain->node.Hex());
  } else if (const auto* token = std::get_if<TokenDoc>(&document.body)) {
    out["id"] = SafeText(token->id);  // the secret's digest stays inside
    out["expires_ms"] = token->expires_ms;
    out["use"] = token->admin ? "api" : "join";
  } else if (const auto* node = std::get_if<NodeDoc>(&document.body)) {
    out["node"] = JsonText(node->node.Hex());
    out["name"] = SafeText(node->name);
    out["public_key"] = JsonText(node->public_key.Hex());
  } else if (const auto* quota = std::get_if<QuotaDoc>(&document.body)) {
    AddQuota(*quota, out);
  } else if (const auto* volume = std::get_if<VolumeDoc>(&document.body)) {
    out["volume"] = SafeText(volume->name);
    out["node"] = JsonText(volume->box.Hex());
    if (!volume->copy.empty()) {
      out["copy"] = SafeText(volume->copy);
      out["copied_ms"] = volume->copied_ms;
    }
  } else if (const auto* secret = std::get_if<SecretDoc>(&document.body)) {
    out["secret"] = SafeText(secret->name);  // what it says stays sealed
  } else if (const auto* fallback = std::get_if<FallbackDoc>(&document.body)) {
    out["service"] = SafeText(fallback->service);
    out["cause"] = SafeText(fallback->cause);
  } else if (const auto* done = std::get_if<DoneDoc>(&document.body)) {
    out["service"] = SafeText(done->service);
  } else if (const auto* run = std::get_if<RunDoc>(&document.body)) {
    out["service"] = SafeText(run->service);
    out["due_ms"] = run->due_ms;
  } else if (const auto* access = std::get_if<AccessDoc>(&document.body)) {
    out["id"] = SafeText(access->id);
    out["expires_ms"] = access->expires_ms;
    out["use"] = access->role == AccessRole::kDeploy ? "deploy" : "read";
  }
  return out;
}

// A whole number in the query, or the default; nullopt when it is no number from 0 to max.
std::optional<std::uint64_t> QueryNumber(const RouteCall& call, const char* key, std::uint64_t otherwise,
                                         std::uint64_t max) {
  const auto it = call.query.find(key);
  if (it == call.query.end()) return otherwise;
  std::uint64_t value = 0;
  const auto& text = it->second;
  if (!ReadInteger(text, value) || value > max) return std::nullopt;
  return value;
}

std::string QueryText(const RouteCall& call, const char* key) {
  const auto it = call.query.find(key);
  return it == call.query.end() ? "" : it->second;
}

constexpr const char* kBadCount = "n must be a whole number, at most 100000";
constexpr const char* kBadSince = "since_ms must be a whole number";
constexpr std::uint64_t kMaxWallMs = 1ull << 53;  // what a JSON number holds exactly

}  // namespace

ApiResponse NoService(const NodeView& view, const std::string& name) {
  std::vector<std::string> names;
  for (const auto& service : view.services) names.push_back(service.spec.name);
  if (names.empty()) return ErrorResponse(404, fmt::format("no service '{}': nothing is deployed", name));
  return ErrorResponse(404, fmt::format("no service '{}'; there are: {}", name, fmt::join(names, ", ")));
}

ApiResult GetStatus(const RouteCall& call) {
  const auto& view = call.view;
  const auto* self = FindMember(view, view.self);
  const auto present =
      std::ranges::count_if(view.members, [](const Member& m) { return IsPresent(m.state); });
  json::array pending;
  json::array pending_nodes;  // for each of `pending`: the node that it is about, or null
  for (const auto& [message, reason] : view.steady.pending) {
    pending.push_back(SafeText(message));
    pending_nodes.push_back(reason.code == ReasonCode::kBoxAwaited ? json::value(SafeText(reason.about))
                                                                   : json::value(nullptr));
  }
  json::array drained;
  for (const Member& member : view.members) {
    if (IsPresent(member.state) && IsDrained(view, member.id)) drained.push_back(SafeText(member.meta->name));
  }
  json::array away;
  for (const Member& member : view.members) {
    if (!IsPresent(member.state) && member.state != MemberState::kLeft && !IsRemoved(view, member.id))
      away.push_back(SafeText(fmt::format("{} ({})", NodeName(view, member.id), ToString(member.state))));
  }
  std::vector<NodesSaying> notes = ContainmentNotes(view);
  for (RouteMistake& mistake : RouteMistakes(view)) notes.push_back(std::move(mistake.saying));
  const ClusterHealth health = HealthOfCluster(view);
  json::object status{{"cluster", JsonText(view.cluster.Hex())},
                      {"node", SafeText(NodeName(view, view.self))},
                      {"door", self == nullptr ? "" : EndpointText(self->meta->door)},
                      {"nodes", present},
                      {"drained", std::move(drained)},
                      {"away", std::move(away)},
                      {"services", view.services.size()},
                      {"down", OutagesJson(health.outages)},
                      {"asleep", AsleepJson(view)},
                      {"steady", view.steady.steady},
                      {"pending", std::move(pending)},
                      {"pending_nodes", std::move(pending_nodes)},
                      {"short", ShortagesJson(view.steady.shortages)},
                      {"trouble", SayingsJson(health.troubles)},
                      {"notes", SayingsJson(notes)},
                      {"controller", view.controller ? json::value(SafeText(NodeName(view, view.controller)))
                                                     : json::value(nullptr)},
                      {"term", view.term},
                      {"regions", std::max<std::size_t>(1, view.regions.size())},
                      {"roles", RolesJson(view)},
                      {"conflicts", view.conflicts.size()},
                      {"failed", FailedRolloutsJson(view, health.failed_rollouts)},
                      {"conditions", ConditionsJson(health.conditions)}};
  if (json::array sick = SickServicesJson(health.conditions); !sick.empty()) status["sick"] = std::move(sick);
  AddUnseenJson(view, status);
  AddBackupsJson(view, status);
  AddMirrorsJson(view, status);
  AddEnginesJson(view, status);
  AddPoolsJson(view, status);
  if (json::array holds = HoldsJson(view); !holds.empty()) status["holds"] = std::move(holds);
  if (json::array rows = MaintenanceJson(view); !rows.empty()) status["maintenance"] = std::move(rows);
  if (json::array silences = SilencesJson(view); !silences.empty()) status["silences"] = std::move(silences);
  std::string body = json::serialize(status);
  // Boost.JSON writes each double with an exponent, which shells cannot compare.
  const bool held = view.steady.steady && view.steady.since < view.now;
  body.pop_back();
  if (const std::string addresses = std::get<ApiResponse>(GetAddresses(call)).body; addresses != "[]")
    body += R"(,"addresses":)" + addresses;
  body += fmt::format(R"(,"steady_s":{:.3f}}})", held ? ToSeconds(view.now - view.steady.since) : 0.0);
  return ApiResponse{200, std::move(body), "application/json"};
}

ApiResult GetNodes(const RouteCall& call) {
  json::array out;
  for (const auto& member : call.view.members) {
    const bool gone = !IsPresent(member.state) && IsRemoved(call.view, member.id);
    if (!gone) out.push_back(NodeJson(call.view, member));
  }
  std::ranges::stable_sort(out, {},
                           [](const json::value& node) { return Text(node.at("name").as_string()); });
  return Json(std::move(out));
}

ApiResult GetServices(const RouteCall& call) {
  json::array out;
  const ServiceFacts facts(call.view);
  for (const auto& service : call.view.services) out.push_back(ServiceJson(call.view, service, facts));
  return Json(std::move(out));
}

ApiResult GetReplicas(const RouteCall& call) {
  const std::string service = QueryText(call, "service");
  const std::vector<std::string> names = NameAndNumbers(call.view, service);
  json::array out;
  ReplicaVersions facts(call.view);
  for (const auto& row : ReplicasOf(call.view)) {
    if (service.empty() || std::ranges::count(names, row.status->service) > 0)
      out.push_back(ReplicaJson(call.view, row, facts));
  }
  const bool unknown = !service.empty() && out.empty() && ServiceOrNumber(call.view, service) == nullptr;
  if (unknown) return NoService(call.view, service);
  return Json(std::move(out));
}

ApiResult GetReports(const RouteCall&) { return SendReportsCommand{}; }

ApiResult GetEvents(const RouteCall& call) {
  const auto count = QueryNumber(call, "n", 100, 100000);
  const auto since = QueryNumber(call, "since_ms", 0, kMaxWallMs);
  if (!count) return ErrorResponse(400, kBadCount);
  if (!since) return ErrorResponse(400, kBadSince);
  const std::string subject = QueryText(call, "subject");
  const auto until = QueryNumber(call, "until_ms", kMaxWallMs, kMaxWallMs);
  if (!until) return ErrorResponse(400, "until_ms must be milliseconds since 1970");
  if (call.HasFlag("follow") && (call.HasFlag("notable") || call.query.contains("until_ms")))
    return ErrorResponse(400, "follow cannot be combined with until_ms or notable");
  if (call.HasFlag("follow")) return FollowEventsCommand{subject, static_cast<WallMs>(*since)};
  record::Query query{.spans = {{static_cast<WallMs>(*since), static_cast<WallMs>(*until)}},
                      .notable_events = true,
                      .routine_events = !call.HasFlag("notable"),
                      .limit = static_cast<std::uint32_t>(*count)};
  if (!subject.empty()) query.subjects = NameAndNumbers(call.view, subject);
  return ListEvents(call.view, std::move(query));
}

ApiResult GetStacks(const RouteCall& call) {
  json::array out;
  for (const auto& name : StackNames(call.view)) {
    const auto* document = FindStack(call.view, name);
    json::array services;
    for (const auto& service : std::get<StackSpec>(document->body).services)
      services.push_back(SafeText(service.name));
    out.push_back(json::object{{"stack", SafeText(name)},
                               {"stamp", JsonText(StampText(document->stamp))},
                               {"at_ms", document->stamp.wall_ms},
                               {"services", std::move(services)},
                               {"revision", RevisionOf(*document)}});
    if (const auto origin = TypedNote<Origin>::Read(DocumentAt(call.view, OriginNote(name).Key())))
      out.back().as_object()["folder"] = SafeText(origin->directory.substr(origin->directory.rfind('/') + 1));
  }
  return Json(std::move(out));
}

ApiResult GetStack(const RouteCall& call) {
  const auto* document = FindStack(call.view, call.path.at("stack"));
  if (document == nullptr) return ErrorResponse(404, fmt::format("no stack '{}'", call.path.at("stack")));
  return ApiResponse{200, StackToJson(Shown(std::get<StackSpec>(document->body), RevealedTo(call))),
                     "application/json"};
}

ApiResult GetProgress(const RouteCall& call) {
  const auto& name = call.path.at("stack");
  Stamp stamp;
  if (const std::string text = QueryText(call, "stamp"); !text.empty()) {
    const auto parsed = ParseStamp(text);
    if (!parsed) return ErrorResponse(parsed.error());
    stamp = *parsed;
  } else if (const auto* document = FindStack(call.view, name)) {
    stamp = document->stamp;
  } else {
    return ErrorResponse(404, fmt::format("no stack '{}'", name));
  }
  return ApiResponse{
      200, ProgressJson(DeployProgress(call.view, name, stamp, {OnlyAskedFor(call), call.HasFlag("levels")})),
      "application/json"};
}

ApiResult GetInspect(const RouteCall& call) {
  const auto& view = call.view;
  const auto& word = call.path.at("subject");
  ReplicaVersions facts(view);
  if (const auto* service = FindService(view, word)) {
    boost::system::error_code code;
    json::array replicas;
    for (const auto& row : ReplicasOf(view, word)) replicas.push_back(ReplicaJson(view, row, facts));
    json::object out = ServiceJson(view, *service, ServiceFacts(view));
    out["kind"] = "service";
    out["stack"] = SafeText(service->stack);
    out["revision"] = JsonText(StampText(service->revision));
    out["hash"] = fmt::format("{:016x}", service->hash.value);
    out["spec"] = json::parse(ServiceToJson(Shown(service->spec, RevealedTo(call))), code);
    out["replicas"] = std::move(replicas);
    return Json(std::move(out));
  }
  if (const auto numbers = NumbersIn(view, word); !numbers.empty())
    return Json(NumberedSetJson(view, numbers));
  if (const auto row = FindReplica(view, word)) {
    json::object out = ReplicaJson(view, *row, facts);
    out["kind"] = "replica";
    out["hash"] = fmt::format("{:016x}", row->status->spec.value);
    out["last_error"] = SafeText(row->status->last_error);
    return Json(std::move(out));
  }
  if (const auto node = FindNode(view, word)) {
    const Member& member = **node;
    json::object out = NodeJson(view, member);
    out["kind"] = "node";
    out["door"] = EndpointText(member.meta->door);
    out["boot"] = member.incarnation.boot;
    out["incarnation"] = member.incarnation.counter;
    out["cpu_millicores"] = member.meta->capacity.cpu_millicores;
    out["memory_bytes"] = member.meta->capacity.memory_bytes;
    json::array replicas;
    for (const auto& row : ReplicasOf(view)) {
      if (row.node == member.id) replicas.push_back(ReplicaJson(view, row, facts));
    }
    out["replicas"] = std::move(replicas);
    return Json(std::move(out));
  }
  if (const auto* document = FindStack(view, word)) {
    json::object out = DocumentJson(*document, RevealedTo(call));
    out["kind"] = "stack";
    return Json(std::move(out));
  }
  return ErrorResponse(404, fmt::format("nothing in this cluster is called '{}'", word));
}

ApiResult GetDocuments(const RouteCall& call) {
  json::array out;
  for (const auto& document : call.view.documents) out.push_back(DocumentJson(document, RevealedTo(call)));
  return Json(std::move(out));
}

ApiResult GetConflicts(const RouteCall& call) {
  json::array out;
  for (const auto& document : call.view.conflicts) out.push_back(DocumentJson(document, RevealedTo(call)));
  return Json(std::move(out));
}

ApiResult GetQuotas(const RouteCall& call) {
  json::array out;
  for (const Document& document : call.view.documents) {
    const auto* quota = std::get_if<QuotaDoc>(&document.body);
    if (quota == nullptr) continue;
    json::object row;
    AddQuota(*quota, row);
    out.push_back(std::move(row));
  }
  return Json(std::move(out));
}

ApiResult GetMetrics(const RouteCall& call) {
  return ApiResponse{200, MetricsText(call.view), "text/plain; version=0.0.4"};
}

ApiResult GetLive(const RouteCall&) { return ApiResponse{200, "ok\n", "text/plain"}; }

// Ready: it can answer for the cluster, that is, it follows a controller.
ApiResult GetReady(const RouteCall& call) {
  if (call.view.controller) return ApiResponse{200, "ok\n", "text/plain"};
  return ApiResponse{
      503, "no controller is known yet: this node has not found the node that manages the cluster\n",
      "text/plain"};
}

ApiResult GetOpenApi(const RouteCall&) { return ApiResponse{200, OpenApiText(), "application/json"}; }

ApiResult GetVersion(const RouteCall& call) {
  const auto* self = FindMember(call.view, call.view.self);
  return Json(json::object{{"version", self == nullptr ? json::string() : SafeText(self->meta->version)},
                           {"role", JsonText(ToString(call.request.who->may))}});
}

ApiResult GetLogs(const RouteCall& call) {
  constexpr std::size_t kGrepMax = 1000;
  const auto lines = QueryText(call, "n") == "all" ? std::optional<std::uint64_t>(ReadLogsCommand::kAll)
                                                   : QueryNumber(call, "n", 100, 100000);
  const auto since = QueryNumber(call, "since_ms", 0, kMaxWallMs);
  if (!lines) return ErrorResponse(400, std::string(kBadCount) + ", or all");
  if (!since) return ErrorResponse(400, kBadSince);
  ReadLogsCommand command{.lines = static_cast<std::uint32_t>(*lines),
                          .since_ms = static_cast<WallMs>(*since),
                          .grep = QueryText(call, "grep"),
                          .follow = call.HasFlag("follow"),
                          .notes = call.HasFlag("notes"),
                          .part = call.query.contains("part"),
                          .requests = call.HasFlag("requests"),
                          .failed = call.HasFlag("failed")};
  if (command.grep.size() > kGrepMax)
    return ErrorResponse(400, fmt::format("the text to search for is longer than {} bytes", kGrepMax));
  const std::string words = command.part ? QueryText(call, "part") : call.path.at("subject");
  return FindLogSources(call.view, words, std::move(command));
}

}  // namespace hs
