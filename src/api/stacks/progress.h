// How far a deploy has come, from what any node knows.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/stacks/verdicts.h"
#include "core/node/view.h"

namespace hs {

struct Progress {
  bool done = false;          // every service has all its replicas of this revision healthy
  bool failed = false;        // the rollout stopped, all crash, a newer revision took over, or it was removed
  bool is_short = false;      // all that can be placed is healthy, and something cannot be placed
  bool stopped = false;       // of what is short: an earlier rollout of the same version stopped
  std::string reason;         // of failed or short
  std::string down;           // says which services a failing new version keeps down, and what to type
  std::string awaited;        // services that others wait for, and that have not ended
  bool published = false;     // people are to reach it: doors have to take it up
  bool doorless = false;      // people are to reach it, and no door of the cluster works
  bool door_refuses = false;  // a door works, and refuses a route or a port of the stack
  bool all_stopped = false;   // a person has stopped every service that counts
  bool copying = false;       // it is done, and a volume is still on its way into a mirror or out of one
  std::vector<std::string> warnings;  // doors that do not work, for a stack that people are to reach
  std::vector<std::string> lines;     // one per service: "web  2/3 healthy, 1 starting"
  std::vector<std::string> ailing;    // of each service in trouble, the replica whose logs show why
  std::vector<VersionVerdict>
      verdicts;            // of the services whose new version was to be compared with an old one
  bool unchanged = false;  // the deploy changed nothing, and the doors have had time for all earlier changes
};

struct ProgressScope {
  std::set<std::string> only = {};  // the services that count, by either of their names; empty: all
  bool levels = false;              // the stamp is of a write that changed levels, and any revision counts
};
// `only`: names in the cluster or in the file; empty: all.
bool IsAmong(const ServiceSpec& spec, const std::set<std::string>& only);
// Of the revision of `stack` written with `stamp`.
Progress DeployProgress(const NodeView& view, std::string_view stack, const Stamp& stamp,
                        const ProgressScope& scope = {});

std::string ProgressJson(const Progress& progress);

}  // namespace hs
