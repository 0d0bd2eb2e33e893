// What `nodes add` and `upgrade` do with one box, or why they refuse it. Errors do not name the box.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "core/install/answers.h"
#include "core/install/cluster.h"

namespace hs::install {

struct AddPlan {
  const Package* package = nullptr;  // to install; none: the box keeps its programs
  bool starts = false;               // its node is started, with a token
  bool enables = false;              // its unit is enabled
  std::string settings;              // lines to add to its configuration file
};

// The line that calls a new node by its host name. Empty where it has a name, or another node has that one.
std::string NameSetting(const BoxFacts& box, const ClusterSeen& cluster);

// `here`: a member, or a default value. A box joins only with the same cluster tunables, so it gets those of that member.
// It gets its door too, unless that names an address.
Result<AddPlan> PlanAdd(const BoxFacts& box, std::string_view target, const ClusterSeen& cluster,
                        std::span<const Package> packages, const BoxFacts& here);

// The package to install on the box of this node; none where its agent runs that package already.
Result<const Package*> PlanUpgrade(const BoxFacts& box, std::string_view node_id,
                                   std::span<const Package> packages, bool allow_downgrade);

// All have one version, and no two are for the same boxes.
Result<void> CheckPackages(std::span<const Package> packages);

}  // namespace hs::install
