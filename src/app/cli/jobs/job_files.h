// Files that come with a job: a folder of programs, and the layers of an image. What is there already is not sent again.
#pragma once

#include <filesystem>
#include <string>

#include "app/cli/data/data_client.h"
#include "core/jobs/job.h"

namespace hs {

// A packed folder or layer, which has this digest.
void SendJobFile(DataClient& client, const Digest& digest, const std::filesystem::path& file);
Digest SendJobFolder(DataClient& client, const std::string& folder);

// The image's layers, and what it says of its command, variables and working directory, below what `spec` has.
void SendJobImage(CliContext& context, DataClient& client, const std::string& reference, JobSpec& spec);

}  // namespace hs
