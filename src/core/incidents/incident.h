// Groups events into incidents: one for each cause, with all of its consequences.
//
// The rules read the kinds, subjects, times and reason codes of events, never their sentences. Incidents are
// computed for each question and are not stored. No decision reads them. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/incidents/bursts.h"
#include "core/model/event.h"

namespace hs::incidents {

// Events this close together count as simultaneous. A consequence may be reported up to this long before its
// cause.
inline constexpr WallMs kTogetherMs = 5000;
// A service may notice the failure of its dependency this late.
inline constexpr WallMs kKnockOnMs = 60'000;

// The causes are grouped by the kind of their subject. If several causes of one group apply, the first in
// this list counts as the root cause.
enum class Cause : std::uint8_t {
  // The following causes concern boxes.
  kClusterDown,
  kShutdown,
  kPartition,
  kBoxSilent,
  kBoxDown,
  kAgentDown,
  kDisk,
  kLink,
  kDoor,
  kDoorSheds,
  // This cause concerns a volume.
  kMirror,
  // The following causes concern a service.
  kBadVersion,
  kMemory,
  kUnhealthy,
  kCrash,
  kRunFailed,
  kSickReplica,
  kOverload,
  kRequestsFail,
  kShortage,
  kStopped,  // The subject was stopped on purpose, and a service failed because of that.
  kBackup,
  kWritesLost,  // A volume came back from a backup, and no incident of its former box is recorded.
  // This cause concerns a job or the job's service.
  kJob,
  // An alert was raised that no other incident explains. The incident has the alert's subject.
  kAlert,
};
inline bool IsAboutBoxes(Cause cause) { return cause < Cause::kMirror; }

// The cluster's automatic response to an incident. If several apply to a service, the last in this list is
// reported.
enum class Remedy : std::uint8_t { kNone, kEjected, kRestarted, kReplaced, kFailedOver, kRolledBack };

// What an incident did to one service.
struct Impact {
  Remedy remedy = Remedy::kNone;
  WallMs at_ms = 0;        // When the cluster last began its automatic response.
  std::string replica{};   // The name of the last affected replica.
  std::uint32_t lost = 0;  // the number of replicas that need a replacement
  std::optional<WallMs> recovered_ms{};
};

// kCopy is any other transfer of a volume, such as an export or a move.
enum class StopPurpose : std::uint8_t { kCopy, kBackup, kRestore, kDeploy, kCommand };

// A volume that came back from a backup on another box.
struct LostWrites {
  std::string volume;
  std::string box;         // the former box, which keeps its copy
  std::string backup;      // the name of the backup that was restored
  WallMs planned_ms = 0;   // the age, at the loss of the box, of the newest backup that the controller knew
  WallMs restored_ms = 0;  // when the restore ended
};

struct Incident {
  Cause cause = Cause::kCrash;
  std::set<std::string> subjects{};
  WallMs begin_ms = 0;
  WallMs last_ms = 0;              // The time of the incident's last event, not counting recoveries.
  std::optional<WallMs> end_ms{};  // Unset if the incident is ongoing, or if its end was not recorded.
  bool ongoing = false;
  std::uint32_t count = 1;                   // how often the cause occurred
  std::string detail{};                      // The message of the event that shows the cause.
  std::map<std::string, Impact> services{};  // The impact on each service, by the service's name.
  // The affected boxes, links or replicas for which no recovery event has been seen.
  std::set<std::string> unresolved{};
  bool requests_fail = false;   // The incident caused a service to fail requests or to hang.
  WallMs failing_until_ms = 0;  // When the last service stopped failing requests because of this incident.
  // The key and title of the related alert. They are set if the incident began with an alert, or if its cause
  // is kShortage and an alert was raised for it.
  std::string alert_key{}, alert_title{};
  std::vector<LostWrites> lost_writes{};
  // The following fields are set only if the cause is kStopped.
  StopPurpose purpose = StopPurpose::kCopy;
  std::map<std::string, std::map<Cause, std::uint32_t>> failures{};  // how often each service failed, and how
};

// The state of the cluster at the time of the query.
struct Present {
  WallMs now_ms = 0;
  std::set<std::string> replicas;
  std::set<std::string> cron_jobs;
  std::map<std::string, std::string> stacks;  // Maps each service to its stack.
  std::map<std::string, std::string> alerts;  // Maps the key of each current alert to its advice.
  std::map<NodeId, std::string> boxes;
  std::set<std::string> kept_boxes;  // The boxes that have neither left nor been removed.
  std::set<std::string> absent_boxes;
  std::set<std::string> failed_disks;  // The names of the boxes whose disk has failed.
  std::set<std::string> failed_doors;
  std::set<std::string> shedding_doors;
  std::set<std::string> degraded_volumes;
  std::set<std::set<std::string>> detours;  // pairs of boxes that have no direct link
  // For each service with a problem, holds when the problem began.
  std::map<std::string, WallMs> troubled_since_ms;
  std::set<std::string> failed_backups;  // The services with an alert about a backup or a backup test.
  std::map<std::string, std::set<std::string>> dependencies;
  std::map<std::string, std::set<std::string>> users_of_volume;

  std::string BoxName(NodeId id) const { return boxes.contains(id) ? boxes.at(id) : id.Short(); }
  bool InOneStack(const std::string& one, const std::string& other) const {
    return stacks.contains(one) && stacks.contains(other) && stacks.at(one) == stacks.at(other);
  }
};

using Events = std::span<const Event* const>;  // oldest first

// Groups the events and bursts into incidents. All three are sorted by start time. The caller may omit routine
// events (record::IsRoutine), except those of the three kinds below. They matter around an outage of the whole
// cluster, and until kRecoveryMaxMs after an incident of kStopped.
std::vector<Incident> Group(Events events, const Present& present, std::span<const Burst> bursts = {});

inline constexpr const char* kPlacementKind = "plan.start";
inline constexpr const char* kRecoveryKind = "replica.running";
inline constexpr const char* kBackupKind = "copy.made";
// A replica that starts later than this after an incident's last event does not count as its recovery.
inline constexpr WallMs kRecoveryMaxMs = 600'000;
// Fills in when each affected service recovered, and derives the incidents' end times. It reads only events
// of kRecoveryKind.
void AddRecoveries(Events events, std::vector<Incident>& incidents);

}  // namespace hs::incidents
