// Runs this box's replicas: one shim process per replica, each in a directory of its own.
//
// Picture a harbour master: the ships (shims with their replicas) sail without him; he writes each one's
// papers before it leaves, notices when it comes in, and after a night away reads the papers and counts the
// ships.
//
// Invariants:
//  1. What a replica needs to be found again is on disk before its process exists.
//  2. A replica's lock is held from before its shim is spawned until the shim is gone, without a gap:
//     whoever can take it knows that nothing runs. So no replica is ever started twice, whatever died in
//     between.
//  3. Destroying a ProcessHost stops nothing. Processes belong to replicas.
//  4. Every Start is answered by one ReplicaStarted or ReplicaStartFailed; every end of a started or
//     adopted process by one ReplicaExited; every Probe by one ProbeResult. Ends are noticed by pidfd,
//     never by asking again and again.
//
// One thread (the io_context's) calls it and gets all reports; directories are prepared on threads of its own, a few at
// a time. It does not: decide anything (core/worker), or set limits.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/contract.h"
#include "runtime/container/containers.h"
#include "runtime/os/spawn.h"
#include "runtime/process/environment.h"
#include "runtime/process/replica_dir.h"

namespace boost::asio {
class io_context;
}

namespace hs {

struct ProcessHostOptions {
  std::filesystem::path data_dir;
  std::filesystem::path shim;  // the program homeostat-shim
  NodeId node;
  std::string node_name;
  IpAddress advertised;  // HOST of the replicas if this box holds it, else they get 127.0.0.1
  std::string door_url;  // http://127.0.0.11:8080
  std::function<std::string(const ServiceSpec&)> encode_spec;
  std::function<Result<ServiceSpec>(std::string_view)> decode_spec;
  UnpackBundle unpack;                   // called on disk threads; the directory exists and is empty
  OpenSecretDoc open_secret = {};        // on disk threads
  LayerStore::Unpack unpack_layer = {};  // the same, of an image
  // Whether requests for the service reach this box. A replica that has just started does not count as
  // healthy before (nor later than 5 s): others would send here what nobody takes in.
  std::function<bool(const std::string& service)> reachable = [](const std::string&) { return true; };
  // Networks of containers. Called on disk threads. Without them containers are on the box's own.
  AttachContainer attach = {};
  std::function<void(ReplicaId)> detach = [](ReplicaId) {};
  // Why no replica of it may start here now; empty: it may.
  std::function<std::string(const ServiceSpec&)> barred = [](const ServiceSpec&) { return std::string(); };
  // Whether a replica of it may start. kRetryLater: it waits, and this is asked again. Another error fails the start.
  std::function<Result<void>(const ServiceSpec&)> admits = [](const ServiceSpec&) { return Result<void>(); };
  // Further variables for its replicas. They are not kept with the spec.
  std::function<Variables(const ServiceSpec&)> variables = [](const ServiceSpec&) { return Variables(); };
  bool allow_host_paths = false;  // containers may mount paths of this box
  std::string work_user{};        // of plain processes whose service names none; empty: the agent's
  bool use_cgroups = true;
  std::uint64_t open_files = 0;  // soft limit of a replica and its checks; 0: as the agent's
};

// A replica whose program runs: what is needed to measure it.
struct RunningReplica {
  ReplicaId id;
  std::string service;
  std::filesystem::path cgroup;  // empty: none
  ShimPids pids;
  std::uint32_t restarts = 0;      // before this run, since it was placed here
  std::optional<double> health_s;  // how long its last good probe in this run took
  Endpoint address;
  std::uint64_t reserved_bytes = 0;  // of memory
  Duration probed{};                 // the total time in which a health probe has run
  bool counts_writes = false;        // asks for ReplicaMeasure::writes
  std::string memory_group = {};     // as GroupOf() names it; it may not exist
};

// The way into a replica that runs.
struct ReplicaAccess {
  bool container = false;
  pid_t pid = 0;          // a process that has its mounts and its network
  std::string user;       // of a plain process, as RunAs::words
  std::string directory;  // of a plain process: where it started, as an absolute path
  Endpoint address;
};

class ProcessBinds;

class ProcessHost {
 public:
  // `report` gets ReplicaStarted, ReplicaStartFailed, ReplicaExited and ProbeResult, always from the
  // io_context and never from within a call.
  ProcessHost(boost::asio::io_context& io, ProcessHostOptions options, std::function<void(Input)> report);
  ~ProcessHost();

  // Once, before anything else: what earlier agents left, running or ended. What cannot be read is left alone
  // and told in `problems`.
  std::vector<AdoptedReplica> Scan(std::vector<std::string>* problems = nullptr);

  void Start(const StartReplica& order);
  void Signal(const SignalReplica& order);
  void Kill(const KillReplica& order);
  // Kills it at once for want of memory, if `shim` is still its shim.
  void Evict(ReplicaId id, pid_t shim, const std::string& cause);
  // Once a second: reports the processes that the kernel has killed in replicas that run on.
  void CountMemoryKills();
  void Forget(const ForgetReplica& order);
  void Probe(const ProbeReplica& order);
  // How a further program is started in a replica that runs, as its user and in its place. `terminal`: it will have
  // one. `user`, `directory`: empty: the replica's. `variables`: NAME=VALUE.
  Result<SpawnRequest> ExecRequest(ReplicaId id, const std::vector<std::string>& command,
                                   const std::string& user, bool terminal,
                                   const std::vector<std::string>& variables = {},
                                   const std::string& directory = {}) const;
  Result<ReplicaAccess> AccessTo(ReplicaId id) const;
  const ServiceSpec* SpecOf(ReplicaId id) const;  // null: it is not known
  // Kills and forgets all of them, with their directories, and does nothing more: they are copies of another
  // node's. Waits for the disk.
  void Abandon();
  // For those who look after its layers. It has threads of its own for what it does with them.
  std::shared_ptr<ContainerRunner> containers() const;
  std::shared_ptr<ProcessBinds> binds() const;
  // Replicas whose processes have the volume, or are about to.
  std::vector<std::string> UsersOf(const std::string& volume) const;

  // Sorted by id.
  std::vector<RunningReplica> Running() const;

  // A shim that somebody has stopped would never report the end of its replica.
  void ContinueShims();

  // The address of core/model/shim_port.h. Zero: no replica has needed it yet, or a shim runs that lacks it.
  Endpoint ShimPort() const;

  void SetDoorUrl(std::string url);  // for later starts

  // How whole trees are killed here, in words, for `status`.
  std::string Containment() const;
  // The same where it is not for certain, for NodeReport; empty with cgroups.
  std::string WeakContainment() const;
  // Where a replica's output is: its directory, or the one kept after it was forgotten.
  std::filesystem::path LogDir(ReplicaId id) const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
