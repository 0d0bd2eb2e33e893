// What a deploy checks about volumes before it sends a stack, and the reports of merges in the list of volumes.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "core/model/workload.h"

namespace hs {

// Names of the volumes that the stack mounts.
std::set<std::string> VolumesMountedBy(const StackSpec& stack);

// Of each of them the folders that it mounts; empty for all of a volume.
std::map<std::string, std::set<std::string>> PartsMountedBy(const StackSpec& stack);

// Refuses other content at a mount (core/volumes/mount_changes.h): one line for each change, then kUnconfirmedMounts.
Result<void> CheckMountsStay(const StackSpec& present, const StackSpec& next);
inline constexpr std::string_view kUnconfirmedMounts =
    "Nothing was changed. If that is wanted, say --yes to homeostat 0.3.0 or later, or confirm=1 to the API.";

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
