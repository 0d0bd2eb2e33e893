// What a message means, for programs. A decision reads the code, and only people read the sentence beside it.
//
// A message needs a code only if a decision depends on it. Released versions send no codes, and wire/released derives them.
// Those versions match our sentences in turn, so the ones that wire/released knows keep their wording.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hs {

// The numbers travel between boxes and lie on disks: add at the end. A comment names Reason::about, then Reason::other.
enum class ReasonCode : std::uint8_t {
  kNone = 0,
  // Replicas and engines.
  kPortRefuses = 1,
  kDeviceMissing = 2,
  kProgramMissing = 3,
  // Mirrors (core/model/mirror_postponed.h).
  kStaysPlain = 4,
  kStaysMirrored = 5,
  // Events.
  kShimPortRefuses = 6,  // the name of the box
  kVolumeBackup = 7,     // the volume that is backed up or restored; the backup that it came back from
  kReplicaFailed = 8,    // the replica that stopped a rollout
  kReplicaEnded = 9,     // how it ended, for people
  kJobEnded = 10,        // the job's id
  // Troubles of a box.
  kDiskFault = 11,
  kDiskLow = 12,
  kCertificate = 13,          // the host; the time of the next order in ms, if one is planned
  kDeviceFile = 14,           // a CDI file cannot be used
  kVolumeUnprotected = 15,    // the volume
  kAddressTrouble = 16,       // the floating address
  kAddressShared = 17,        // the same; this box holds it, and so does a machine outside the cluster
  kAddressCommandFails = 18,  // the same
  kDrainedKeeps = 19,         // a drained box cannot give a service away
  // Errors of a door.
  kDoorDown = 20,     // HAProxy hangs, or another program has the door's port
  kDoorService = 21,  // the only service that is affected
  // What keeps a cluster from being steady.
  kServiceWaits = 22,  // the service; the service that it waits for, if any
  kBoxAwaited = 23,    // the box's name
  // Jobs.
  kExtraLine = 24,  // a worker printed more lines than it got tasks
  // Answers of the API.
  kLosesRequests = 25,
  kRemovedAlready = 26,
  kMountsUnconfirmed = 27,
  kRequestUnknown = 28,  // the box is too old for it
  // Events.
  kRunFailed = 29,   // a replica that is not restarted ended without success
  kBackupGone = 30,  // the volume
  // Compose files.
  kTooManyNodes = 31,  // the file as a whole is too large, whichever line the error names
  // Mirrors (core/model/mirror_postponed.h).
  kImportPending = 32,
  kCopiesIn = 33,
  kCopiesOut = 34,
  // Memory.
  kMemoryKill = 35,   // an event: the service of which a process was killed
  kMemoryShort = 36,  // a trouble of a box
  // Disk space.
  kDiskFills = 37,  // a trouble of a box: the volume or path; empty for the disk of the data directory
  kRoomMade = 38,   // an event: something was deleted to make room for a release
  // What keeps a cluster from being steady, and events.
  kVersionCompared = 39,  // the service whose new version is compared with the old one; that version's hash
  // Troubles of a box.
  kNextKernel = 40,  // the release of the kernel that boots next, which cannot keep the box's mirrors
  kNoWayOut = 41,    // its containers do not reach the outside
  // A status or an event of a mirror.
  kNoProgress = 42,  // its device or its program is stuck
  // A replica that passes its health check.
  kListensElsewhere = 43,  // its route or a published port leads to a port that is closed
  // Events.
  kRecordEnded = 44,    // an agent started again: the time in ms of the last entry in its box's record
  kFailingFor = 45,     // the milliseconds since a failure began or an alert ended; the alert's title
  kSlowStart = 46,      // a replica fails its health check while it is still starting
  kStopCancelled = 47,  // as kReplicaEnded, for a replica that was stopped and is needed again
  // Troubles of a box.
  kSyslogAway = 48,  // the syslog receiver takes no lines
  kPathFails = 49,   // the service; the path whose requests fail
  // Events.
  kRunTimedOut = 50,  // a scheduled run was stopped at its x-cron.timeout
  kWritesLost =
      51,  // the volume that came back from a backup; the milliseconds of writes that the backup lacks
  kStoppedFor = 52,  // a replica was stopped on purpose: "restore", "deploy" or "command"
  // Overload.
  kScalingFutile = 53,  // more replicas brought no more answers: the service; what it waits for, if known
  kDoorSheds = 54,      // a door refuses connections for lack of CPU or memory
};

// A number or name of a later release gives kNone.
ReasonCode ReasonCodeOf(std::uint64_t number);
ReasonCode ReasonCodeNamed(std::string_view name);
std::string_view ToString(ReasonCode code);  // as in JSON: "port-refuses"; empty for kNone

struct Reason {
  ReasonCode code = ReasonCode::kNone;
  std::string about = {};
  std::string other = {};

  explicit operator bool() const { return code != ReasonCode::kNone; }
  bool Is(ReasonCode wanted, std::string_view subject) const { return code == wanted && about == subject; }
  friend auto operator<=>(const Reason&, const Reason&) = default;
};

// A state that lasts, such as a trouble of a box. A plain sentence converts to one without a code.
struct Condition {
  Condition(std::string text = {}, Reason why = {}) : message(std::move(text)), reason(std::move(why)) {}
  Condition(const char* text) : message(text) {}

  std::string message;
  Reason reason;
  friend auto operator<=>(const Condition&, const Condition&) = default;
};

std::vector<std::string> MessagesOf(const std::vector<Condition>& conditions);

}  // namespace hs
