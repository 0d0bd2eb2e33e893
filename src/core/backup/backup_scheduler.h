// Runs the backups that x-copies asks for on one box. It creates, uploads and records each backup, deletes
// expired ones, and reports the outcome.
//
// Invariants:
//  1. Volumes take turns, so a volume with a short interval starves no other. A turn that has lasted 20 s lets
//     one for another destination begin, up to three at a time. A volume or a destination never has two.
//  2. A new backup is recorded in the cluster's documents before an older backup is deleted.
//  3. The time of the last backup is read from the stored backups, so another box or a restarted agent can
//     continue the schedule.
//  4. Between backups, the recorded backups are checked against the destinations' listings (backup_audit.h).
//  5. `backup now` succeeds only after a backup that began after the request has been recorded.
//  6. Backups of other clusters neither count nor expire (backup_lineage.h).
//  7. A scheduled backup waits for memory for a limited time, and reports that. `backup now` never waits.
//  8. A restic repository is pruned and checked in a turn of one of its volumes (repository_upkeep.h).
//
// The scheduler has no timers. It acts when the caller passes in the volumes to back up, every few seconds,
// and when a task finishes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/backup/backup_audit.h"
#include "core/backup/backup_lineage.h"
#include "core/backup/backup_request.h"
#include "core/backup/backup_schedule.h"
#include "core/backup/backup_tasks.h"
#include "core/backup/backup_transfer.h"
#include "core/backup/repository_upkeep.h"

namespace hs {

// The scheduler's input for one volume whose backups this box makes or checks.
struct BackupDuty {
  ReplicaId replica;  // The service's replica that serves on this box, or zero if there is none.
  std::string service;
  BackupPlan plan;
  Provenance record = {};  // The description of a backup's origin to store with a backup that begins now.
  bool leased = false;     // The replica is killed when this box is cut off (core/worker/lease.h).
  // The document that records which backup to restore if the volume is lost. `note.box` is zero if the
  // document does not exist yet.
  VolumeDoc note;
  VolumeDoc good;  // Names the newest backup that is known to be in all its locations.
  BackupRequest request;
  // The replica may not be stopped for a backup until it has its turn (backup_turns.h).
  bool awaits_turn = false;
  bool stopped = false;  // An operator has stopped the service, and the volume is on this box.
  // If true, existing backups are checked but no new backup is made, because the volume is being restored or
  // its box is unreachable.
  bool audit_only = false;
  bool sleeps = false;                     // The service scales to zero when it is idle.
  std::uint64_t memory_missing_bytes = 0;  // what the box lacks for this backup (backup_memory.h)
  // The last results for the plan's restic repository (repository_upkeep.h). Without a name: there is none.
  VolumeDoc checked = {};
  VolumeDoc pruned = {};
};
struct BackupDuties {
  std::vector<BackupDuty> duties;
  std::uint32_t cluster_boxes = 1;  // the number of boxes that may store objects, reachable or not
  bool in_greater_part = true;
};
// Discards the scheduler's state for a volume that is set up again on this box. Another box may have made
// backups meanwhile.
struct ForgetBackups {
  std::string volume;
};

class BackupScheduler {
 public:
  using Input = std::variant<BackupDuties, ForgetBackups, BackupTaskDone>;

  explicit BackupScheduler(NodeId self) : self_(self) {}
  BackupOutputs Step(Now now, const Input& input);
  // Returns the scale-to-zero services that must be awake now for a backup.
  std::vector<std::string> Needed(Now now);
  // Returns whether the schedule or a `backup now` request calls for a backup.
  bool IsBackupDue(Now now, const BackupPlan& plan) const;
  bool IsMaking(const std::string& volume) const;
  // Sets the dates of the backups that retention must keep (restore_history.h).
  void Spare(const std::string& volume, std::set<WallMs> dates) { spared_[volume] = std::move(dates); }

