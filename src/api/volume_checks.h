// What a deploy checks about volumes before it sends a stack, and the reports of merges in the list of volumes.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/model/workload.h"

namespace hs {

// Names of the volumes that the stack mounts.
std::set<std::string> VolumesMountedBy(const StackSpec& stack);

// Refuses a volume with `external: true` that is not among `stored`. One that the present revision mounts counts as
// stored: a service on every box, or one that has not started yet, has a volume without a document.
Result<void> CheckExternalVolumes(const std::vector<std::string>& external,
                                  const std::set<std::string>& stored, const StackSpec& present,
                                  const StackSpec& next);

// `rows`: of GET /v1/volumes. The row of the volume gets `report`, which is JSON, under "folder".
std::string WithFolderReport(const std::string& rows, const std::string& volume, const std::string& report);
// The same for all reports in another box's answer.
std::string WithFolderReports(const std::string& rows, const std::string& answer);

}  // namespace hs
