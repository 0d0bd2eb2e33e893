// Decides when a restic repository is pruned and checked, and records the results.
//
// Each result is a hidden volume document of the repository. So volumes and boxes that share a repository do the
// work once, and a failure is reported until the same work succeeds.
//
// Invariants:
//  1. A prune follows the deletion of a backup, at most once a day. After a failure it follows every backup.
//  2. A check is due once a week. It reads the next share of the data only after the last share has passed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/backup/backup_tasks.h"

namespace hs {

inline constexpr std::uint32_t kRepositoryShares = 12;  // so all data is read in about three months

enum class UpkeepKind : std::uint8_t { kCheck, kPrune };
// The numbers are stored.
enum class UpkeepOutcome : std::uint8_t { kDone = 0, kPostponed = 1, kFailed = 2, kDamaged = 3 };

struct UpkeepResult {
  WallMs at_ms = 0;  // 0: the work was never done
  UpkeepOutcome outcome = UpkeepOutcome::kDone;
  std::uint32_t share = 0;  // that a check has read
  std::string cause = {};   // for people

  bool HasFailed() const { return outcome >= UpkeepOutcome::kFailed; }
};

// `box` is the volume's box. It is part of the name only if the repository is a folder of that box.
std::string UpkeepNoteOf(UpkeepKind kind, const BackupPlan& plan, NodeId box);
UpkeepResult UpkeepInNote(const VolumeDoc& note);

// Each `note` is the document that UpkeepNoteOf names, with only its name if it does not exist.
class RepositoryUpkeep {
 public:
  // Asked after a good backup, and after the expired backups were deleted.
  bool IsPruneDue(const VolumeDoc& note, bool has_deleted, WallMs now_ms) const;
  std::optional<CheckRepository> DueCheck(const VolumeDoc& note, WallMs now_ms) const;
  // Makes a failed check due at once. An operator may have repaired the repository.
  void RepeatFailedCheck(const VolumeDoc& note);

  // These return the document to write.
  VolumeDoc RecordPrune(const VolumeDoc& note, const BackupResult& result, NodeId self, WallMs now_ms);
  VolumeDoc RecordCheck(const VolumeDoc& note, CheckRepository check, const BackupResult& result, NodeId self,
                        WallMs now_ms);

 private:
  UpkeepResult LastResult(const VolumeDoc& note, WallMs now_ms) const;
  VolumeDoc Record(const std::string& name, const UpkeepResult& result, NodeId self);

  std::map<std::string, UpkeepResult> own_;  // by note, since a write may be late or fail
  std::set<std::string> repeats_;
};

}  // namespace hs
