// Reads the cluster through the API, and waits for a state of it. Every version since 0.1 answers these pages.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "app/cli/context.h"
#include "base/time.h"
#include "core/install/cluster.h"

namespace hs::install {

// These throw CliError.
ClusterSeen SeeCluster(CliContext& context);
AgentSeen SeeAgent(CliContext& context, const std::string& node_id);
Duration ParseTimeout(const std::string& text);

struct Look {
  std::string why_not;  // empty: the condition holds
  std::uint64_t boot = 0;
};
// Looks until the condition has held for `hold`. A CliError of `look` is a reason too: the node that is asked may be restarting.
// Returns the last reason where `timeout` came first, else an empty text. Prints reasons that last, after `subject`.
std::string Await(const std::string& subject, Duration hold, Duration timeout,
                  const std::function<Look()>& look);

}  // namespace hs::install
