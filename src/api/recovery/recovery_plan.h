// Turns a backup of a cluster into the documents of a new one. Pure functions.
//
// Invariants:
//  1. A document that the new cluster has, or has removed, is never written. So a recovery can be repeated, and
//     undoes no command.
//  2. A stack is written after its secrets and the notes about its volumes. No service can thus start empty
//     beside its backups.
//  3. The new cluster is backed up only after all stacks are deployed, since its backup replaces the lost one's.
#pragma once

#include <string>
#include <vector>

#include "api/routes.h"
#include "core/model/recovery.h"

namespace hs {

// Returns the sentence on a volume without a backup, or one that none of the services mounts.
std::string LossOfVolume(const std::string& volume, const std::vector<ServiceSpec>& services);
// Returns one sentence for each piece of data that the backup would not bring back.
std::vector<std::string> NotCoveredBy(const SavedCluster& saved);

// Adapts the backup to the repository and the keys with which it was opened. The repository may have moved, and
// the credentials may have been replaced. Returns one sentence for each change.
std::vector<std::string> AdaptToRepository(SavedCluster& saved, const std::string& repository,
                                           const std::string& keys);

// Splits the backup into the bodies of POST /v1/recovery, in their order. Each stack is a part of its own.
std::vector<SavedCluster> PartsToRecover(const SavedCluster& saved);

// Returns why a drill could not keep the service from reaching the outside, or an empty string.
std::string WhyNotIsolated(const ServiceSpec& spec);

// Fails if the box that is asked may not open the repository.
Result<void> CheckMayOpen(const NodeView& view, const std::string& repository);
// Fails unless this cluster is new, or is already being recovered from `cluster` in the same way.
Result<void> CheckMayRecover(const NodeView& view, const std::string& cluster, bool drill);

ApiResult PostRecovery(const RouteCall& call);

}  // namespace hs
