// Writes each replica's /etc/resolv.conf (names_files.h has the text), and keeps it right when the box's own changes.
// `dir` is DATA/network.
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "core/model/container.h"

namespace hs {

// Replaces the file as a whole; users of the container may read it.
Result<void> WriteForAll(const std::filesystem::path& path, const std::string& text);

// `resolv.conf` and `dns` in the folder of a replica that asks the resolver at `server`.
Result<void> WriteResolvConf(const std::filesystem::path& folder, const ContainerSpec& spec, bool internal,
                             const std::string& server);

// A container in the box's network gets a copy of the box's file: a mount of that would miss its replacement.
std::filesystem::path HostFolderOf(const std::filesystem::path& dir, ReplicaId id);
Result<void> WriteHostResolvConf(const std::filesystem::path& folder, const ContainerSpec& spec);
// Updates those copies in place, except one that its container has changed.
void FollowBoxResolvConf(const std::filesystem::path& dir);
void RemoveHostFolders(const std::filesystem::path& dir, const std::set<ReplicaId>& except);

// A plain process has its file mounted over the box's. The kernel drops that mount when the box's file is replaced.
void RestoreResolvConfMount(const std::filesystem::path& dir, ReplicaId id);

}  // namespace hs
