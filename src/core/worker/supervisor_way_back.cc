// Proves that a version which does not start has left its data as the old version did (core/model/way_back.h).
//
// The proof lives in memory. After a restart of the agent there is none, and the new version stays.
#include <algorithm>

#include "core/jobs/job.h"
#include "core/model/migration.h"
#include "core/model/way_back.h"
#include "core/worker/supervisor.h"

namespace hs {
namespace {

// After a longer gap the data may have been on another box, under another version.
constexpr Duration kSuccessorWithin = 30s;
// Without a health check a replica counts as running after 1 s, although it may still be starting.
constexpr Duration kStartIsOverAfter = 10s;
constexpr std::uint32_t kRestartsBeforeComparison = 3;
// No process may write while the files are compared and the controller acts on the result.
constexpr Duration kComparisonPause = 15s;

SpecHash HashWithoutRestarts(ServiceSpec spec) {
  spec.generation = 0;
  spec.follows = 0;
  return HashOf(spec);
}

}  // namespace

ServiceRules RulesOfServices(const std::vector<DesiredService>& services) {
  ServiceRules rules;
  for (const DesiredService& service : services) {
    if (service.on_hold) rules.on_hold.insert(service.spec.name);
    if (GoesBackIfDataUnchanged(service, services)) rules.may_go_back.insert(service.spec.name);
    if (service.spec.restart.when != RestartWhen::kAlways && JobWords(service.spec.command) == 0 &&
        IsMigration(service.spec, services, &DesiredService::spec))
      rules.migrations.insert(service.spec.name);
    if (!service.failed_run.empty()) rules.failed_runs.emplace(service.hash, service.failed_run);
    if (service.replicas > 0 && !service.held) {
      rules.versions[service.spec.name] = {service.hash, std::make_shared<const ServiceSpec>(service.spec),
                                           service.group.box};
    }
  }
  return rules;
}

void Supervisor::FindPredecessor(Now now, Own& own) {
  std::erase_if(predecessors_,
                [&](const auto& entry) { return now.mono - entry.second.ended_at > kSuccessorWithin; });
  const auto found = predecessors_.extract(own.spec.name);
  if (!found || !rules_.may_go_back.contains(own.spec.name)) return;
  const ServiceSpec& former = found.mapped().spec;
  if (HashWithoutRestarts(former) != HashWithoutRestarts(own.spec)) own.status.replaced = HashOf(former);
}

// A version that has served and breaks later is an outage, and no failed rollout.
void Supervisor::CloseWayBackIfProven(Now now, Own& own) {
  if (own.status.state == ReplicaState::kRunning && now.mono - own.up_since >= kStartIsOverAfter)
    own.status.replaced = {};
}

void Supervisor::CompareData(Now now, Own& own) {
  const ReplicaStatus& status = own.status;
  if (!status.replaced || own.data_probe != 0 || own.process != Process::kNone) return;
  const bool has_failed = status.state == ReplicaState::kDone
                              ? status.health == Health::kUnhealthy
                              : status.state == ReplicaState::kBackoff &&
                                    (status.restarts >= kRestartsBeforeComparison || own.slow_starts > 0);
  if (!has_failed || !rules_.may_go_back.contains(own.spec.name) || AbsentFor(own) != nullptr) return;
  own.data_probe = next_probe_number_++;
  own.unpaused_start_at = own.start_at;
  own.start_at = std::max(own.start_at, now.mono + kComparisonPause);
  outputs_.emplace_back(ProbeReplica{status.id, own.data_probe, {}, {}, true});
}

void Supervisor::RecordDataComparison(Own& own, bool unchanged) {
  own.status.data_unchanged = unchanged;
  if (unchanged) return;
  own.status.replaced = {};
  own.start_at = std::min(own.start_at, own.unpaused_start_at);
}

}  // namespace hs
