// Which of the node's ports the packet filter of this box closes. Reads the rules; core/firewall evaluates them.
#pragma once

#include <vector>

#include "core/doctor/facts.h"

namespace hs::doctor {

// The door is judged for any sender. The other ports are judged for each box of `paths`, or for any sender without one.
FirewallFacts LookAtFirewall(const IpAddress& own, const std::vector<UsedPort>& ports,
                             const std::vector<PathFacts>& paths);

}  // namespace hs::doctor
