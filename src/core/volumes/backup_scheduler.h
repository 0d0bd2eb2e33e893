// Makes the backups that x-copies asks for, of the volumes of one box: makes, delivers, notes, removes what expires, tells.
//
// Invariants:
//  1. One backup at a time. Volumes take turns, so that one with a short period does not starve the others.
//  2. The notes about a new backup are written before an older one is removed.
//  3. The backups themselves say when the last one was made, so that another box or a later agent goes on.
//
// It has no deadlines: it acts when it is given its duties, every few seconds, and when a task is done.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/volumes/backup_schedule.h"
#include "core/volumes/backup_tasks.h"
#include "core/volumes/backup_transfer.h"

namespace hs {

// A replica here that serves, and a volume of it that is to be copied.
struct CopyDuty {
  ReplicaId replica;
  std::string service;
  CopyPlan plan;
  bool leased = false;  // it ends when this box is cut off: core/worker/lease.h
  VolumeDoc note;       // about the copy from which the volume comes back; without a box: there is none yet
  std::string good;     // the newest backup that is known to be in all its places
};
struct CopyDuties {
  std::vector<CopyDuty> duties;
  std::uint32_t cluster_boxes = 1;  // that may hold objects, present or not
};
// The volume begins anew on this box. Another box may have made backups meanwhile.
struct ForgetBackups {
  std::string volume;
};

class BackupScheduler {
 public:
  using Input = std::variant<CopyDuties, ForgetBackups, BackupTaskDone>;

  explicit BackupScheduler(NodeId self) : self_(self) {}
  BackupOutputs Step(Now now, const Input& input);

 private:
  enum class Stage : std::uint8_t { kIdle, kListing, kMaking, kDelivering, kRemoving };
  struct Known {
    BackupSchedule schedule;
    DeliveryOutcome told = DeliveryOutcome::kGood;  // a trouble is told once
  };

  void On(Now now, const CopyDuties& input);
  void On(Now now, const ForgetBackups& input);
  void On(Now now, const BackupTaskDone& input);
  void Do(Stage stage, BackupWork work);
  void Deliver(PendingBackup backup, bool fresh);
  void Made(Now now, const BackupResult& result);
  void Judge(Now now);
  void RemoveNext();
  void WriteNote(const CopyDuty& duty, std::string copy, WallMs at_ms);
  void TellTrouble(DeliveryOutcome outcome, const std::string& why);

  NodeId self_;
  std::map<std::string, Known> known_;  // by volume
  std::uint32_t cluster_boxes_ = 1;
  std::size_t turn_ = 0;
  BackupOutputs outputs_;

  // The backup that is under way.
  Stage stage_ = Stage::kIdle;
  CopyDuty duty_;
  Now began_;
  std::optional<BackupTransfer> transfer_;
  DeliveryVerdict verdict_;  // its lists of expired backups shrink as they are removed
  std::string removing_;
};

}  // namespace hs
