#include "runtime/haproxy/sites.h"

#include <fmt/format.h>

#include <filesystem>
#include <functional>

#include "base/hash.h"
#include "runtime/haproxy/files.h"

namespace hs {
namespace {

constexpr std::uint16_t kHttpsPort = 443;

using Value = std::function<std::string(const DoorService&, const std::string& host)>;

Routes HostsOf(const DoorTable& table, const Value& value) {
  Routes hosts;
  for (const DoorService& service : table.services) {
    for (const HttpRoute& route : AllRoutes(service.http, service.more_routes)) {
      if (route.host.empty() || !IsSafeName(route.host)) continue;
      if (std::string text = value(service, route.host); !text.empty())
        hosts.emplace(route.host, std::move(text));
    }
  }
  return hosts;
}

}  // namespace

std::string SitesPath(const DoorConfig& config) { return config.dir + "/sites.list"; }
std::string AcmePath(const DoorConfig& config) { return config.dir + "/acme.map"; }
std::string SecurePath(const DoorConfig& config) { return config.dir + "/secure.map"; }
std::string HstsPath(const DoorConfig& config) { return config.dir + "/hsts.map"; }

std::string MarkOf(const DoorSites& sites) {
  std::uint64_t hosts = 0, texts = 0;
  for (const auto& [host, pem] : sites.certificates) {
    hosts = CombineHash(hosts, Hash64(host));
    texts = CombineHash(texts, Hash64(pem));
  }
  return sites.certificates.empty() ? "" : fmt::format("{:016x}-{:016x}", hosts, texts);
}

std::string WithRenewals(std::string rendered, const DoorSites& sites) {
  const std::string mark = MarkOf(sites);
  const std::size_t at = mark.empty() ? std::string::npos : rendered.find(mark.substr(0, mark.find('-') + 1));
  return at == std::string::npos ? rendered : rendered.replace(at, mark.size(), mark);
}

std::string SitePath(const DoorConfig& config, const std::string& host) {
  return fmt::format("{}/sites/{}.pem", config.dir, host);
}

Routes AcmeOf(const DoorTable& table, const DoorSites& sites) {
  return HostsOf(table, [&](const DoorService& service, const std::string&) {
    return service.tls.certificate == kCertificateAuto ? sites.thumbprint : std::string();
  });
}

Routes SecureOf(const DoorTable& table, const DoorSites& sites, const DoorConfig& config) {
  return HostsOf(table, [&](const DoorService& service, const std::string& host) -> std::string {
    if (service.tls.certificate.empty() || !sites.certificates.contains(host)) return "";
    const std::uint16_t port = config.tls_door.port;
    return port == kHttpsPort ? "https://" + host : fmt::format("https://{}:{}", host, port);
  });
}

Routes HstsOf(const DoorTable& table) {
  return HostsOf(table, [](const DoorService& service, const std::string&) {
    return service.tls.hsts_seconds == 0 ? std::string() : std::to_string(service.tls.hsts_seconds);
  });
}

Result<void> WriteSites(const DoorConfig& config, const DoorSites& sites) {
  const std::string folder = config.dir + "/sites";
  if (Result<void> made = MakeFolder(folder); !made) return made;
  std::string list;
  for (const auto& [host, pem] : sites.certificates) {
    const std::string path = SitePath(config, host);
    if (ReadText(path) != pem) {
      if (Result<void> written = WriteText(path, pem); !written) return written;
    }
    list += host + ".pem\n";  // below crt-base: the list knows no escapes
  }
  if (Result<void> written = WriteText(SitesPath(config), list); !written) return written;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(folder, ignored)) {
    if (!sites.certificates.contains(entry.path().stem().string()))
      std::filesystem::remove(entry.path(), ignored);
  }
  return {};
}

}  // namespace hs
