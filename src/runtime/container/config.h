// What runc is told of a container: config.json of the OCI runtime specification 1.0.
//
// Pure: a service and its place on this box in, text out. What a container may do is what Docker's may by
// default, and more or less only where the service says so.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/model/workload.h"
#include "wire/cdi/cdi.h"

namespace hs {

// The architecture of this box as images name it; empty when they have no name for it.
std::string OwnArchitecture();

// Where a container with `init` finds the shim, which is its process 1 then.
inline constexpr const char* kInitPath = "/sbin/homeostat-init";

// In the image's own /etc/passwd and /etc/group.
struct ContainerUser {
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups;
  std::string home = "/";
  friend bool operator==(const ContainerUser&, const ContainerUser&) = default;
};

// Something of the box that is seen in the container.
struct Bind {
  std::string source;  // absolute
  std::string target;
  bool read_only = false;
  friend bool operator==(const Bind&, const Bind&) = default;
};

struct DeviceNode {
  std::string target;
  char type = 'c';  // or b
  std::uint32_t major = 0;
  std::uint32_t minor = 0;
  std::string access = "rwm";
  std::uint32_t mode = 0666;
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
};

struct ContainerPlace {
  std::string root;  // where its file system is mounted
  ContainerUser user;
  std::vector<std::string> environment;  // NAME=value
  std::string hostname;
  std::string cgroup;             // below the root of each hierarchy: /homeostat-1a2b3c4d/ID
  std::string network_namespace;  // a path; empty: the box's own network
  std::vector<Bind> binds;        // in this order
  std::vector<DeviceNode> devices;
  CdiEdits given;                                  // with devices: its variables, mounts and hooks
  std::uint64_t capabilities = ~std::uint64_t{0};  // that the agent can give, a bit for each
  std::uint64_t open_files = 0;                    // soft limit; 0: as the agent's
  std::uint64_t open_files_max = 0;                // hard limit
  bool terminal = false;                           // it gets that of runc, which stays in the foreground
};

std::string RuntimeConfig(const ServiceSpec& spec, const ContainerPlace& place);

}  // namespace hs
