// How a replica ended whose shim is gone.
#pragma once

#include <filesystem>

#include "core/model/workload.h"
#include "runtime/process/replica_dir.h"

namespace hs {

// What the shim wrote down. If it wrote nothing it was killed itself: then what it held is killed here.
// `pids`: of a run that this agent saw; zeros otherwise.
ReplicaEnd EndOf(ReplicaId id, const ServiceSpec& spec, const ReplicaDir& dir, const ShimPids& seen,
                 const std::filesystem::path& cgroup);

// For the next agent, which cannot tell an end by itself from one that was asked for.
void NoteEnd(const ReplicaDir& dir, const ReplicaEnd& end);
bool IsDone(const ReplicaDir& dir);  // it was noted, and ended well

// A directory is removed some time after its replica was stopped for good. The next agent must not start that one again.
void NoteForgotten(const ReplicaDir& dir);
bool IsForgotten(const ReplicaDir& dir);

}  // namespace hs
