// Decides when to send alerts. A problem causes one alert once it has persisted long enough, and one when it
// is resolved.
//
// Invariants:
//  1. An alert is sent only after this node has seen the problem for Alert::patience. A problem that recurs
//     within kAllClear counts as the same one, so a crash loop causes an alert.
//  2. Step repeats a message until it is recorded as delivered, and never afterwards.
//  3. A resolution is sent only for an alert that was sent, after the problem has been absent for kAllClear.
//
// The caller stores the sent alerts where the next controller finds them. The tracker remembers only how long
// each problem has been present or absent. A problem that already exists at the first Step is timed from
// Alert::since_ms, or from this node's start if that is later. So problems that clear seconds after a long
// power cut cause no alerts.
//
// The tracker ignores silences and changes of severity, which alert_outbox.h handles.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/model/severity.h"

namespace hs {

inline constexpr Duration kAllClear = 60s;

// A current problem that an operator has to fix.
struct Alert {
  std::string key;     // Identifies the problem for as long as it lasts, such as "service/web".
  std::string title;   // A summary, such as "web: 0 of 3 replicas are healthy".
  std::string cause;   // Explains the problem in one sentence.
  std::string advice;  // what a person can do; may be empty
  WallMs since_ms = 0;
  Duration patience = 60s;  // The problem must last this long before an alert is sent.
  Severity severity = Severity::kWarning;
  std::string type = {};                // the name of the condition's type, such as "service-down"
  std::string subject = {};             // the service, box, volume or host that the problem concerns
  std::vector<std::string> hurts = {};  // the subjects of the conditions that this problem causes
  bool is_silenced = false;             // A `notify silence` covers the problem.
};

struct ToldAlert {
  std::string key;
  std::string title;
  WallMs since_ms = 0;
  Severity severity = Severity::kWarning;  // the highest that was sent
  std::string type = {};
  std::string subject = {};
  // The names of the addresses that accepted the alert. It is empty if an older release sent the alert.
  std::vector<std::string> recipients = {};
  std::vector<std::string> owed = {};   // the addresses that still lack the newest message about this problem
  std::optional<WallMs> ended_ms = {};  // Set once an address has accepted the resolution.
  friend bool operator==(const ToldAlert&, const ToldAlert&) = default;
};

struct AlertMessage {
  enum class Kind : std::uint8_t { kBegun, kEnded, kTest };
  Kind kind = Kind::kBegun;
  ToldAlert alert;
  std::string cause;                    // Set only in the message that announces a new problem.
  std::string advice;                   // Set only in the message that announces a new problem.
  WallMs at_ms = 0;                     // For a resolved problem, this is when the problem was last seen.
  std::vector<std::string> hurts = {};  // Set only in the message that announces a new problem.
};

class AlertTracker {
 public:
  // `awake_since` is when this node began to observe the cluster.
  explicit AlertTracker(Time awake_since) : awake_since_(awake_since) {}

  // Returns the messages to send now. The keys in `alerts` must be unique.
  std::vector<AlertMessage> Step(Time now, WallMs wall_ms, const std::vector<Alert>& alerts,
                                 const std::vector<ToldAlert>& told);

 private:
  struct Seen {
    // While the problem is present, this is when it was last seen. Afterwards, it is when the problem was
    // first found to be gone.
    Time at;
    Duration lasted{};  // the total time for which the problem was present
    bool there = true;
  };
  Time awake_since_;
  bool opened_ = false;  // Step has been called.
  std::map<std::string, Seen> seen_;
  // The alerts that were sent and whose problem has since disappeared. Maps each alert's key to the time of
  // that disappearance, by the monotonic clock and by the wall clock.
  std::map<std::string, std::pair<Time, WallMs>> missed_;
};

}  // namespace hs
