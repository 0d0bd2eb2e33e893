// Lists everything that can be wrong with a cluster, with its severity and its patience.
//
// docs/CONDITIONS.md is generated from this table. Names and keys are released: scripts and silences use them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/time.h"
#include "core/model/severity.h"

namespace hs {

// Among the conditions of one subject, an earlier type is the cause of a later one.
enum class ConditionType : std::uint8_t {
  // Boxes.
  kBoxRebooting,
  kBoxOff,
  kBoxFrozen,
  kDiskHangs,
  kBoxLost,
  kUnsupervised,
  kObjectsOffline,
  kDiskFails,
  kDiskLow,
  kBoxMemory,
  kDoorSheds,
  kNextKernel,
  kSyslogOverdue,
  kDrainOverdue,
  kObjectsShort,
  kBackingFails,
  kBoxTrouble,
  // Volumes.
  kMirrorHeld,
  kMirrorStuck,
  kMirrorUnattended,
  kMirrorDiffers,
  kMirrorFileSystem,
  kUnprotected,
  kMirrorPostponed,
  kWritesLost,
  // Services.
  kVersionWorse,
  kMemoryKill,
  kCrashLoop,
  kServiceDown,
  kServiceStarting,
  kServiceHangs,
  kRequestsFail,
  kReplicasFail,
  kRolledBack,
  kRolloutFailed,
  kReplicaCrashes,
  kServiceDegraded,
  kReplicasStarting,
  kReplicaEjected,
  kPathFails,
  kDoorFails,
  kRouteMistake,
  kScalingFutile,
  kScalingPaused,
  kRunFailed,
  kRunOverdue,
  kBackupFailed,
  kBackupOverdue,
  kBackupTestFailed,
  kBackupTestOverdue,
  kRepositoryFails,
  // Other subjects.
  kCertificateInvalid,
  kCertificateExpiring,
  kAddressFails,
  kPoolFails,
  kEngineDown,
  kTokenExpiring,
  kClusterBackupFails,
  kNotifyFails,
};

enum class SubjectKind : std::uint8_t {
  kBox,
  kVolume,
  kService,
  kHost,
  kAddress,
  kPool,
  kEngine,
  kToken,
  kDestination
};
const char* ToString(SubjectKind kind);

// Which other conditions a condition is the cause of.
enum class Explains : std::uint8_t {
  kNothing,
  kOwn,         // later types of the same subject
  kDependents,  // those too, and the conditions of what needs the subject
};

struct ConditionRow {
  ConditionType type;
  std::string_view name;
  std::string_view key;  // The key of an alert is KEY/SUBJECT. Types with one key are stages of one problem.
  SubjectKind subject;
  Severity severity;
  Duration patience;  // The condition must last this long before an alert is sent.
  Explains explains;
  bool follows;              // Another condition can be its cause.
  std::string_view meaning;  // for the manual
};

// The rows are in the order of ConditionType.
std::span<const ConditionRow> ConditionTable();
inline const ConditionRow& RowOf(ConditionType type) {
  return ConditionTable()[static_cast<std::size_t>(type)];
}
std::optional<ConditionType> ConditionTypeNamed(std::string_view name);

// What a person asked for, such as a reboot or a start, may take this long.
inline constexpr Duration kPlannedPatience = 10min;

}  // namespace hs
