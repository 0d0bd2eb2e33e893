// What rows of services and replicas say beside their counts: image, ports, URLs, age, and whether a rollout failed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/find.h"
#include "api/json.h"
#include "api/stacks/failed_rollouts.h"

namespace hs {

// Looks at the view once for all rows. `view` must outlive it.
class ServiceFacts {
 public:
  explicit ServiceFacts(const NodeView& view);
  void AddTo(json::object& row, const DesiredService& service) const;

 private:
  WallMs VersionSince(const DesiredService& service) const;
  std::vector<std::string> UrlsOf(const ServiceSpec& spec) const;

  const NodeView& view_;
  const Member* door_ = nullptr;  // the box that URLs lead to; null: no box has a door
  std::map<std::string, std::vector<const Document*>> revisions_;  // by stack, the newest first
  std::map<std::string, ReplicaRow> oldest_;                       // replica, by service
  std::set<std::string> failed_;
  std::map<std::string, json::array> conditions_;  // the names of their types, by service
};

// Image and ports of a replica's own version.
class ReplicaVersions {
 public:
  explicit ReplicaVersions(const NodeView& view) : view_(view) {}
  // `service`: null when it was removed.
  void AddTo(json::object& row, const ReplicaStatus& status, const DesiredService* service);

 private:
  const ServiceSpec* VersionOf(const ReplicaStatus& status, const DesiredService& service);

  const NodeView& view_;
  std::set<std::string> stacks_read_;
  std::map<SpecHash, ServiceSpec> versions_;
};

// The key `failed` of the status.
json::array FailedRolloutsJson(const NodeView& view, const std::vector<FailedRollout>& rollouts);

}  // namespace hs
