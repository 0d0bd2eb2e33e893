// What a ProcessHost knows of one replica. For the files of that class alone: asio is slow to compile.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/jobs/job.h"
#include "core/model/places.h"
#include "core/model/workload.h"
#include "runtime/container/groups.h"
#include "runtime/container/secrets.h"
#include "runtime/os/clock.h"
#include "runtime/process/cgroup.h"
#include "runtime/process/data_record.h"
#include "runtime/process/launch.h"
#include "runtime/process/listeners.h"
#include "runtime/process/memory_kills.h"
#include "runtime/process/process_host.h"
#include "runtime/process/replica_dir.h"
#include "runtime/process/run_as.h"

namespace hs {

using Pipe = boost::asio::posix::stream_descriptor;

struct ReplicaEntry {
  ReplicaEntry(ReplicaDir the_dir, ReplicaId id) : dir(std::move(the_dir)), memory_kills(dir, id) {}

  // The total time in which a health probe has run.
  Duration Probed() const {
    return probing_since == kNever ? probed : probed + (MonotonicNow() - probing_since);
  }
  void SetProbing(bool probing) {
    probed = Probed();
    probing_since = probing ? MonotonicNow() : kNever;
  }

  ReplicaDir dir;
  MemoryKillCount memory_kills;
  std::optional<DataRecord> data;  // as it was before the first start
  ServiceSpec spec;
  Endpoint address;
  RunAs run_as;
  std::filesystem::path cgroup;
  ShimPids pids;
  std::uint32_t restarts = 0;
  std::optional<double> health_s;                          // of the last good probe of this run
  std::chrono::steady_clock::time_point may_wait_until{};  // with its first good probe, see `reachable`
  bool busy = false;                                       // being prepared, or its shim lives
  bool started = false;      // ReplicaStarted was told, now or by an earlier agent
  bool told_to_end = false;  // in this run
  bool forget = false;
  bool needs_shim_port = false;     // HoldsShimPort() of the spec that was asked for
  bool lacks_shim_port = false;     // it needs that, and its last shim does not hold it
  std::function<void()> end_check;  // its last health check, should that still run
  std::unique_ptr<Pipe> shim_end;   // the shim's pidfd
  std::unique_ptr<Pipe> status;     // what the shim says of the start
  std::array<char, 512> status_chunk{};
  std::string status_text;
  Duration probed{};  // without the probe that runs
  Time probing_since = kNever;
  WrongPortFinder wrong_port;
};

inline std::vector<std::string> UsersIn(const std::map<ReplicaId, std::unique_ptr<ReplicaEntry>>& entries,
                                        const std::string& volume) {
  std::vector<std::string> users;
  for (const auto& [id, entry] : entries) {
    if (MountsVolume(entry->spec, volume) && entry->busy) users.push_back(ReplicaName(entry->spec.name, id));
  }
  return users;
}

inline std::vector<RunningReplica> RunningIn(
    const std::map<ReplicaId, std::unique_ptr<ReplicaEntry>>& entries) {
  std::vector<RunningReplica> running;
  for (const auto& [id, entry] : entries) {
    if (!entry->started) continue;
    running.push_back({id, entry->spec.name, entry->cgroup, entry->pids, entry->restarts, entry->health_s,
                       entry->address, entry->spec.reserve.memory_bytes, entry->Probed()});
  }
  return running;
}

// What the box runs for a service. For one with x-job that is what drives its job (launch.cc), as the agent's user and
// with nothing of the service's environment.
inline std::shared_ptr<const ServiceSpec> HostedSpec(std::shared_ptr<const ServiceSpec> spec) {
  if (JobWords(spec->command) == 0) return spec;
  ServiceSpec driver;
  driver.name = spec->name;
  driver.command = {std::string(kJobCommand)};
  driver.user = std::to_string(geteuid());
  return std::make_shared<const ServiceSpec>(std::move(driver));
}

// Removes what a plain process without limits had, after its end.
inline void ClearProcess(const NodeId& node, ReplicaId id, const ReplicaEntry& entry) {
  CgroupTree::Remove(entry.cgroup);
  std::error_code ignored;
  std::filesystem::remove_all(SecretsFolder(node, id), ignored);
}

inline LaunchPlace PlaceOf(const ProcessHostOptions& options, ReplicaId id, const ReplicaEntry& entry) {
  return {options.shim,
          entry.dir.path(),
          entry.run_as,
          entry.cgroup,
          options.open_files,
          {id, entry.address, options.door_url, options.node_name, options.variables(entry.spec)},
          SecretsRootOf(options.node),
          GroupOf(options.node, id),
          entry.pids.shim.pid};
}

}  // namespace hs
