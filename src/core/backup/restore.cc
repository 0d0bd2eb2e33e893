#include "core/backup/restore.h"

#include <string>

#include "base/hash.h"
#include "core/backup/backup_provenance.h"

namespace hs {

Result<VolumeDoc> PlanRestore(VolumeDoc volume, const BackupPlan& plan,
                              const Result<std::vector<Backup>>& backups, WallMs now_ms) {
  if (!backups) return std::unexpected(backups.error());
  const auto chosen = BackupToRestore(*backups, now_ms);
  const bool readable = chosen && (!IsDump(chosen->name) || !plan.back.empty());
  if (!readable && (volume.before || !volume.copy.empty()))
    return Fail(Reaction::kRetryLater,
                chosen ? "x-copies has no `back` command to restore with" : "no backup was found");
  if (readable && !FitsDatabase(*chosen, plan))
    return Fail(Reaction::kRetryLater,
                chosen->name + " was made with `dump: " + ParseProvenance(chosen->provenance)->way +
                    "`, but x-copies now has `dump: " + plan.dump +
                    "`. Deploy the compose file with the earlier `dump` value, or delete the backups made "
                    "with that value");
  if (const auto newest = NewestBackup(*backups, now_ms);
      readable && IsFarOlder(chosen->at_ms, newest->at_ms, plan)) {
    return Fail(Reaction::kRetryLater,
                newest->name + " is far smaller than " + chosen->name +
                    ", which is more than three backup intervals older, so neither is restored "
                    "automatically. Delete either the small backups or the larger ones at each destination: "
                    "the newest remaining backup is then restored");
  }
  if (volume.before == volume.box) volume.before = {};
  volume.state = readable ? VolumeState::kComing : VolumeState::kHere;
  if (readable) {
    volume.copy = BackupFolder(volume.name) + std::string(BackupFileName(chosen->name));
    volume.copied_ms = chosen->at_ms;
  }
  return volume;
}

std::string StuckRestoreMark(SpecHash version, const BackupPlan& plan) {
  std::uint64_t mark = version.value;
  for (const auto& words : {plan.by, plan.back, {plan.dump, plan.outside, plan.keys}}) {
    for (const std::string& word : words) mark = CombineHash(mark, Hash64(word));
  }
  return "stuck-" + std::to_string(mark);
}

}  // namespace hs
