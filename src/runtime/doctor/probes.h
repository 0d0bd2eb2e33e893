// Tries the path to one other box with real packets.
//
// Invariants:
//  1. It needs nothing of the other box that version 0.2 lacks.
//  2. It changes nothing that a node knows of its members. A ping is sealed in the name of the node that gets it, with a new
//     boot id. A node answers such a ping and notes nothing of its sender (Membership::OnNamesake).
//  3. It ends within 25 s, and within 100 ms after a stop request.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "base/endpoint.h"
#include "base/ids.h"
#include "core/doctor/facts.h"

namespace hs::doctor {

struct ProbeSource {
  Endpoint own;               // the address of this box's node; zero: the kernel chooses
  std::string gossip_secret;  // empty: UDP and the clock are not tried
  std::stop_token stop;
};

// Tries the ports that `path` lists, all at once, then the MTU. Fills in the results.
void ProbePath(const ProbeSource& source, NodeId node, PathFacts& path);

}  // namespace hs::doctor
