#include "runtime/door/refusals.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <utility>

#include "core/model/route_rules.h"
#include "runtime/door/control.h"
#include "runtime/door/door_files.h"
#include "runtime/door/files.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

using Certificates = std::map<std::string, std::string>;

DoorService WithoutServers(DoorService service) {
  service.local.clear();
  service.servers.clear();
  service.versions.clear();
  return service;
}

Certificates CertificatesOf(const DoorService& service, const DoorSites& sites) {
  Certificates own;
  if (service.tls.certificate.empty()) return own;
  for (const HttpRoute& route : AllRoutes(service.http, service.more_routes)) {
    if (const auto found = sites.certificates.find(route.host); found != sites.certificates.end())
      own.insert(*found);
  }
  return own;
}

void CloseAllRoutes(DoorService& service) {
  service.route_rules.clear();
  for (HttpRoute& route : AllRoutes(service.http, service.more_routes))
    service.route_rules.push_back(ClosedRoute(std::move(route)));
}

Result<void> WriteTrial(const DoorTable& table, const DoorSites& all, DoorConfig config,
                        const DoorPorts& ports) {
  DoorSites sites;
  for (const DoorService& service : table.services) sites.certificates.merge(CertificatesOf(service, all));
  config.sites_mark = config.tls_door ? MarkOf(sites) : "";
  Result<void> written = MakeFolder(config.dir);
  if (written) written = WriteDoorFiles(table, sites, config, true);
  return written ? ReplaceFile(ConfigPath(config), RenderConfig(table, config, ports)) : written;
}

boost::asio::awaitable<Result<void>> TryTable(const DoorTable& table, const DoorSites& sites,
                                              const DoorConfig& config, const DoorPorts& ports) {
  Result<void> result = WriteTrial(table, sites, config, ports);
  if (result) result = co_await CheckHaproxyConfig(config.binary, ConfigPath(config));
  std::error_code ignored;
  std::filesystem::remove_all(config.dir, ignored);
  co_return result;
}

}  // namespace

std::vector<Condition> RefusedServices::TakeOut(DoorTable& table, DoorSites& sites) {
  std::erase_if(refused_, [&](const auto& entry) {
    const auto service = std::ranges::find(table.services, entry.first, &DoorService::name);
    return service == table.services.end() || WithoutServers(*service) != entry.second.asked ||
           CertificatesOf(*service, sites) != entry.second.certificates;
  });
  std::vector<Condition> problems;
  Certificates dropped;
  for (const auto& [name, refusal] : refused_) {
    const auto service = std::ranges::find(table.services, name, &DoorService::name);
    refusal.whole ? void(table.services.erase(service)) : CloseAllRoutes(*service);
    dropped.insert(refusal.certificates.begin(), refusal.certificates.end());
    problems.push_back({fmt::format("service {} is not served: {}", name, refusal.reason),
                        {ReasonCode::kDoorService, name}});
  }
  // A certificate that an accepted service has too is not what HAProxy refused.
  for (const DoorService& service : table.services) {
    if (dropped.empty() || refused_.contains(service.name)) continue;
    for (const auto& [host, pem] : CertificatesOf(service, sites)) dropped.erase(host);
  }
  for (const auto& [host, pem] : dropped) sites.certificates.erase(host);
  return problems;
}

// Adds the services to an empty table by halves, so one culprit among n takes about 2 log n trials.
boost::asio::awaitable<bool> RefusedServices::Find(DoorTable table, DoorSites sites, DoorConfig config,
                                                   DoorPorts ports) {
  config.dir += "/t";  // short, since the paths of sockets are
  DoorTable accepted;
  // A fault of the box, such as its own certificate, shows with any service.
  accepted.services.emplace_back().name = "_";
  const Result<void> plain = co_await TryTable(accepted, sites, config, ports);
  if (!plain) co_return false;
  accepted.services.clear();

  bool found = false;
  std::vector<std::pair<std::ptrdiff_t, std::ptrdiff_t>> ranges;
  ranges.emplace_back(0, std::ssize(table.services));
  while (!ranges.empty()) {
    const std::ptrdiff_t first = ranges.back().first, end = ranges.back().second;
    ranges.pop_back();
    DoorTable trial = accepted;
    trial.services.insert(trial.services.end(), table.services.begin() + first, table.services.begin() + end);
    const Result<void> tried = co_await TryTable(trial, sites, config, ports);
    if (tried) {
      accepted = std::move(trial);
    } else if (tried.error().reaction != Reaction::kFixInput) {
      break;  // HAProxy gave no verdict
    } else if (end - first > 1) {
      ranges.emplace_back((first + end) / 2, end);
      ranges.emplace_back(first, (first + end) / 2);
    } else if (end - first == 1) {
      const DoorService& service = trial.services.back();
      const auto known = refused_.find(service.name);
      if (known != refused_.end()) {
        known->second.whole = true;
      } else {
        std::string reason = tried.error().message;
        std::ranges::replace(reason, ';', ',');  // released versions split the error there
        refused_.emplace(service.name,
                         Refusal{WithoutServers(service), CertificatesOf(service, sites), std::move(reason)});
      }
      found = true;
    }
  }
  co_return found;
}

}  // namespace hs
