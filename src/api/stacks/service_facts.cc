#include "api/stacks/service_facts.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/conditions/cluster_health.h"
#include "api/stacks/failed_rollouts.h"
#include "api/stacks/stack_file.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stop_handlers.h"
#include "core/intent/desired.h"
#include "core/model/numbered.h"
#include "core/model/route_rules.h"

namespace hs {
namespace {

// In a container these ports nearly always speak HTTP.
constexpr std::uint16_t kWebPorts[] = {80, 3000, 5000, 8000, 8080};

void AddImageAndPorts(const ServiceSpec* spec, json::object& row) {
  json::array ports;
  if (spec != nullptr) {
    for (const PublishedPort& port : spec->ports) ports.push_back(SafeText(PortText(port)));
  }
  row["image"] = SafeText(spec != nullptr && spec->container ? spec->container->image : "");
  row["ports"] = std::move(ports);
}

// The address of a box as a URL has it. A door on all addresses is reached at that of the agent.
std::string HostOfBox(const MemberMeta& meta) {
  const auto host = [](const Endpoint& endpoint) {
    const std::string text = endpoint.ToString();
    return text.substr(0, text.rfind(':'));
  };
  const std::string door = meta.door.port == 0 ? "" : host(meta.door);
  return door.empty() || door == "0.0.0.0" || door == "[::]" ? host(meta.address) : door;
}

// Members do not say their port for HTTPS. It is 8443 beside 8080, and else taken to be 443.
std::string RouteUrl(const ServiceSpec& spec, const HttpRoute& route, const MemberMeta& box) {
  const std::string host = route.host.empty() ? HostOfBox(box) : route.host;
  if (!spec.tls.certificate.empty() && !route.host.empty())
    return fmt::format("https://{}{}{}", host, box.door.port == 8080 ? ":8443" : "", route.path);
  return fmt::format("http://{}{}{}", host, box.door.port == 80 ? "" : fmt::format(":{}", box.door.port),
                     route.path);
}

std::string PortUrl(const ServiceSpec& spec, const PublishedPort& port, const MemberMeta& box) {
  std::string host = port.address.empty() ? HostOfBox(box) : port.address;
  if (port.address.contains(':')) host = "[" + host + "]";
  const bool checked = spec.health.kind == HealthKind::kHttp || spec.http;
  const bool served = !spec.container || spec.container->port == port.target;
  const bool web = port.http || (checked && served) || std::ranges::count(kWebPorts, port.target) > 0;
  if (port.udp) return fmt::format("udp://{}:{}", host, port.port);
  if (port.target == 443) return fmt::format("https://{}:{}/", host, port.port);
  return web ? fmt::format("http://{}:{}/", host, port.port) : fmt::format("tcp://{}:{}", host, port.port);
}

const ServiceSpec* WrittenIn(const Document& revision, const std::string& service) {
  const auto& services = std::get<StackSpec>(revision.body).services;
  const auto found = std::ranges::lower_bound(services, service, {}, &ServiceSpec::name);
  return found == services.end() || found->name != service ? nullptr : &*found;
}

}  // namespace

ServiceFacts::ServiceFacts(const NodeView& view) : view_(view) {
  for (const Member& member : view.members) {
    if (IsPresent(member.state) && member.meta->door.port != 0 &&
        (door_ == nullptr || member.id == view.self))
      door_ = &member;
  }
  for (const Document& document : view.documents) {
    if (const auto* stack = std::get_if<StackSpec>(&document.body))
      revisions_[stack->name].push_back(&document);
  }
  for (auto& [stack, revisions] : revisions_)
    std::ranges::sort(revisions, [](const Document* a, const Document* b) { return b->stamp < a->stamp; });
  for (const ReplicaRow& row : ReplicasOf(view)) {
    ReplicaRow& oldest = oldest_.try_emplace(row.status->service, row).first->second;
    if (row.status->since_ms < oldest.status->since_ms) oldest = row;
  }
  const ClusterHealth health = HealthOfCluster(view);
  for (const FailedRollout& failed : health.failed_rollouts) failed_.insert(failed.service->spec.name);
  for (const OpenCondition& condition : health.conditions) {
    if (condition.row().subject == SubjectKind::kService)
      conditions_[condition.subject].push_back(JsonText(condition.row().name));
  }
}

// Few revisions are kept, so a replica may know of an earlier time.
WallMs ServiceFacts::VersionSince(const DesiredService& service) const {
  WallMs since = service.revision.wall_ms;
  if (const auto known = revisions_.find(service.stack); known != revisions_.end()) {
    const ServiceSpec* newest = WrittenIn(*known->second.front(), StoredNameOf(service.spec));
    for (const Document* revision : known->second) {
      const ServiceSpec* written = WrittenIn(*revision, StoredNameOf(service.spec));
      if (written == nullptr || newest == nullptr || *written != *newest) break;
      since = DeployedAt(view_, *revision);
    }
  }
  const auto oldest = oldest_.find(service.spec.name);
  const bool runs = oldest != oldest_.end() && oldest->second.status->spec == service.hash;
  return runs && oldest->second.status->since_ms > 0 ? std::min(since, oldest->second.status->since_ms)
                                                     : since;
}

std::vector<std::string> ServiceFacts::UrlsOf(const ServiceSpec& spec) const {
  std::vector<std::string> urls;
  for (const HttpRoute& route : AllRoutes(spec.http, spec.more_routes)) {
    const auto rule = std::ranges::find(spec.route_rules, route, &RouteRule::route);
    if (door_ != nullptr && (rule == spec.route_rules.end() || !IsClosed(*rule)))
      urls.push_back(RouteUrl(spec, route, *door_->meta));
  }
  const auto replica = oldest_.find(spec.name);
  for (const PublishedPort& port : spec.ports) {
    const Member* box = !port.on_host ? door_ : replica == oldest_.end() ? nullptr : replica->second.member;
    if (box != nullptr) urls.push_back(PortUrl(spec, port, *box->meta));
  }
  return urls;
}

void ServiceFacts::AddTo(json::object& row, const DesiredService& service) const {
  AddImageAndPorts(&service.spec, row);
  json::array urls;
  for (const std::string& url : UrlsOf(service.spec)) urls.push_back(SafeText(url));
  row["urls"] = std::move(urls);
  row["since_ms"] = VersionSince(service);
  row["stopped"] = IsStopped(view_, service);
  row["failed"] = failed_.contains(service.spec.name);
  if (const auto open = conditions_.find(service.spec.name); open != conditions_.end())
    row["conditions"] = open->second;
}

const ServiceSpec* ReplicaVersions::VersionOf(const ReplicaStatus& status, const DesiredService& service) {
  if (status.spec == service.hash) return &service.spec;
  if (stacks_read_.insert(service.stack).second) {
    Documents documents;
    for (const Document& document : view_.documents) {
      const auto* stack = std::get_if<StackSpec>(&document.body);
      const auto* secret = std::get_if<SecretDoc>(&document.body);
      if (secret != nullptr)  // a version depends on the mark alone
        documents[document.key] = {
            document.key, document.stamp, SecretDoc{secret->name, "", secret->mark}, {}};
      if ((stack != nullptr && stack->name == service.stack) || std::holds_alternative<RunDoc>(document.body))
        documents[document.key] = document;
    }
    versions_.merge(WhatIsAsked(documents).specs);
  }
  const auto found = versions_.find(status.spec);
  return found == versions_.end() ? nullptr : &found->second;
}

void ReplicaVersions::AddTo(json::object& row, const ReplicaStatus& status, const DesiredService* service) {
  AddImageAndPorts(service == nullptr ? nullptr : VersionOf(status, *service), row);
  row["since_ms"] = status.since_ms;
}

json::array FailedRolloutsJson(const NodeView& view, const std::vector<FailedRollout>& rollouts) {
  json::array out;
  for (const FailedRollout& failed : rollouts) {
    const Document* revision = FindStack(view, failed.service->stack);
    out.push_back(json::object{{"stack", SafeText(failed.service->stack)},
                               {"revision", failed.service->number},
                               {"at_ms", revision == nullptr ? 0 : DeployedAt(view, *revision)},
                               {"service", SafeText(failed.service->spec.name)},
                               {"replica", SafeText(failed.replica)},
                               {"cause", SafeText(failed.cause)},
                               {"serving", failed.serving},
                               {"rollback_helps", failed.rollback_helps},
                               {"worse", failed.worse}});
  }
  return out;
}

}  // namespace hs
