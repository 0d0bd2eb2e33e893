#include "core/conditions/condition_types.h"

#include <algorithm>

namespace hs {
namespace condition_table {
namespace {

using enum ConditionType;
using enum Explains;
using enum Severity;
using enum SubjectKind;
constexpr bool kFollows = true, kAlone = false;

// A patience lets the cluster heal what it can: a restart takes up to a minute, and a reboot or a catch-up ten.
// clang-format off
constexpr ConditionRow kRows[] = {
    {kBoxRebooting, "box-rebooting", "box", kBox, kInfo, 1min, kDependents, kAlone,
     "a box shut down cleanly less than 10 minutes ago. What fails because of that is `info` too"},
    {kBoxOff, "box-off", "box", kBox, kInfo, 1min, kDependents, kAlone,
     "a drained box is switched off"},
    {kBoxFrozen, "box-frozen", "box", kBox, kWarning, 0s, kDependents, kAlone,
     "a box [makes no progress](SICKNESS.md#a-box-that-makes-no-progress)"},
    {kDiskHangs, "disk-hangs", "disk", kBox, kWarning, 1min, kDependents, kAlone,
     "the disk of a box completes no writes"},
    {kBoxLost, "box-lost", "box", kBox, kWarning, 1h, kDependents, kFollows,
     "a box does not answer, or has not rejoined after a power cut. The tunable `dead_after` sets the time"},
    {kUnsupervised, "unsupervised", "unsupervised", kBox, kWarning, 10min, kNothing, kFollows,
     "a needed replica runs on a box whose agent does not answer"},
    {kObjectsOffline, "objects-offline", "objects-offline", kBox, kCritical, 10min, kNothing, kFollows,
     "the only copies of [stored objects](DATA.md) are on a box that is offline"},
    {kDiskFails, "disk-fails", "disk", kBox, kCritical, 1min, kDependents, kAlone,
     "the disk of a box is full, read-only or failing"},
    {kDiskLow, "disk-low", "disk", kBox, kWarning, 1min, kNothing, kAlone,
     "a disk or a mirrored volume is nearly full, or will be full soon"},
    {kBoxMemory, "box-memory", "box-memory", kBox, kWarning, 1min, kNothing, kAlone,
     "a box is short of memory"},
    {kDoorSheds, "door-sheds", "door-sheds", kBox, kWarning, 1min, kNothing, kAlone,
     "a box's door [refuses connections](DOOR.md#when-the-door-is-the-limit) for lack of CPU or memory"},
    {kNextKernel, "next-kernel", "kernel", kBox, kWarning, 5min, kNothing, kAlone,
     "the cluster has mirrors, and a box's [next kernel](MIRRORS.md#kernel-updates) lacks DRBD"},
    {kSyslogOverdue, "syslog-overdue", "syslog", kBox, kWarning, 10min, kNothing, kAlone,
     "the syslog receiver takes no lines"},
    {kDrainOverdue, "drain-overdue", "drain", kBox, kWarning, 1h, kNothing, kAlone,
     "a drained box keeps a service, because the service's data is there"},
    {kObjectsShort, "objects-short", "objects", kBox, kWarning, 10min, kNothing, kAlone,
     "stored objects have too few copies"},
    {kBackingFails, "backing-fails", "backing", kBox, kWarning, 10min, kNothing, kAlone,
     "objects cannot be uploaded to their backing store"},
    {kBoxTrouble, "box-trouble", "trouble", kBox, kWarning, 1h, kNothing, kAlone,
     "a box reports another problem, for example with its firewall"},
    {kMirrorHeld, "mirror-held", "mirror-held", kVolume, kCritical, 30s, kDependents, kAlone,
     "writes to a [mirrored volume](MIRRORS.md) are blocked"},
    {kMirrorStuck, "mirror-stuck", "mirror-stuck", kVolume, kWarning, 0s, kNothing, kAlone,
     "a mirror stopped making progress within the last 10 minutes"},
    {kMirrorUnattended, "mirror-unattended", "mirror-unattended", kVolume, kWarning, 10min, kNothing, kAlone,
     "the agent is down on the box that writes to a mirror"},
    {kMirrorDiffers, "mirror-differs", "mirror-differs", kVolume, kWarning, 0s, kNothing, kAlone,
     "the two copies of a mirror differed at their last comparison"},
    {kMirrorFileSystem, "mirror-fs-error", "mirror-fs-error", kVolume, kCritical, 0s, kNothing, kAlone,
     "the file system of a mirror had an error within the last 10 minutes"},
    {kUnprotected, "unprotected", "survival", kVolume, kWarning, 10min, kNothing, kAlone,
     "a service with `x-survive` would not survive the loss of a box"},
    {kMirrorPostponed, "mirror-postponed", "survival", kVolume, kWarning, 10min, kNothing, kAlone,
     "a volume cannot be moved into a mirror, or out of one"},
    {kWritesLost, "writes-lost", "writes-lost", kVolume, kWarning, 0s, kNothing, kAlone,
     "a volume came back from a backup within the last day, because its box was lost"},
    {kVersionWorse, "version-worse", "version", kService, kCritical, 0s, kDependents, kAlone,
     "a new version has more errors or is slower than the old one, and keeps running"},
    {kMemoryKill, "memory-kill", "memory", kService, kWarning, 0s, kOwn, kAlone,
     "a process was killed for lack of memory within the last 10 minutes"},
    {kCrashLoop, "crash-loop", "service", kService, kCritical, 0s, kDependents, kFollows,
     "a replica has crashed 3 times over 30 s or more, and no other replica serves"},
    {kServiceDown, "service-down", "service", kService, kCritical, 1min, kDependents, kFollows,
     "a service has no healthy replica, or cannot write to its volume"},
    {kServiceStarting, "service-starting", "service", kService, kWarning, 10min, kDependents, kFollows,
     "a service has no healthy replica yet, and one has been starting for less than 10 minutes"},
    {kServiceHangs, "service-hangs", "answers", kService, kCritical, 0s, kDependents, kFollows,
     "a service [hangs](SICKNESS.md#a-service-that-fails-or-hangs), which takes 40 to 90 s to detect"},
    {kRequestsFail, "requests-fail", "answers", kService, kCritical, 0s, kDependents, kFollows,
     "a fifth of a service's requests fail or are refused, which takes 40 to 90 s to detect"},
    {kReplicasFail, "replicas-fail", "answers", kService, kCritical, 2min, kDependents, kFollows,
     "most replicas of a service answer with errors"},
    {kRolledBack, "rolled-back", "version", kService, kWarning, 0s, kNothing, kAlone,
     "a new version was rolled back because of its errors or its slow responses"},
    {kRolloutFailed, "rollout-failed", "rollout", kService, kWarning, 10min, kNothing, kFollows,
     "the version of the last deploy did not become healthy"},
    {kReplicaCrashes, "replica-crashes", "service", kService, kWarning, 0s, kNothing, kFollows,
     "a replica keeps crashing, and another one serves"},
    {kServiceDegraded, "service-degraded", "service", kService, kWarning, 1min, kNothing, kFollows,
     "a service runs with too few healthy replicas"},
    {kReplicasStarting, "replicas-starting", "service", kService, kWarning, 10min, kNothing, kFollows,
     "a service runs with too few healthy replicas, and further ones are starting"},
    {kReplicaEjected, "replica-ejected", "answers", kService, kWarning, 2min, kNothing, kFollows,
     "a replica is [ejected](SICKNESS.md#a-replica-that-fails-or-is-slow) for errors or slow responses"},
    {kPathFails, "path-fails", "path", kService, kWarning, 0s, kNothing, kFollows,
     "the requests to one path of a service have kept failing for some minutes"},
    {kDoorFails, "door-fails", "door", kService, kCritical, 90s, kNothing, kFollows,
     "a box's [door](DOOR.md) cannot serve a published service"},
    {kRouteMistake, "route-mistake", "route", kService, kWarning, 10min, kNothing, kAlone,
     "a route or a published port does not lead to its healthy service"},
    {kScalingFutile, "scaling-futile", "bottleneck", kService, kWarning, 5min, kNothing, kFollows,
     "a service is overloaded, and [more replicas do not help](SCALING.md#when-more-replicas-do-not-help)"},
    {kScalingPaused, "scaling-paused", "scaling", kService, kWarning, 10min, kNothing, kFollows,
     "the metric that `x-scale` follows is not reported"},
    {kRunFailed, "run-failed", "run", kService, kWarning, 0s, kNothing, kFollows,
     "the last run of a cron job failed after all retries, or reached its `timeout`"},
    {kRunOverdue, "run-overdue", "run", kService, kWarning, 1min, kNothing, kFollows,
     "a run of a cron job cannot start, or has not ended although two later runs were due"},
    {kBackupFailed, "backup-failed", "copy", kService, kWarning, 1min, kNothing, kFollows,
     "the last backup of a volume failed, or all its backups are gone"},
    {kBackupOverdue, "backup-overdue", "copy", kService, kWarning, 1min, kNothing, kFollows,
     "the newest good backup of a volume is older than three intervals (`every`), and than 2 minutes"},
    {kBackupTestFailed, "backup-test-failed", "backup-test", kService, kWarning, 0s, kNothing, kAlone,
     "a scheduled restore test failed"},
    {kBackupTestOverdue, "backup-test-overdue", "backup-test", kService, kWarning, 10min, kNothing, kFollows,
     "no restore test has had a result for three intervals (`test`), or for 14 days by default"},
    {kRepositoryFails, "repository-fails", "repository", kService, kWarning, 0s, kNothing, kAlone,
     "a restic repository is [damaged](BACKUPS.md#a-damaged-repository), or cannot be checked or pruned"},
    {kCertificateInvalid, "certificate-invalid", "certificate", kHost, kCritical, 10min, kNothing, kAlone,
     "a host has no valid certificate"},
    {kCertificateExpiring, "certificate-expiring", "certificate", kHost, kWarning, 10min, kNothing, kAlone,
     "a certificate cannot be renewed, or ends within 21 days and a sixth of its lifetime"},
    {kAddressFails, "address-fails", "address", kAddress, kCritical, 1min, kNothing, kAlone,
     "no box holds a floating address, or the command that moves it fails"},
    {kPoolFails, "pool-fails", "pool", kPool, kWarning, 1min, kNothing, kAlone,
     "a [pool](POOLS.md) cannot order or delete a machine"},
    {kEngineDown, "engine-down", "engine", kEngine, kWarning, 10min, kNothing, kAlone,
     "etcd or the message bus is unavailable"},
    {kTokenExpiring, "token-expiring", "token", kToken, kWarning, 0s, kNothing, kAlone,
     "a named API token with a lifetime of 28 days or more ends within 7 days"},
    {kClusterBackupFails, "cluster-backup-fails", "cluster-backup", kDestination, kWarning, 10min, kNothing, kAlone,
     "the [backup of the cluster](RECOVERY.md) fails or is three days old, or its repository cannot be maintained"},
    {kNotifyFails, "notify-fails", "notify", kDestination, kWarning, 10min, kNothing, kAlone,
     "a destination does not accept alerts or heartbeats"},
};
// clang-format on

constexpr bool HasOneRowForEachType() {
  for (std::size_t i = 0; i < std::size(kRows); ++i) {
    if (static_cast<std::size_t>(kRows[i].type) != i) return false;
  }
  return std::end(kRows)[-1].type == kNotifyFails;
}
static_assert(HasOneRowForEachType());

}  // namespace
}  // namespace condition_table

std::span<const ConditionRow> ConditionTable() { return condition_table::kRows; }

std::optional<ConditionType> ConditionTypeNamed(std::string_view name) {
  const auto row = std::ranges::find(ConditionTable(), name, &ConditionRow::name);
  return row == ConditionTable().end() ? std::nullopt : std::optional(row->type);
}

const char* ToString(SubjectKind kind) {
  constexpr const char* kNames[] = {"box",  "volume", "service", "host",       "address",
                                    "pool", "engine", "token",   "destination"};
  return kNames[static_cast<std::size_t>(kind)];
}

}  // namespace hs
