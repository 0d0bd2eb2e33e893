#include "app/cli/volumes/new_volumes.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/backup/namesake_order.h"
#include "app/cli/volumes/volume_talk.h"
#include "app/cli/words.h"
#include "core/backup/backup_provenance.h"
#include "core/intent/numbers.h"
#include "runtime/os/clock.h"

namespace hs {

std::vector<NewVolume> NewVolumesWithBackups(CliContext& context, const StackSpec& stack) {
  std::vector<NewVolume> volumes;
  for (const ServiceSpec& service : WithNumbers({}, stack)) {
    for (const BackupPlan& plan : service.copies) {
      if (!plan.outside.empty()) volumes.push_back({stack.name, plan});
    }
  }
  if (volumes.empty()) return volumes;
  std::set<std::string> in_use;
  const json::value rows = ParseBody(context.Get("/v1/volumes"));
  for (const json::value& row : rows.as_array()) {
    const std::string name = Word(row, "volume");
    std::erase_if(volumes, [&](const NewVolume& volume) { return volume.plan.volume == name; });
    if (!Word(row, "services").empty()) in_use.insert(name);
  }
  if (volumes.empty()) return volumes;
  const std::string cluster = ClusterMark(Word(ParseBody(context.Get("/v1/status")), "cluster"));
  for (NewVolume& volume : volumes) {
    volume.cluster = cluster;
    volume.deployed_ms = WallNow();
    volume.in_use = in_use;
  }
  return volumes;
}

void WarnOfUnusedBackups(CliContext& context, const std::vector<NewVolume>& volumes) {
  for (const NewVolume& volume : volumes) {
    try {
      const auto listed = ListBackupsOutside(context, volume.plan.volume, kNamesakesPack);
      for (const std::string& warning : UnusedBackupWarnings(volume, listed, WallNow()))
        PrintError(fmt::format("homeostat: warning: {}\n", warning));
    } catch (const CliError& error) {
      PrintError(fmt::format("homeostat: warning: {} was not searched for backups of the new volume {}: {}\n",
                             volume.plan.outside, volume.plan.volume, error.what()));
    }
  }
}

}  // namespace hs
