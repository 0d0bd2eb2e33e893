// When the next backup of one volume is due.
//
// A period ends by the monotonic clock or by the calendar, whichever comes first. So a calendar that is set back delays
// nothing, and the time that a box was suspended counts. The backups themselves tell a new agent when the last one was made.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "core/volumes/backup_delivery.h"
#include "core/volumes/backups.h"

namespace hs {

enum class BackupStep : std::uint8_t {
  kWait,
  kList,     // list the backups, then call Listed or ListFailed
  kMake,     // make a backup and deliver it, then call Made and Delivered; or Failed
  kDeliver,  // deliver pending() again, then call Delivered
};

class BackupSchedule {
 public:
  BackupStep Next(Now now, Duration every) const;

  // `good`: the newest backup that is known to be in all its places.
  void Listed(Now now, const std::vector<Backup>& backups, std::string_view good);
  // After a minute without a list a backup is due: one too many does no harm.
  void ListFailed(Time now);
  void Made(Now began);
  void Delivered(Time now, Duration every, const std::string& name, const DeliveryVerdict& verdict);
  void Failed(Time now, Duration every);

  const std::optional<PendingBackup>& pending() const { return pending_; }

 private:
  bool listed_ = false;
  int lists_failed_ = 0;
  std::optional<Now> last_;  // when the last backup began
  Time not_before_{};
  std::optional<PendingBackup> pending_;
  Time deliver_at_{};
};

}  // namespace hs
