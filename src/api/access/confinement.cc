#include "api/access/confinement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <set>

#include "api/access/shared_names.h"
#include "api/find.h"
#include "api/logs/ended_runs.h"
#include "api/recovery/cluster_backup.h"
#include "api/stacks/numbered_sets.h"
#include "core/intent/desired.h"
#include "core/model/notes.h"

namespace hs {
namespace {

// A deploy needs these, or EffectBeyondStacks judges them. Only the caller of an exec knows its {talk}.
constexpr std::string_view kRoutesOfAnyStack[] = {"GET /v1/version",          "GET /v1/secrets",
                                                  "GET /v1/images/{image}",   "GET /v1/logs/{subject}",
                                                  "POST /v1/compose",         "POST /v1/plan",
                                                  "POST /v1/typed/{talk}",    "HEAD /v1/bundles/{digest}",
                                                  "GET /v1/bundles/{digest}", "PUT /v1/bundles/{digest}"};
// Their {subject} is a service or a replica.
constexpr std::string_view kRoutesToReplicas[] = {"/v1/exec/{subject}", "/v1/files/{subject}",
                                                  "/v1/forward/{subject}"};

// `written`: as in a compose file. `full`: docker.io/library/shop:latest.
bool IsNameOfImage(const std::string& written, const std::string& full) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"", "docker.io/", "docker.io/library/"},
      [&](const char* prefix) { return full == prefix + written || full == prefix + written + ":latest"; });
}

// A route for one path of another stack's host would take requests away from that stack.
std::set<std::string> ConfinedThingsOf(const ServiceSpec& spec) {
  std::set<std::string> things = NamedThingsOf(spec);
  for (const HttpRoute& route : AllRoutes(spec.http, spec.more_routes)) {
    if (!route.host.empty()) things.insert("host " + route.host);
  }
  return things;
}

// Each check returns what RequestBeyondStacks does.
class StackConfinement {
 public:
  using Clause = std::optional<std::string>;

  explicit StackConfinement(const RouteCall& call) : view_(call.view), stacks_(call.request.who->stacks) {}

  Clause CheckStack(const std::string& stack) const {
    return Covers(stack) ? Clause() : "this request concerns the stack " + stack;
  }

  Clause CheckServiceOrReplica(const std::string& word) const {
    std::set<std::string> owners = OwnersOf(word);
    if (owners.empty()) owners = OwnersOf(std::string(ServiceOfReplica(word)));
    if (owners.empty()) return fmt::format("there is no service or replica '{}' in the token's stacks", word);
    for (const std::string& owner : owners) {
      if (!Covers(owner)) return fmt::format("{} belongs to the stack {}", word, owner);
    }
    return std::nullopt;
  }

  // `thing`: as ConfinedThingsOf has it.
  Clause CheckUnshared(const std::string& thing) const {
    if (const auto order = ClusterBackupOrderOf(view_); order && thing == "secret " + order->keys)
      return "the backup of the cluster uses the " + thing;
    return CheckUsers(thing, [&](const ServiceSpec& spec) { return ConfinedThingsOf(spec).contains(thing); });
  }

  Clause CheckImage(const std::string& image) const {
    return CheckUsers("image " + image, [&](const ServiceSpec& spec) {
      return spec.container && IsNameOfImage(spec.container->image, image);
    });
  }

  Clause CheckWrites(const Writes& writes) const {
    for (const auto& [key, body] : writes) {
      Clause beyond;
      if (const auto* stack = std::get_if<StackSpec>(&body)) beyond = CheckRevision(*stack);
      if (const auto* secret = std::get_if<SecretDoc>(&body); secret != nullptr && !IsNote(secret->name))
        beyond = CheckUnshared("secret " + secret->name);
      if (beyond) return beyond;
    }
    return std::nullopt;
  }

 private:
  using ServiceTest = std::function<bool(const ServiceSpec&)>;

  bool Covers(const std::string& stack) const { return std::ranges::count(stacks_, stack) > 0; }

