// Changes of the cluster's keys in the simulated world: `homeostat token rotate`, and what boxes do with their keys.
//
// The decisions are those of the product (core/intent: key_leader.h, box_keys.h). A person's command looks at the boxes
// every 300 ms through one of them. A box whose keys change starts its agent again, as the runtime does.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/intent/key_leader.h"
#include "sim/world.h"

namespace hs::sim {

// One run of the command.
struct KeyRotation {
  enum class End : std::uint8_t { kNone, kDone, kStuck, kKilled };
  End end = End::kNone;
  std::vector<std::string> missed;  // names of boxes that it told to come back with a token
};

class KeyChanges {
 public:
  explicit KeyChanges(World& world);

  // Removes the boxes `without`, and changes the keys through the box `via`.
  std::shared_ptr<KeyRotation> Rotate(HostIndex via, const std::vector<HostIndex>& without = {});
  // Starts the agent of a box with a new token of the box `via`.
  void ComeBack(HostIndex box, HostIndex via);

  // What must never happen: a box stopped trusting keys under which secrets were sealed.
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct Run;
  void Look(const std::shared_ptr<Run>& run);
  void Do(Run& run, const KeyStep& step, const std::vector<KeyMember>& boxes);
  void Change(HostIndex box, KeyWork work, const std::string& keys);
  BoxKeys KeysOf(HostIndex via, HostIndex box) const;
  void FollowAll();

  World& world_;
  std::set<HostIndex> ending_;     // agents that start again in a moment
  std::string sealed_ = "keys 0";  // under these the cluster's secrets are
  int drawn_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
