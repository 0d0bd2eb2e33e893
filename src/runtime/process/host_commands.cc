// Lets `exec` and `cp` into a running replica.
#include "runtime/os/spawn.h"
#include "runtime/process/host_impl.h"
#include "runtime/process/launch.h"
#include "runtime/process/run_as.h"

namespace hs {

Result<const ReplicaEntry*> ProcessHost::Impl::Enterable(ReplicaId id) const {
  const auto found = entries_.find(id);
  if (found == entries_.end() || !found->second->started) return BadInput("the replica is no longer running");
  if (JobWords(found->second->spec.command) > 0)
    return BadInput("the service is a job, whose tasks run on all boxes: see 'homeostat jobs'");
  return found->second.get();
}

Result<ReplicaAccess> ProcessHost::Impl::AccessTo(ReplicaId id) const {
  const Result<const ReplicaEntry*> found = Enterable(id);
  if (!found) return std::unexpected(found.error());
  const ReplicaEntry& entry = **found;
  const ProcessName process = entry.spec.container ? entry.pids.child : entry.pids.shim;
  if (!IsAlive(process)) return BadInput("the replica is no longer running");
  return ReplicaAccess{entry.spec.container.has_value(), process.pid, entry.run_as.words,
                       entry.dir.path() / WorkingDirOf(entry.spec), entry.address};
}

Result<SpawnRequest> ProcessHost::Impl::ExecRequest(ReplicaId id, const std::vector<std::string>& command,
                                                    const std::string& user, bool terminal,
                                                    const std::vector<std::string>& variables,
                                                    const std::string& directory) const {
  const Result<const ReplicaEntry*> found = Enterable(id);
  if (!found) return std::unexpected(found.error());
  const ReplicaEntry& entry = **found;
  const ServiceSpec spec = StartingIn(entry.spec, directory);
  if (entry.spec.container) {
    const Result<std::string> known = containers_->UserIn(entry.dir.path(), entry.spec, user);
    if (!known) return std::unexpected(known.error());
    std::vector<std::string> words = containers_->ExecWords(entry.dir.path(), id, command, *known, terminal);
    std::vector<std::string> more;
    for (const std::string& variable : variables) more.push_back("--env=" + variable);
    if (!directory.empty()) more.push_back("--cwd=" + spec.working_dir);
    // The last options, before the container's name and the command.
    words.insert(words.end() - std::ssize(command) - 1, more.begin(), more.end());
    return SpawnRequest{std::move(words), {}};
  }
  LaunchPlace place = PlaceOf(options_, id, entry);
  if (!user.empty()) {
    const Result<RunAs> run_as = ResolveUser(user);
    if (!run_as) return std::unexpected(run_as.error());
    place.run_as = *run_as;
  }
  SpawnRequest request = BesideRequest("--exec", spec, place, command);
  if (terminal) request.environment.emplace_back(kTerminalKind);
  SetVariables(request, variables);
  return request;
}

}  // namespace hs
