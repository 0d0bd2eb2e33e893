// Looks at the programs, the disk and the ports of this box. Changes nothing.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "core/doctor/facts.h"

namespace hs::doctor {

std::vector<ProgramFact> LookForPrograms(const std::stop_token& stop);

// The directory itself, or the nearest one above it that exists.
std::string NearestDirectory(const std::string& path);
// Of the file system on which the data directory is, or would be made.
DiskFacts LookAtDataDisk(const std::string& data_dir);

// Binds the port for a moment, without listening. A HAProxy of the node in `data_dir` may have it.
std::optional<BindFault> TryBind(PortUse use, const Endpoint& at, const std::string& data_dir);

}  // namespace hs::doctor
