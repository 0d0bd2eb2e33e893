// The paths, addresses and words that the sections of a configuration share.
#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>

#include "runtime/door/config.h"
#include "runtime/door/rendered.h"

namespace hs {

std::string BindText(const Endpoint& endpoint) {
  return endpoint.ip.IsV4() ? fmt::format("ipv4@{}", endpoint.ToString())
                            : fmt::format("ipv6@{}", endpoint.ToString());
}

std::optional<Endpoint> OtherFamily(const Endpoint& endpoint) {
  if (!endpoint.ip.IsUnspecified()) return std::nullopt;
  return Endpoint{endpoint.ip.IsV4() ? IpAddress{} : IpAddress::V4(0, 0, 0, 0), endpoint.port};
}

std::string ConfigPath(const DoorConfig& config) { return config.dir + "/haproxy.cfg"; }
std::string RoutesPath(const DoorConfig& config) { return config.dir + "/routes.map"; }
std::string RefusalPath(const DoorConfig& config) { return config.dir + "/refused.http"; }
std::string RemovedPath(const DoorConfig& config) { return config.dir + "/removed.map"; }
std::string BoxesPath(const DoorConfig& config) { return config.dir + "/boxes.map"; }
std::string RoomsPath(const DoorConfig& config) { return config.dir + "/rooms.map"; }

std::string BindLines(const Endpoint& endpoint, std::set<Endpoint>& bound, std::string_view words) {
  const std::string_view only = endpoint.ip.IsV4() ? "" : " v6only";
  std::string lines = fmt::format("{}{}{}{}\n", kBindLine, BindText(endpoint), only, words);
  const std::optional<Endpoint> other = OtherFamily(endpoint);
  if (other && bound.insert(*other).second) lines += BindLines(*other, bound, words);
  return lines;
}

std::string SeenByWorker(const DoorConfig& config, const std::string& path) {
  return config.worker.uid == 0 ? path : path.substr(config.dir.size());
}

std::string RenderWorker(const DoorConfig& config) {
  if (config.worker.uid == 0) return "";
  return fmt::format("  uid {}\n  gid {}\n  chroot {}\n", config.worker.uid, config.worker.gid,
                     EscapeWord(config.dir));
}

std::string RenderCurves() {
  static const bool has_x25519 = [] {  // FIPS has none
    EVP_PKEY_CTX* const found = EVP_PKEY_CTX_new_from_name(nullptr, "X25519", nullptr);
    EVP_PKEY_CTX_free(found);
    return found != nullptr;
  }();
  return fmt::format("  ssl-default-bind-curves {}P-256\n", has_x25519 ? "X25519:" : "");
}

std::string WorkersOnly(const DoorConfig& config) {
  const std::string mode = " mode 600";
  return config.worker.uid == 0 ? mode : fmt::format("{} uid {}", mode, config.worker.uid);
}

std::string InnerSocket(const DoorConfig& config, std::string_view name) {
  return fmt::format("unix@{}",
                     EscapeWord(SeenByWorker(config, fmt::format("{}/{}.sock", config.dir, name))));
}

std::string InnerBind(const DoorConfig& config, std::string_view name) {
  return fmt::format("bind unix@{}{}", EscapeWord(fmt::format("{}/{}.sock", config.dir, name)),
                     WorkersOnly(config));
}

std::string OwnSocketPath(const DoorConfig& config) { return config.dir + "/own.sock"; }
std::string MasterSocketPath(const DoorConfig& config) { return config.dir + "/haproxy.sock"; }
std::string PidPath(const DoorConfig& config) { return config.dir + "/haproxy.pid"; }
std::string RequestLogPath(const DoorConfig& config) { return config.dir + "/requests.sock"; }

bool IsSafeName(const std::string& name) {
  return !name.empty() && name.size() <= kDoorNameMax && std::ranges::all_of(name, [](unsigned char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' ||
           c == '_' || c == '-';
  });
}

std::string EscapeWord(const std::string& word) {
  std::string out;
  for (const char c : word) {
    if (c == ' ' || c == '\\' || c == '"' || c == '\'' || c == '#' || c == ';') out += '\\';
    if (static_cast<unsigned char>(c) >= ' ') out += c;
  }
  return out;
}

}  // namespace hs
