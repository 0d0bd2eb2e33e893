// What homeostat-tunnel has to know of the cluster. The agent keeps it in DATA/tunnel/world.
//
// A program of an earlier release may still carry streams, so readers skip lines that they do not know.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/endpoint.h"
#include "base/ids.h"

namespace hs::tunnel {

struct Peer {
  Digest key;           // of its node document; no other key is accepted
  Endpoint address;     // where this box reaches its agent's port; port 0: not known
  bool detour = false;  // `address` is a port of this box's agent
  bool missed = false;  // the cluster counts it as unreachable
  friend bool operator==(const Peer&, const Peer&) = default;
};

struct World {
  NodeId self;
  ClusterId cluster;
  Endpoint listen;                      // of this box's agent: connections come from its address
  std::string program_dir;              // of that agent
  std::map<NodeId, Peer> peers;         // without removed nodes
  std::int64_t mirror_patience_ms = 0;  // the tunable; 0: its default
  friend bool operator==(const World&, const World&) = default;
};

std::string TextOf(const World& world);
// Nothing: it is damaged or incomplete.
std::optional<World> ParseWorld(const std::string& text);

}  // namespace hs::tunnel