 private:
  enum class Stage : std::uint8_t {
    kIdle,
    kListing,
    kMaking,
    kDelivering,
    kRemoving,
    kPruning,
    kAuditing,
    kChecking
  };
  struct Known {
    BackupSchedule schedule;
    DeliveryOutcome told = DeliveryOutcome::kGood;  // the last outcome reported, to avoid repeats
    Stamp request;                                  // the stamp of the last `backup now` request seen
    // Set while a `backup now` request waits for its backup to begin. It is the start of a 60 s timeout,
    // after which the request fails. The timeout keeps restarting while the volume is ready for a backup, or
    // while another backup is being made.
    std::optional<Time> asked;
    // `life` says when and how the volume's content was created or last replaced, and `way` is the backup
    // method. The schedule is reset when either changes.
    VolumeLife life;
    std::string way;
    // The date of this cluster's last backup by an older release, which stored no provenance records.
    WallMs released_ms = 0;
    // The provenance record to store with the backup that is being uploaded. It is set when a backup is made,
    // or when a listing finds a backup whose upload must be resumed.
    std::string provenance;
    Time memory_wait_ends = kNever;  // kNever: no backup that is due has lacked memory
    bool waits_for_memory = false;
  };
  // One volume's turn: a backup from its start to the deletion of expired backups, a listing, or a check.
  struct Turn {
    BackupRole role;
    Stage stage = Stage::kIdle;
    BackupDuty duty = {};
    Now began = {};
    std::optional<Stamp> request = {};  // the request that this backup answers
    std::optional<BackupTransfer> transfer = {};
    std::string provenance = {};
    // The evaluation of the new backup's upload. It also lists the expired backups that remain to be deleted.
    DeliveryVerdict verdict = {};
    std::string removing = {};
    bool has_deleted = false;  // a backup outside the cluster
    CheckRepository check = {};
  };

  void On(Now now, const BackupDuties& input);
  void On(Now now, const ForgetBackups& input);
  void On(Now now, const BackupTaskDone& input);
  void TakeRequest(Now now, const BackupDuty& duty);
  void UpdateMemoryWait(Now now, const BackupDuty& duty);
  void Answer(const std::string& volume, RequestState state, std::string text);
  void Finish(Turn& turn, RequestState state, std::string text);
  void BeginNext(Now now);
  bool MustWait(const BackupDuty& duty) const;
  void Begin(Turn& turn, Now now);
  void Recount(const Turn& turn, Now now);
  BackupLineage LineageOf(const Turn& turn, const BackupResult& inside, const BackupResult& outside = {});
  void StartSchedule(const Turn& turn, Now now, const std::vector<Backup>& listed);
  void LimitExpiry(Turn& turn, const BackupLineage& lineage, const DeliveryReport& report);
  void Do(Turn& turn, Stage stage, BackupWork work);
  void Deliver(Turn& turn, PendingBackup backup, bool fresh);
  void Made(Turn& turn, Now now, const BackupResult& result);
  void Judge(Turn& turn, Now now);
  void MakeUnderAnotherName(Turn& turn, Now now);
  void RemoveNext(Turn& turn, Now now);
  void ReportOutcome(Turn& turn);
  void WriteNote(const BackupDuty& duty, std::string copy, WallMs at_ms);
  void TellTrouble(const BackupDuty& duty, DeliveryOutcome outcome, const std::string& why);

  NodeId self_;
  std::map<std::string, Known> known_;
  std::map<std::string, BackupAudit> audits_;
  std::map<std::string, std::set<WallMs>> spared_;
  RepositoryUpkeep upkeep_;
  BackupDuties duties_;
  std::size_t next_duty_ = 0;
  std::array<Turn, 3> turns_{
      {{BackupRole::kScheduler}, {BackupRole::kSchedulerSecond}, {BackupRole::kSchedulerThird}}};
  BackupOutputs outputs_;
};

}  // namespace hs