  // Earlier revisions count, since a rollback brings them back.
  std::set<std::string> StacksWith(const ServiceTest& test) const {
    std::set<std::string> stacks;
    for (const Document& document : view_.documents) {
      const auto* stack = std::get_if<StackSpec>(&document.body);
      if (stack != nullptr && std::ranges::any_of(stack->services, test)) stacks.insert(stack->name);
    }
    for (const DesiredService& service : view_.services) {
      if (test(service.spec)) stacks.insert(service.stack);
    }
    return stacks;
  }

  std::set<std::string> OwnersOf(const std::string& name) const {
    if (name.empty()) return {};
    if (const DesiredService* service = ServiceOrNumber(view_, name)) return {service->stack};
    return StacksWith([&](const ServiceSpec& spec) { return spec.name == name; });
  }

  Clause CheckUsers(const std::string& thing, const ServiceTest& uses) const {
    for (const std::string& stack : StacksWith(uses)) {
      if (!Covers(stack)) return fmt::format("the stack {} uses the {}", stack, thing);
    }
    return std::nullopt;
  }

  // The stack may keep the volumes, secrets and hosts that it shares already.
  Clause CheckRevision(const StackSpec& stack) const {
    if (Clause beyond = CheckStack(stack.name)) return beyond;
    std::set<std::string> added;
    for (const ServiceSpec& spec : stack.services) added.merge(ConfinedThingsOf(spec));
    if (const Document* present = FindStack(view_, stack.name)) {
      for (const ServiceSpec& spec : std::get<StackSpec>(present->body).services) {
        for (const std::string& thing : ConfinedThingsOf(spec)) added.erase(thing);
      }
    }
    for (const std::string& thing : added) {
      if (Clause beyond = CheckUnshared(thing)) return beyond;
    }
    return std::nullopt;
  }

  const NodeView& view_;
  const std::vector<std::string>& stacks_;
};

bool HasConfinedCaller(const RouteCall& call) {
  return call.request.who && !call.request.who->stacks.empty();
}

}  // namespace

std::optional<std::string> RequestBeyondStacks(const RouteRow& row, const RouteCall& call) {
  if (!HasConfinedCaller(call)) return std::nullopt;
  if (std::ranges::count(kRoutesOfAnyStack, fmt::format("{} {}", row.method, row.pattern)) > 0)
    return std::nullopt;
  const StackConfinement confinement(call);
  if (call.path.contains("stack")) return confinement.CheckStack(call.path.at("stack"));
  if (call.path.contains("service")) return confinement.CheckServiceOrReplica(call.path.at("service"));
  if (call.path.contains("secret")) return confinement.CheckUnshared("secret " + call.path.at("secret"));
  if (call.path.contains("image")) return confinement.CheckImage(call.path.at("image"));
  if (std::ranges::count(kRoutesToReplicas, row.pattern) > 0)
    return confinement.CheckServiceOrReplica(call.path.at("subject"));
  if (row.pattern == "/v1/inspect/{subject}") {
    const std::string& word = call.path.at("subject");
    const bool is_stack =
        ServiceOrNumber(call.view, word) == nullptr && FindStack(call.view, word) != nullptr;
    return is_stack ? confinement.CheckStack(word) : confinement.CheckServiceOrReplica(word);
  }
  return "this request needs a token for the whole cluster";
}

std::optional<std::string> EffectBeyondStacks(const RouteCall& call, const ApiResult& result) {
  if (!HasConfinedCaller(call)) return std::nullopt;
  const StackConfinement confinement(call);
  if (const auto* write = std::get_if<WriteCommand>(&result))
    return confinement.CheckWrites(write->documents);
  if (const auto* plan = std::get_if<PlanCommand>(&result)) return confinement.CheckWrites(plan->documents);
  if (const auto* logs = std::get_if<ReadLogsCommand>(&result)) {
    for (const std::string& name : logs->names) {
      if (auto beyond = confinement.CheckServiceOrReplica(name)) return beyond;
    }
  }
  return std::nullopt;
}

ApiResponse RefuseBeyondStacks(const Who& who, const std::string& clause) {
  return ErrorResponse(403,
                       fmt::format("{} is confined to the stack{} {}, and {}. Nothing was changed", who.name,
                                   who.stacks.size() == 1 ? "" : "s", fmt::join(who.stacks, ", "), clause));
}

}  // namespace hs
