// What the mounts and the network of a service ask of the boxes and of other replicas. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "core/model/workload.h"

namespace hs {

// A path or device of the box, or a file system that a program of the box serves: only a box that allows it mounts these.
// What comes from a file server needs no such leave.
bool IsOfTheBox(const Mount& mount);

// The sealed document that belongs to it; empty: none.
const std::string& SecretOf(const Mount& mount);

inline constexpr std::string_view kNetworkOf = "service:";  // ServiceSpec::network_mode: that of this service
// The service whose network it uses; empty: none.
std::string NetworkOwnerOf(const ServiceSpec& spec);

// It writes a place (places.h), and its file asks for one replica: two must not write there at once.
bool WritesAlone(const ServiceSpec& spec);

}  // namespace hs
