#include "app/install/own_box.h"

#include <fmt/format.h>
#include <unistd.h>

#include "app/install/add_box.h"
#include "app/install/outcomes.h"
#include "app/install/shell.h"
#include "app/install/watch.h"
#include "core/install/plans.h"

namespace hs::install {

OwnBox FindOwnBox(CliContext& context) {
  const bool named = context.NamesNode();
  std::optional<BoxFacts> here;
  if (::geteuid() == 0) {
    if (auto probed = Shell().Probe()) here = *std::move(probed);
  }
  if (!named && here) context.options.data = here->data;
  try {
    ClusterSeen cluster = SeeCluster(context);
    if (here && here->cluster != cluster.id) here.reset();
    return {std::move(cluster), std::move(here)};
  } catch (const CliError&) {
    if (named || !here || here->active || here->installed == Packaging::kNone) throw;
  }
  return {{.id = here->cluster}, here, true};
}

void StartOwnBox(const OwnBox& box, const PackageFiles& files, const std::string& settings) {
  const Outcome outcome{.node = box.facts->name.empty() ? box.facts->hostname : box.facts->name};
  outcome.Tell("starting the node on this box");
  Variables variables = files.VariablesOf(nullptr);
  variables["token"] = "";
  variables["settings"] = NameSetting(*box.facts, box.cluster) + settings;
  const Result<Answer> started = Shell().Act("add", variables);
  if (!started) throw CliError(fmt::format("{}: {}", outcome.Subject(), started.error().message));
  TellLacks(outcome, *started);
}

StartAgent FindIdleAgentHere(CliContext& context) {
  if (context.NamesNode()) return nullptr;
  const OwnBox box = FindOwnBox(context);
  if (!box.is_idle) return nullptr;
  return [box](const FirstSettings& first) {
    std::string settings = first.allows_host_paths ? "allow-host-paths = yes\n" : "";
    if (first.door_port != 0 && box.facts->doors.empty())
      settings += fmt::format("door = :{}\n", first.door_port);
    StartOwnBox(box, PackageFiles(), settings);
  };
}

}  // namespace hs::install
