#include "api/stacks/calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "api/find.h"
#include "api/json.h"
#include "base/text.h"

namespace hs {
namespace {

constexpr const char* kCallKinds[] = {"route", "port", "depends_on", "variable"};
constexpr std::string_view kDoorDomain = ".internal";

bool IsHostLetter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
}

bool NamesAnAddress(std::string_view name) {
  std::string upper = Upper(name);
  for (const char* word : {"HOST", "HOSTS", "HOSTNAME", "ADDR", "ADDRESS", "URL", "URI", "SERVER", "SERVERS",
                           "ENDPOINT", "BROKER", "BROKERS", "UPSTREAM", "BACKEND"}) {
    if (upper.ends_with(word)) return true;
  }
  return false;
}

// `before`, `after`: the rest of the value on both sides of a word.
bool StandsAsHost(std::string_view before, std::string_view after, bool in_address) {
  const std::size_t end = after.find_first_of("@/, ");
  if (end != std::string_view::npos && after[end] == '@') return false;  // a user or a password
  if (after.starts_with("://")) return false;
  if (before.ends_with("//") || before.ends_with('@')) return true;
  for (const std::string_view key : {"host=", "Host=", "server=", "Server="}) {
    if (before.ends_with(key)) return true;
  }
  if (before.ends_with('/')) return false;  // a path
  const bool has_port = after.size() > 1 && after[0] == ':' && after[1] >= '0' && after[1] <= '9';
  return has_port || (in_address && (before.empty() || before.ends_with(',') || before.ends_with(' ')));
}

bool AnswersTo(const DesiredService& callee, const DesiredService& caller, std::string_view host) {
  const ServiceSpec& spec = callee.spec;
  if (host.ends_with(kDoorDomain) && host.substr(0, host.size() - kDoorDomain.size()) == spec.name)
    return true;
  const bool named = host == spec.name || host == spec.short_name;
  if (named && callee.stack == caller.stack) return true;
  return std::ranges::any_of(spec.networks, [&](const NetworkUse& network) {
    return std::ranges::count(caller.spec.networks, network.name, &NetworkUse::name) > 0 &&
           (named || std::ranges::find(network.aliases, host) != network.aliases.end());
  });
}

// A service of the caller's own stack goes first.
const DesiredService* CalleeOf(const std::vector<DesiredService>& services, const DesiredService& caller,
                               std::string_view host) {
  const DesiredService* found = nullptr;
  for (const DesiredService& service : services) {
    if (!AnswersTo(service, caller, host)) continue;
    if (service.stack == caller.stack) return &service;
    if (found == nullptr) found = &service;
  }
  return found;
}

}  // namespace

std::vector<std::string_view> HostsInVariable(std::string_view name, std::string_view value) {
  const bool in_address = NamesAnAddress(name);
  // Each word looks ahead, and a value may be a whole file.
  constexpr std::size_t kLookedAtMax = 4096;
  value = value.substr(0, kLookedAtMax);
  std::vector<std::string_view> hosts;
  for (std::size_t begin = 0; begin < value.size(); ++begin) {
    std::size_t end = begin;
    while (end < value.size() && IsHostLetter(value[end])) ++end;
    if (end > begin && StandsAsHost(value.substr(0, begin), value.substr(end), in_address))
      hosts.push_back(value.substr(begin, end - begin));
    begin = end;
  }
  return hosts;
}

std::vector<ServiceCall> CallsOf(const std::vector<DesiredService>& services, std::string_view stack) {
  std::vector<ServiceCall> calls;
  for (const DesiredService& service : services) {
    if (service.stack != stack) continue;
    const ServiceSpec& spec = service.spec;
    for (const HttpRoute& route : AllRoutes(spec.http, spec.more_routes))
      calls.push_back({"", spec.name, CallKind::kRoute, route.host + route.path});
    for (const PublishedPort& port : spec.ports)
      calls.push_back(
          {"", spec.name, CallKind::kPort, fmt::format("{}{}", port.port, port.udp ? "/udp" : "")});
    for (const Dependency& dependency : spec.depends_on)
      calls.push_back({spec.name, dependency.service, CallKind::kDependsOn, ""});
    for (const auto& [name, value] : spec.environment) {
      for (const std::string_view host : HostsInVariable(name, value)) {
        const DesiredService* callee = CalleeOf(services, service, host);
        if (callee == nullptr || callee == &service) continue;
        ServiceCall call{spec.name, callee->spec.name, CallKind::kVariable, name};
        if (calls.empty() || calls.back() != call) calls.push_back(std::move(call));
      }
    }
  }
  return calls;
}

ApiResult GetCalls(const RouteCall& call) {
  const std::string& stack = call.path.at("stack");
  if (FindStack(call.view, stack) == nullptr) return ErrorResponse(404, fmt::format("no stack '{}'", stack));
  json::array rows;
  for (const ServiceCall& each : CallsOf(call.view.services, stack)) {
    rows.push_back(json::object{{"from", SafeText(each.from)},
                                {"to", SafeText(each.to)},
                                {"kind", kCallKinds[static_cast<std::size_t>(each.kind)]},
                                {"detail", SafeText(each.detail)}});
  }
  return ApiResponse{200, json::serialize(rows)};
}

}  // namespace hs
