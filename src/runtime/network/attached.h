// What is kept on disk of each replica that has a network: DIR/replicas/ID/ with `attached`, `hosts`, `dns` and
// `resolv.conf`.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/result.h"

namespace hs {

inline constexpr std::uint16_t kResolverPort = 53;
// Where a container answers questions itself: port 53 is led here, so that it may listen on every address.
inline constexpr std::uint16_t kResolverPortAside = 11053;

struct Attached {
  std::uint32_t place = 0;  // of its address in the box's range; 0: none, or `kept`
  IpAddress kept;           // the address that its service has on all boxes, unless that is a `place`
  bool HasAddress() const { return place != 0 || !kept.IsUnspecified(); }
  std::string service;
  ReplicaId host;       // whose namespace it uses (network_mode: service:NAME); zero: its own
  IpAddress asks;       // of a plain process: where on the box's loopback its questions are answered
  bool ipv6 = false;    // it has a way out by IPv6 (ipv6.h)
  bool closed = false;  // with `kept`: it reaches nothing outside
  int mtu = 0;          // It is not on disk. 0: not read from the container yet
  std::uint16_t resolver_port = kResolverPort;
  std::vector<std::string> dns;  // asked about names that are not the cluster's; none: the box's own servers
};

std::filesystem::path FolderOf(const std::filesystem::path& dir, ReplicaId id);
Result<void> KeepAttached(const std::filesystem::path& dir, ReplicaId id, const Attached& attached);
// Those that can be read; the folders of others are removed.
std::map<ReplicaId, Attached> ReadAttached(const std::filesystem::path& dir);

std::string IdText(ReplicaId id);  // 16 hexadecimal digits

}  // namespace hs
