// Secrets of a replica as files in memory: /run/homeostat-NODE/REPLICA/. They are on no disk, and go with its end.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "core/model/document.h"
#include "core/model/workload.h"
#include "runtime/container/config.h"

namespace hs {

// What all of them on this box have in common.
std::string SecretsRootOf(NodeId node);

using OpenSecretDoc = std::function<Result<std::string>(const SecretDoc&)>;

std::filesystem::path SecretsFolder(const NodeId& node, ReplicaId id);

// Mounts of kind kSecret, each a file. `secrets`: those that the documents have.
Result<std::vector<Bind>> SecretBinds(const ServiceSpec& spec, const std::vector<SecretDoc>& secrets,
                                      const OpenSecretDoc& open, const std::filesystem::path& folder);

// Returns NAME=VALUE for each secret that is a variable too, from the files that SecretBinds has written.
Result<std::vector<std::string>> SecretVariables(const ServiceSpec& spec,
                                                 const std::filesystem::path& folder);

}  // namespace hs
