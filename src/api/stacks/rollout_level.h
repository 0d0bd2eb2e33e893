// Counts the replicas of one service by their version and health, and tells from that how far its rollout has come.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/node/view.h"

namespace hs {

inline constexpr std::uint32_t kRestartsFailed = 3;  // as of a replica that ends a rollout

struct RolloutLevel {
  std::uint32_t healthy = 0;   // of the wanted version
  std::uint32_t starting = 0;  // of the wanted version, not yet healthy
  std::uint32_t older = 0;     // of any other version
  std::uint32_t lasting = 0;   // of these, not ended
  std::uint32_t crashed = 0;   // of those that start: ended again since the deploy, and often before
  std::uint32_t ended = 0;     // of those that start: failed, and not started again
  std::uint32_t failed = 0;    // of those that start: ended since the deploy, and waiting for the next start
  std::uint32_t serving = 0;   // of those of any other version
  std::string trouble;
  bool usual = false;  // `trouble` is what every start looks like
};

RolloutLevel RolloutLevelOf(const NodeView& view, const DesiredService& service, const Stamp& stamp);

// The first service that waits for this one to complete, and cannot do without it; null: none does.
const DesiredService* WaitsForTheEndOf(const NodeView& view, const DesiredService& service);

// A deploy does not wait for replicas above the minimum for which there is no memory.
std::uint32_t ReplicasAwaited(const NodeView& view, const DesiredService& service);

bool IsRolledOut(const NodeView& view, const DesiredService& service, const RolloutLevel& level);

std::string ProgressLineOf(const NodeView& view, const DesiredService& service, const RolloutLevel& level,
                           bool waits);

// Of the wanted version, the one that was restarted most. Null: none has run and is unwell.
const ReplicaStatus* WorstOfVersion(const NodeView& view, const DesiredService& service);

// After a fallback the replica that failed is gone, and the fallback names it.
std::string AilingReplicaOf(const NodeView& view, const DesiredService& service);

// The newest word of a controller on this rollout, if it stopped one of the services after the deploy.
const Event* RolloutStopSince(const NodeView& view, const std::vector<std::string>& subjects,
                              const Stamp& stamp);

// Empty: a replica serves, the old version returns by itself, or the service is new.
std::string DownAfterDeploy(const NodeView& view, const DesiredService& service, const RolloutLevel& level);

}  // namespace hs
