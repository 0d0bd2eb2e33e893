// Makes the kernel forward the containers' packets, and nobody else's.
//
// net.ipv4.ip_forward is never written: it belongs to the box's owner. Forwarding is turned on for single interfaces, with
// the value 2. The kernel takes it like 1, and it marks the interfaces on which only agents want forwarding. The agent's
// rules drop other traffic from those. When the owner, a VPN or Docker writes 1, the mark and the restriction are gone.
#pragma once

#include <filesystem>
#include <set>
#include <string>

namespace hs {

struct Forwarding {
  std::set<unsigned> restricted;  // indexes of the interfaces that forward for containers only, or not at all
  std::set<std::string> off;      // names of those that do not forward yet
};
// Of the interfaces that are not an agent's.
Forwarding ReadForwarding();

// To be called after the rules restrict these interfaces.
void ForwardForContainers(const std::set<std::string>& interfaces);
// For the agent's own bridge or carrier. False: it does not forward.
bool ForwardAll(const std::string& interface);
// Turns the marked interfaces off, unless another agent on this kernel has a bridge.
void StopForwarding();

// Version 0.2 set ip_forward itself, and wrote DIR/forwarding then. True: it did so in this boot, so its rules still apply.
bool ForwardsSinceOldVersion(const std::filesystem::path& dir);

}  // namespace hs
