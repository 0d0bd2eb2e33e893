// Lines by which a static file that one version of a service answers with 404 is asked of the other, while both run.
//
//   door -> versions -> any   -> b_SERVICE                                   as every request
//                    -> other -> each_version -> older -> b_SERVICE          after a 404
//                                             -> newer -> b_SERVICE          after another
//
// HAProxy repeats a request unchanged, and cannot tell which version answered. So the first one may be asked twice. Only the
// first 404 counts for its replica (answers.h), so a canary is not blamed for the misses of all.
// The door remembers for a minute the files that no version has. Later requests for these do not count, since round robin can
// send all of them to the new replicas. A rollout changes only a map. Pure.
#pragma once

#include <string>
#include <string_view>

#include "runtime/door/config.h"

namespace hs {

// BACKEND -> OLDER/NEWER, and BACKEND/VERSION -> the server that has it.
std::string VersionsPath(const DoorConfig& config);
Routes VersionServersOf(const DoorTable& table);
// Returns BACKEND/SERVER if the replica drains here and is asked for its version's files. Otherwise empty.
std::string DrainingVersionServer(const DoorTable& table, ReplicaId replica);

std::string RenderVersionSections(const DoorTable& table, const DoorConfig& config);
// Of a public frontend, before its other `use_backend` lines for services.
std::string RenderVersionChoice(const DoorConfig& config);
// The last rule of both backends of a service.
std::string RenderVersionServer(std::string_view prefix, const DoorService& service,
                                const DoorConfig& config);
// Of a frontend that takes requests from doors. The version follows the rank (ranks.h), where released versions ignore it.
// It is vHASH, or `none` at the first attempt for a file that no version has.
inline constexpr std::string_view kReadVersionRule =
    "  http-request set-var(txn.version) req.hdr(x-homeostat-service,3)\n";

}  // namespace hs
