#include "runtime/process/replica_end.h"

#include <signal.h>

#include "runtime/os/files.h"
#include "runtime/process/cgroup.h"
#include "runtime/process/environment.h"
#include "runtime/process/proc_tree.h"

namespace hs {

ReplicaEnd EndOf(ReplicaId id, const ServiceSpec& spec, const ReplicaDir& dir, const ShimPids& seen,
                 const std::filesystem::path& cgroup) {
  if (const std::optional<ReplicaEnd> end = dir.ReadEnd()) return *end;
  const ShimPids pids = seen.shim ? seen : dir.ReadPids().value_or(ShimPids{});
  // It lives and holds the lock of another directory, of which this is a copy: what runs is not ours.
  if (pids.shim && IsAlive(pids.shim)) return {.term_signal = SIGKILL};
  CgroupTree::Kill(cgroup);
  if (spec.container && IsAlive(pids.child)) kill(pids.child.pid, SIGKILL);  // it is in a session of its own
  // A session's number is not given away while it has members; a fresh process that has it was started later.
  if (!pids.shim || IsAlive({pids.shim.pid, StartTimeOf(pids.shim.pid)})) return {.term_signal = SIGKILL};
  // A number that was only read may be from before a reboot, or of a container's earlier run, and a
  // stranger's by now.
  if (seen.shim || SessionHas(pids.shim.pid, ReplicaVariable(spec, id))) KillSession(pids.shim.pid);
  return {.term_signal = SIGKILL};
}

void NoteEnd(const ReplicaDir& dir, const ReplicaEnd& end) {
  if (end.exit_code == 0 && end.term_signal == 0) (void)ReplaceFile(dir.path() / "done", "", 0640);
}

bool IsDone(const ReplicaDir& dir) { return ReadFile(dir.path() / "done").has_value(); }

void NoteForgotten(const ReplicaDir& dir) { (void)ReplaceFile(dir.path() / "forgotten", "", 0640); }

bool IsForgotten(const ReplicaDir& dir) { return ReadFile(dir.path() / "forgotten").has_value(); }

}  // namespace hs
