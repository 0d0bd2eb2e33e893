// Decides when a box backs up the cluster's configuration, and when it deletes the expired backups.
//
// Invariants:
//  1. At most one task is in progress. The caller reports its end with RecordResult.
//  2. A change is saved within seconds. A burst of changes, such as a deploy, becomes one backup.
//  3. An unchanged configuration is saved again once a day, which shows that the repository still accepts backups.
//  4. Expired backups are deleted only while the newest backup is up to date.
//  5. A repository that has had a backup is never created again, since its disk may only be unmounted.
//
// The saver has no timers: the caller polls it once a second. It stores nothing, and returns the state to store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"
#include "core/model/member.h"
#include "core/model/recovery.h"

namespace hs {

inline constexpr Duration kClusterBackupRefresh = 24h;

// Returns the box that backs up the cluster, or zero if no present box can.
NodeId ClusterBackupBox(const ClusterBackupOrder& order, const MemberTable& members);

struct ClusterBackupResult {
  enum class Outcome : std::uint8_t {
    kDone,
    kWaits,  // The box still fetches a bundle, or the repository is not created yet.
    kFailed,
  };
  Outcome outcome = Outcome::kFailed;
  std::string text;  // the id of the new snapshot, or the reason why there is none
};

class ClusterSaver {
 public:
  enum class Task : std::uint8_t { kNone, kSave, kSaveOrCreate, kTidy };
  struct Input {
    std::string repository;
    std::uint64_t order = 0;    // changes with each `backup cluster` command
    std::uint64_t content = 0;  // the fingerprint of what a backup would have now, including the order
    ClusterBackupState stored;
    bool creates = true;  // This box received the command, so a folder of that name is the intended one.
    bool shared = false;  // Volumes use the repository too. Two concurrent runs of `restic init` destroy it.
  };

  Task Poll(Now now, const Input& input);
  // Returns the state to store, or nothing if it is unchanged.
  std::optional<ClusterBackupState> RecordResult(Now now, const ClusterBackupResult& result);
  // Returns the share of the repository's data to check with kTidy. It stays the same until that task succeeds.
  std::uint32_t ShareToCheck() const;
  bool IsBusy() const { return task_ != Task::kNone; }

 private:
  Task ChooseSave(Time now, const Input& input) const;
  void RecordFailure(Now now, const ClusterBackupResult& result);

  ClusterBackupState stored_;  // as last passed in
  ClusterBackupState state_;   // `stored_`, or a newer result that may not have been stored

  Task task_ = Task::kNone;
  Input input_;  // of the last poll while no task was in progress
  WallMs began_ms_ = 0;

  Time changed_{};           // when the content last changed
  Time due_since_ = kNever;  // kNever: the newest backup is up to date
  Time waits_since_ = kNever;
  Time save_not_before_{};
  Time tidy_not_before_{};
  int failures_ = 0;
};

}  // namespace hs
