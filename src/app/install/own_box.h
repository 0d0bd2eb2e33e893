// Finds the cluster of this box, and starts the box's agent where it is installed but not running. Throws CliError.
#pragma once

#include <optional>
#include <string>

#include "app/cli/backup/recover_verb.h"
#include "app/install/package_files.h"
#include "core/install/answers.h"
#include "core/install/cluster.h"

namespace hs::install {

struct OwnBox {
  ClusterSeen cluster;            // With `is_idle`, it has only the id on the box's disk, if there is one.
  std::optional<BoxFacts> facts;  // set if this box belongs to the cluster
  bool is_idle = false;
};
OwnBox FindOwnBox(CliContext& context);
// `settings` are further lines for the configuration file.
void StartOwnBox(const OwnBox& box, const PackageFiles& files, const std::string& settings = {});

StartAgent FindIdleAgentHere(CliContext& context);

}  // namespace hs::install
