// The verb `recover`: fills a new cluster from the backup of a lost one (api/recovery). Its callback throws CliError.
#pragma once

#include <CLI/App.hpp>
#include <cstdint>
#include <functional>

#include "app/cli/context.h"

namespace hs {

// The settings that the lost boxes had, for a box whose agent has never run.
struct FirstSettings {
  std::uint16_t door_port = 0;  // 0: the default
  bool allows_host_paths = false;
};
using StartAgent = std::function<void(const FirstSettings&)>;
// Returns how to start the agent of this box if it is installed but not running, and null otherwise.
using FindIdleAgent = std::function<StartAgent(CliContext&)>;

void AddRecoverVerb(CLI::App& app, CliContext& context, FindIdleAgent find_idle_agent);

}  // namespace hs
