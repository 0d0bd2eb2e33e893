// The files that a door's configuration refers to: maps, certificates, the script and the refusal.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "runtime/door/config.h"
#include "runtime/door/sites.h"

namespace hs {

// The maps that change at run time, by path. `secure_open`: the door has its place for HTTPS.
std::map<std::string, Routes> DoorMapsOf(const DoorTable& table, const DoorSites& sites,
                                         const DoorConfig& config, bool secure_open);

Result<void> WriteDoorFiles(const DoorTable& table, const DoorSites& sites, const DoorConfig& config,
                            bool secure_open);

}  // namespace hs
