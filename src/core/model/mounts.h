// Derives the requirements that follow from a service's mounts and network mode, such as access to host paths
// or a single writer. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "core/model/workload.h"

namespace hs {

// Returns whether the mount is a host path, a device, or a file system served by a local program. Only boxes
// that allow host paths mount these. A file server's share needs no such permission.
bool IsOfTheBox(const Mount& mount);

// Returns the name of the secret that the mount uses; empty if none.
const std::string& SecretOf(const Mount& mount);

// Returns whether a secret can be a variable of this name. Names that begin with HOMEOSTAT_ are the cluster's.
bool IsSecretVariable(std::string_view name);

// The prefix of a ServiceSpec::network_mode that shares another service's network.
inline constexpr std::string_view kNetworkOf = "service:";
// Returns the service whose network `spec` shares, or an empty string.
std::string NetworkOwnerOf(const ServiceSpec& spec);

// Returns whether the service has one replica and writes stored data (places.h), so that two must never run
// at once.
bool WritesAlone(const ServiceSpec& spec);

}  // namespace hs
