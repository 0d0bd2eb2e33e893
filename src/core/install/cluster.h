// A cluster as its API shows it, and when an upgrade or a join may go on.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/reason.h"
#include "base/time.h"

namespace hs::install {

struct NodeSeen {
  std::string id;
  std::string name;
  std::string address;
  std::string state;  // alive, suspect, agent-down, unreachable, dead, left
  std::string ssh;    // its label
  bool controller = false;
  bool standby = false;
};

struct ClusterSeen {
  std::string id;
  std::string asked;  // the name of the node that answered
  bool steady = false;
  std::vector<Condition> pending;
  std::set<std::string> down;  // services with fewer healthy replicas than they should have
  std::vector<NodeSeen> nodes;

  const NodeSeen* Find(std::string_view node_id) const;
};

// What a node says of its agent.
struct AgentSeen {
  std::string version;
  std::uint64_t boot = 0;  // rises with each start
};

// Each WhyNot function returns an empty text where its condition holds.

// The cluster is steady, all `needed` nodes (ids) are alive, and no service is down but those in `down_before`.
std::string WhyNotSteady(const ClusterSeen& cluster, const std::set<std::string>& needed,
                         const std::set<std::string>& down_before);
// The others have heard of the agent's new start, and it has the package's version.
std::string WhyNotRestarted(const AgentSeen& before, const AgentSeen& now, std::string_view package_version);
// The node is alive and has the configuration. Other trouble of the cluster does not count.
std::string WhyNotJoined(const ClusterSeen& cluster, std::string_view node_id);

// Of the nodes with these ids, the one to restart next. Roles move with each restart, so this is asked each time.
// Workers go first, so that a bad version meets no controller. The node that is asked goes last: it watches the others.
const NodeSeen* NextToUpgrade(const ClusterSeen& cluster, const std::set<std::string>& waiting);

// Says when a condition has held without a break, and without a further start of the agent.
class Hold {
 public:
  explicit Hold(Duration length) : length_(length) {}
  bool Step(Time now, bool holds, std::uint64_t boot);

 private:
  Duration length_;
  Time since_ = kNever;
  std::uint64_t boot_ = 0;
};

}  // namespace hs::install
