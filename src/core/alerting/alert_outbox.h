// Decides which message goes to which destination, and retries failed calls with back-off.
//
// Invariants:
//  1. At most one call to each destination is in progress.
//  2. A message counts as sent once any destination has accepted it. An alert that is resolved earlier is
//     dropped, and so is one that no destination wants.
//  3. An alert goes to the destinations whose lowest severity it reaches. Its resolution goes to those that
//     accepted the alert.
//  4. A sent alert is sent again once it has had a higher severity for a minute, or for Alert::patience if
//     that is shorter. A falling severity sends nothing, and counts as the sent one after ten minutes.
//  5. No call announces a problem while it is silenced. A silence does not affect resolutions.
//  6. A message that one destination has accepted is owed to the others, also by the next leader. The debt
//     ends with a later message about the problem, or after about an hour of failed calls by one leader.
//  7. No call resolves a problem while it is present.
//
// The caller stores ToStore() where the next leader finds it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/alerting/alert_address.h"
#include "core/alerting/alert_tracker.h"
#include "core/model/member.h"

namespace hs {

struct AlertDestination {
  NotifyAddress address;
  Severity severity_min = Severity::kWarning;
};

struct AlertCall {
  std::string id;  // Identifies the message, and is the same for all destinations.
  NotifyAddress address;
  AlertMessage message;
};

class AlertOutbox {
 public:
  // `awake_since` is when this node began to observe the cluster.
  explicit AlertOutbox(Time awake_since) : awake_since_(awake_since) {}

  // Returns the calls to start now. The keys in `alerts` must be unique.
  std::vector<AlertCall> Step(Time now, WallMs wall_ms, const std::vector<AlertDestination>& destinations,
                              const std::vector<Alert>& alerts);
  void RecordResult(Time now, const std::string& id, const std::string& address, bool accepted);
  // Forgets how long problems have lasted, and drops the waiting calls. A call in progress may still succeed.
  void Resign();

  // The alerts that were sent and are not resolved.
  const std::vector<ToldAlert>& sent() const { return sent_; }
  // The same, without those whose resolution is due. A failing destination can hold that back for ever.
  std::vector<ToldAlert> Unresolved() const;
  // sent(), and the resolved alerts whose resolution is still owed.
  std::vector<ToldAlert> ToStore(const MemberTable& members) const;
  void RestoreSent(const std::vector<ToldAlert>& stored);

 private:
  struct QueuedCall {
    AlertCall call;
    unsigned tries = 0;
    Time next{};
    bool under_way = false;
    bool is_muted = false;  // The problem was silenced when it was last seen.
  };
  struct Trackers {
    AlertTracker problems;
    AlertTracker rises;  // Sees only the alerts whose severity is above the one that was sent.
    std::map<std::string, Time> lower_since = {};  // by key, of the alerts whose severity is below it
    std::vector<std::string> resolved = {};        // the keys whose resolution was due in the last Step
  };

  const ToldAlert* FindSent(const std::string& key) const;
  std::vector<AlertMessage> DueMessages(Time now, WallMs wall_ms, const std::vector<Alert>& alerts);
  void RecordFalls(Time now, const std::vector<Alert>& alerts, std::map<std::string, Time>& lower_since);
  bool IsOutdated(const AlertCall& call, const std::vector<AlertMessage>& due) const;
  void Queue(const AlertMessage& message, const std::vector<AlertDestination>& destinations);
  void QueueOwed(AlertMessage message, ToldAlert& entry, const std::vector<AlertDestination>& destinations);
  void QueueCalls(const AlertMessage& message, const std::vector<AlertDestination>& destinations);
  std::vector<AlertCall> StartCalls(Time now, const std::vector<Alert>& alerts);
  void RecordDelivery(const AlertCall& call);
  void EndDebt(const AlertCall& call);

  Time awake_since_;
  std::optional<Trackers> trackers_;  // Set from the first Step until Resign.
  std::vector<ToldAlert> sent_;
  std::vector<ToldAlert> ended_;
  std::vector<QueuedCall> queue_;
};

}  // namespace hs
