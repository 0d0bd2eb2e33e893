// The state of a ProcessHost. Only its own files include this, since Asio is slow to compile.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <future>
#include <map>

#include "runtime/container/memory_groups.h"
#include "runtime/os/fd.h"
#include "runtime/process/cgroup.h"
#include "runtime/process/entry.h"
#include "runtime/process/pacer.h"
#include "runtime/process/ports.h"
#include "runtime/process/preparation.h"
#include "runtime/process/process_host.h"
#include "runtime/process/shim_socket.h"

namespace hs {

namespace asio = boost::asio;

class ProcessHost::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& io, ProcessHostOptions options, std::function<void(Input)> report);
  void Shutdown();
  std::shared_ptr<ContainerRunner> containers() const { return containers_; }
  std::shared_ptr<ProcessBinds> binds() const { return binds_; }
  std::vector<std::string> UsersOf(const std::string& volume) const { return UsersIn(entries_, volume); }
  void Pace(std::function<void()> end) { ends_.Do(std::move(end)); }
  const ServiceSpec* SpecOf(ReplicaId id) const;
  std::vector<RunningReplica> Running() const { return RunningIn(entries_); }
  Endpoint ShimPort() const;
  void SetDoorUrl(std::string url) { options_.door_url = std::move(url); }
  std::string Containment() const { return cgroups_.Describe(); }
  std::string WeakContainment() const { return cgroups_.Works() ? "" : cgroups_.Describe(); }
  std::filesystem::path LogDir(ReplicaId id) const;

  // host_adopted.cc
  std::vector<AdoptedReplica> Scan(std::vector<std::string>* problems);

  // host_starts.cc
  void Start(StartReplica order);
  void Prepare(const StartReplica& order, const std::shared_ptr<const ServiceSpec>& asked);

  // host_ends.cc
  void Signal(const SignalReplica& order);
  void Kill(ReplicaId id);
  void Evict(ReplicaId id, pid_t shim, const std::string& cause);
  void CountMemoryKills();
  void Forget(ReplicaId id);
  void Abandon();
  void ContinueShims();

  // host_probes.cc
  void CompareData(const ProbeReplica& order);
  void Probe(const ProbeReplica& order);
  bool HasOwnNetwork(const ReplicaEntry& entry) const;

  // host_commands.cc
  Result<const ReplicaEntry*> Enterable(ReplicaId id) const;
  Result<ReplicaAccess> AccessTo(ReplicaId id) const;
  Result<SpawnRequest> ExecRequest(ReplicaId id, const std::vector<std::string>& command,
                                   const std::string& user, bool terminal,
                                   const std::vector<std::string>& variables,
                                   const std::string& directory) const;

 private:
  static constexpr std::chrono::seconds kReachableWait{5};
  static constexpr std::size_t kEndsAtOnce = 8;  // processes that are told to end between two pauses
  static constexpr Duration kEndsPause = 5ms;
  static constexpr Duration kAdmitPause = 50ms;
  static constexpr std::size_t kPreparedAtOnce = 4;  // each with a time limit (BundleStore)

  ReplicaEntry* Find(ReplicaId id);
  void Report(Input input);
  void ReportAll(std::vector<Input> news);
  void FollowSpec(ReplicaId id, ReplicaEntry& entry) const;
  const std::string& UserOf(const ServiceSpec& spec) const;

  // host_adopted.cc
  std::string Adopt(ReplicaId id, std::vector<AdoptedReplica>& found);
  bool WatchAdopted(ReplicaId id, ReplicaEntry& entry);

  // host_starts.cc
  void Launch(ReplicaId id, Prepared& prepared);
  Result<SpawnRequest> RequestFor(ReplicaId id, ReplicaEntry& entry, Prepared& prepared);
  IpAddress HostAddress() const;
  int OpenShimSocket();
  bool GiveAddress(ReplicaEntry& entry, const ContainerNetwork& network);
  void ReadStatus(ReplicaId id, ReplicaEntry& entry);
  void StatusComplete(ReplicaId id, ReplicaEntry& entry);
  void NotStarted(ReplicaId id, ReplicaEntry& entry, const std::string& why, ReasonCode code = {});

  // host_ends.cc
  bool Watch(ReplicaId id, ReplicaEntry& entry);
  void RemoveGroup(ReplicaId id, ReplicaEntry& entry);
  void AwaitEnd(ReplicaId id, ReplicaEntry& entry);
  void ShimEnded(ReplicaId id);

  // host_probes.cc
  SpawnRequest CheckInContainer(const ProbeReplica& order, const ReplicaEntry& entry);

  asio::io_context& io_;
  ProcessHostOptions options_;
  std::function<void(Input)> report_;
  CgroupTree cgroups_;
  PortRange ports_;
  std::map<ReplicaId, std::unique_ptr<ReplicaEntry>> entries_;
  Pacer ends_{io_, kEndsAtOnce, kEndsPause};
  bool closed_ = false;
  SharedGroupKills shared_kills_;
  Fd shim_copy_;
  ShimSocket shim_socket_;
  std::shared_ptr<ContainerRunner> containers_;
  std::shared_ptr<ProcessBinds> binds_;
  std::vector<std::shared_future<void>> detaching_;  // of replicas that were forgotten
  asio::thread_pool disk_{kPreparedAtOnce};
  asio::thread_pool layers_{kPreparedAtOnce};  // unpacks them
  asio::thread_pool syncing_{1};               // waits for the disk to have what was unpacked
};

}  // namespace hs
