// Corrects the files that `restic restore` has written into a folder. All calls block.
#pragma once

#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/backup/restic_errors.h"

namespace hs {

// Deletes the files for which restic reported errors, since it leaves them with zeros in place of the lost data.
// Returns the sorted paths of all that is missing, relative to the snapshot's top folder. Fails if no file is left.
Result<std::vector<std::string>> DeleteDamagedFiles(const std::filesystem::path& target,
                                                    const RestoreErrors& errors);

// Makes holes of each MiB of zeros. restic does not record holes, and version 0.14 cannot restore any. A file
// that cannot be changed stays as it is.
void RestoreHoles(const std::filesystem::path& target, const std::stop_token& stop);

}  // namespace hs
