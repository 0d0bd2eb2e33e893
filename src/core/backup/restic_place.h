// Validates the restic repository of a backup plan, and the environment variables that the plan's secret
// sets.
//
// restic runs as root, and any user who may deploy can choose these values. So the values must not make
// restic start a program. They may refer to the box's files or identity only if the box allows host paths.
// Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "core/model/document.h"

namespace hs {

// The name suffix of a backup that restic stores as individual files.
inline constexpr std::string_view kSnapshotSuffix = ".files";
inline bool IsSnapshot(std::string_view name) { return name.ends_with(kSnapshotSuffix); }

// In this file, `place` is the backup destination from the compose file, such as restic:/mnt/backup.
inline bool IsFolderOfBox(std::string_view place) {
  return place.starts_with('/') || place.starts_with("restic:/");
}

Result<void> CheckResticPlace(std::string_view place);
// Returns whether the repository is a folder of the box, or is opened with the box's ssh keys.
bool NeedsHostPaths(std::string_view place);
bool IsSameRepository(std::string_view a, std::string_view b);
// Returns whether a secret may set this environment variable, and restic reads it for this kind of repository.
bool IsVariableOfRepository(std::string_view place, std::string_view name);

// Returns restic's environment as NAME=VALUE: the repository, and each line of the secret. Error messages
// never contain a value.
Result<std::vector<std::string>> ResticVariables(std::string_view place, std::string_view secret,
                                                 bool allow_host_paths);

// A volume's time slot for `restic init`. Volumes take turns, because two concurrent runs leave a repository
// that cannot be opened.
struct InitTurn {
  std::size_t index = 0;  // the volume's position among those that share the repository
  std::size_t count = 1;
};
InitTurn InitTurnOf(const BackupPlan& plan, const std::vector<DesiredService>& services, NodeId self);
bool MayInitRepository(const InitTurn& turn, WallMs now_ms);

}  // namespace hs
