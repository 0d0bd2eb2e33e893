// Tries what containers need of the kernel. Needs root.
//
// Interfaces, rules and mounts are made in namespaces of their own, which end with the try. The kernel may load modules for it.
#pragma once

#include <string>
#include <vector>

#include "core/doctor/facts.h"

namespace hs::doctor {

// Cgroup controllers, tun and seccomp. Makes nothing.
std::vector<FeatureFault> LookAtKernel();
// Namespaces, bridge, veth and NAT.
std::vector<FeatureFault> TryNetworks();
// Mounts an overlay whose layers are in a temporary folder of `directory`.
std::vector<FeatureFault> TryOverlay(const std::string& directory);

}  // namespace hs::doctor
