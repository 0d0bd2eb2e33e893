// What `homeostat up` was asked for, checked.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"
#include "base/tunables.h"
#include "core/model/member.h"
#include "runtime/logs/syslog/receiver.h"

namespace hs {

inline constexpr std::uint16_t kDefaultPort = 7700;
inline constexpr std::uint16_t kDefaultDoorPort = 8080;
inline constexpr std::uint16_t kDefaultTlsDoorPort = 8443;

struct AgentOptions {
  std::string data_dir;
  Endpoint listen{IpAddress::V4(0, 0, 0, 0), kDefaultPort};
  std::optional<Endpoint> advertise;
  std::optional<Endpoint> door;  // nothing: the listen address, port 8080; port 0: no door
  std::vector<std::string>
      trusted_proxies;  // addresses and networks; the door passes on their word of the client
  std::vector<std::string>
      proxy_protocol;              // addresses and networks whose connections begin with a PROXY header
  std::uint32_t door_threads = 0;  // cores that requests may take; 0: half of the box's, 8 at most
  std::optional<std::uint32_t> door_headers_kb;
  std::string door_health;           // the path that a load balancer checks; empty: none
  std::optional<Endpoint> tls_door;  // where HTTPS enters; nothing: the door's address, port 443 or 8443
  std::string acme_server = "https://acme-v02.api.letsencrypt.org/directory";
  std::string name;  // empty: the advertised address without its port
  Labels labels;
  std::string join;               // a token, or IP:PORT as a hint for a node that was a member before
  bool dial_out = false;          // nobody can connect to this box
  bool discovery = true;          // asks the local network, and answers there
  bool allow_host_paths = false;  // services may mount paths of this box
  std::string container_range;    // as ParseContainerRange reads it; empty: the box chooses
  std::string work_user;          // of plain processes whose service names none; empty: the agent's own
  std::optional<SyslogReceiver> syslog;
  Tunables tunables;
  std::uint64_t replica_files = 0;   // soft limit of open files for replicas; 0: the agent's own
  std::optional<Endpoint> s3;        // where S3 clients reach the objects
  std::uint64_t data_quota = 0;      // bytes that objects may take here; 0: all but a reserve
  std::string program_dir;           // where homeostat-shim and homeostat-bundle lie
  std::function<void()> on_ready;    // optional: the API answers from now on
  std::function<void()> on_removed;  // people removed this node: no member lets it in again
};

}  // namespace hs
