// What this node says of itself on the board, and what only it can know of that: its door, its roles, its troubles.
//
// One poisoned word must not keep others away: what this node could not read was left out where it came in, and is
// told here for 10 minutes after it was last met, so that people know of it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/model/report.h"

namespace hs {

class OwnReport {
 public:
  explicit OwnReport(std::string containment) : containment_(std::move(containment)) {}

  // Each returns whether that is news.
  bool SetDoorError(const std::string& error, const std::vector<std::string>& services = {});
  bool AddTrouble(Time now, const std::string& words);
  bool EndTroubles(Time now);
  // Each replaces its whole list, and returns the troubles that are new in it.
  std::vector<Condition> SetSiteTroubles(const std::vector<Condition>& all) {
    return Replace(site_troubles_, all);
  }
  std::vector<Condition> SetBoxTroubles(const std::vector<Condition>& all) {
    return Replace(box_troubles_, all);
  }
  void TakeRole(RoleHeld held) { roles_[held.role] = std::move(held); }
  void DropRole(Role role) { roles_.erase(role); }
  void SetMirrors(std::vector<MirrorStatus> mirrors) { mirrors_ = std::move(mirrors); }
  void SetEngines(std::vector<EngineStatus> engines) { engines_ = std::move(engines); }

  // `report`: replicas, plan, bundles and allotments, and the troubles of others' telling. Nothing when all is as
  // it was last said.
  std::optional<NodeReport> Complete(NodeReport report);

  const std::vector<Condition>& box_troubles() const { return box_troubles_; }
  Time NextDeadline() const { return troubles_at_; }

 private:
  static std::vector<Condition> Replace(std::vector<Condition>& list, std::vector<Condition> all);

  const std::string containment_;
  std::string door_error_;
  std::vector<std::string> door_services_;
  std::map<Role, RoleHeld> roles_;
  std::vector<MirrorStatus> mirrors_;
  std::vector<EngineStatus> engines_;
  std::vector<Condition> site_troubles_;
  std::vector<Condition> box_troubles_;
  std::map<std::string, Time> troubles_;  // until when each is told
  Time troubles_at_ = kNever;             // the first of them ends
  std::optional<NodeReport> said_;
};

}  // namespace hs
