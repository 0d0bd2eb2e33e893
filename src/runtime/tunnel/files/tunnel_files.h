// Tells homeostat-tunnel which streams to carry between boxes, by files in DATA/tunnel/.
//
//   client -> reach (this box) ==== mutual TLS, the other box's port 7700 ====> offer (other box) -> server
//
// Any program of the box may add and remove files; each owner uses names with a prefix of its own. The files outlive
// programs and reboots. The agent starts the tunnel within a second of the first file, and it ends after the last one.
// A change holds for new streams within milliseconds, and for open ones within half a second.
//
// 1. Each stream has a TCP connection of its own. Bytes, back-pressure and a half-close pass unchanged.
// 2. A reach accepts at once. It closes the stream without a byte if the node is not reached, or refuses, within 3 s.
// 3. A stream ends when the other box is silent for 5 s, or for 1 s if the cluster misses it too or has another path to
//    it. It ends when its detour is given up, its node is removed, or its file is removed or no longer allows it.
//    A TCP side is then reset. Clients connect again.
// 4. Streams last through a restart of either agent and through an upgrade. A new stream needs the other box's agent.
//    A stream over a detour needs the agents on its way.
// 5. Every local process can connect to a loopback address. Use a unix socket, or a password of the engine.
//
// The functions block on the disk without a sync, and are safe from any thread or process.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace hs {

// Names have 1 to 100 letters, digits, dots, hyphens and underscores, and do not start with a dot.
// A local address is the absolute path of a unix socket, of any length, or IP:PORT on the loopback.

// Other boxes may connect to a server of this box.
struct TunnelOffer {
  std::string name;
  std::string target;         // local address of the server
  std::vector<NodeId> nodes;  // only these may; empty: every member
  friend bool operator==(const TunnelOffer&, const TunnelOffer&) = default;
};

// A local address leads to an offer of a node, which may be this one.
struct TunnelReach {
  std::string name;    // unique on this box
  std::string listen;  // local address; a unix socket gets mode 0666, so its folder decides on access
  NodeId node;
  std::string offer;
  std::vector<NodeId> others = {};  // with the same offer; tried in this order after `node`
  std::string netns = {};           // path of the network namespace in which it listens; empty: the box's own
  // For a server that speaks first. A node counts as reached when its server has sent `greeting`, and the client gets
  // `greeting_shown` in its place. The nodes are tried again and again for the 3 s. Each is part of one line.
  std::string greeting = {};
  std::string greeting_shown = {};
  friend bool operator==(const TunnelReach&, const TunnelReach&) = default;
};

struct TunnelFiles {
  std::vector<TunnelOffer> offers;   // sorted by name
  std::vector<TunnelReach> reaches;  // sorted by name
  std::vector<std::string> damaged;  // a message for each file that cannot be read
};

// `data_dir` is the node's data directory. Each replaces the file of that name atomically; equal content changes nothing.
// kFixInput: a bad name or address. kRetryLater: the disk refuses.
Result<void> WriteOffer(const std::string& data_dir, const TunnelOffer& offer);
Result<void> WriteReach(const std::string& data_dir, const TunnelReach& reach);
// Makes these the only offers and reaches whose names start with `prefix`.
Result<void> SetTunnels(const std::string& data_dir, std::string_view prefix,
                        const std::vector<TunnelOffer>& offers, const std::vector<TunnelReach>& reaches);
Result<TunnelFiles> ReadTunnelFiles(const std::string& data_dir);

// Success: the tunnel runs and listens for this reach. Else kRetryLater with the cause, such as an address in use.
Result<void> CheckReach(const std::string& data_dir, std::string_view name);

// Starts `program_dir`/homeostat-tunnel unless it runs; for a program that must not wait for an agent. No child remains.
Result<void> StartTunnel(const std::string& data_dir, const std::string& program_dir);

}  // namespace hs
