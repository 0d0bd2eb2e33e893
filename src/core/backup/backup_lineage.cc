#include "core/backup/backup_lineage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/model/backup_names.h"

namespace hs {
namespace {

constexpr std::uint64_t kFarLargerFactor = 4;

std::unexpected<Error> AskForBackup(const std::string& volume, const std::string& why) {
  return Fail(Reaction::kRetryLater,
              why + ". Choose a backup to restore: homeostat backup restore " + volume + " NAME");
}

const Backup& LatestDated(const std::vector<Backup>& backups) {
  return *std::ranges::max_element(backups, {}, &Backup::at_ms);
}

}  // namespace

BackupLineage::BackupLineage(BackupOwner owner, std::vector<Backup> listed)
    : owner_(std::move(owner)), listed_(std::move(listed)) {
  for (const Backup& backup : listed_) {
    const std::optional<Provenance> record = ParseProvenance(backup.provenance);
    if (!record) continue;
    const auto known = std::ranges::find(upgraded_, record->cluster, &Provenance::cluster);
    if (known == upgraded_.end()) {
      upgraded_.push_back(*record);
    } else if (record->released_ms > known->released_ms) {
      *known = *record;
    }
    if (record->cluster != owner_.cluster) continue;
    has_own_records_ = true;
    if (record->life.since_ms > owner_.life.since_ms && record->life.since_ms <= owner_.now_ms)
      owner_.life = record->life;
  }
}

WallMs BackupLineage::ReleasedUntil() const {
  WallMs until_ms = 0;
  for (const Backup& backup : listed_) {
    if (backup.provenance.empty() && IsInBackups(backup.name)) until_ms = std::max(until_ms, backup.at_ms);
  }
  for (const Provenance& record : upgraded_) {
    if (record.cluster == owner_.cluster) until_ms = std::max(until_ms, record.released_ms);
  }
  return until_ms;
}

bool BackupLineage::IsOwn(const Backup& backup) const {
  if (!backup.provenance.empty()) {
    const std::optional<Provenance> record = ParseProvenance(backup.provenance);
    return record && record->cluster == owner_.cluster;
  }
  return std::ranges::any_of(listed_, [&](const Backup& twin) {
    return twin.at_ms == backup.at_ms && twin.size == backup.size && IsInBackups(twin.name) &&
           (twin.provenance.empty() || IsOwn(twin));
  });
}

std::string BackupLineage::MakerOf(const Backup& backup) const {
  if (IsOwn(backup)) return owner_.cluster;
  if (!backup.provenance.empty())
    return ParseProvenance(backup.provenance).value_or(Provenance{"unknown"}).cluster;
  const auto claims = [&](const Provenance& record) { return backup.at_ms <= record.released_ms; };
  return std::ranges::count_if(upgraded_, claims) == 1 ? std::ranges::find_if(upgraded_, claims)->cluster
                                                       : "";
}

std::vector<Backup> BackupLineage::MadeHere() const {
  std::vector<Backup> own = listed_;
  std::erase_if(own, [&](const Backup& backup) { return MakerOf(backup) != owner_.cluster; });
  return own;
}

bool BackupLineage::IsSource(const Backup& backup) const { return backup.at_ms == life().source_ms; }

bool BackupLineage::IsCurrent(const Backup& backup) const {
  if (IsSource(backup)) return true;
  if (const std::optional<Provenance> record = ParseProvenance(backup.provenance))
    return record->cluster == owner_.cluster && record->life.since_ms == life().since_ms;
  // A cluster that has written no record yet may have lost the boxes that would show which backups are its own.
  const std::string maker = MakerOf(backup);
  const bool presumed = maker.empty() && !has_own_records_ && life().since_ms == 0;
  return presumed || (maker == owner_.cluster && backup.at_ms >= life().since_ms);
}

std::vector<Backup> BackupLineage::Current() const {
  std::vector<Backup> current = listed_;
  std::erase_if(current, [&](const Backup& backup) { return !IsCurrent(backup); });
  return current;
}

Result<std::vector<Backup>> BackupLineage::ForLostVolume(const std::string& volume) const {
  if (std::vector<Backup> current = Current(); !current.empty() || listed_.empty()) return current;
  const std::vector<Backup> own = MadeHere();
  if (own.empty())
    return AskForBackup(volume, "this cluster made none of the available backups of " + volume);
  return AskForBackup(volume, volume + " has had no backup since it was " + ToString(life().start) +
                                  ". The newest backup from before that is " + LatestDated(own).name);
}

Result<std::vector<Backup>> BackupLineage::ForRecoveredVolume(const FormerVolume& former) const {
  if (listed_.empty() && former.source == FormerVolume::Source::kBackup)
    return Fail(
        Reaction::kRetryLater,
        "the destination has no backups of " + former.name +
            ", although the lost cluster had stored some there. Check `to` in x-copies. To start with an "
            "empty volume, remove the stack, run homeostat volume rm " +
            former.name + ", and deploy again");
  const LifeStart start = former.life_source_ms != 0 ? LifeStart::kRestored : LifeStart::kImported;
  const BackupLineage lost(
      {former.cluster, {former.life_since_ms, start, former.life_source_ms}, owner_.now_ms}, listed_);
  Result<std::vector<Backup>> usable = lost.ForLostVolume(former.name);
  if (!usable || usable->empty()) return usable;
  // That cluster may be a spare one, or may have replaced the lost one without a backup of its own configuration.
  const Backup& newest = LatestDated(listed_);
  if (lost.MakerOf(newest) == former.cluster || lost.IsCurrent(newest) || newest.at_ms < lost.life().since_ms)
    return usable;
  return AskForBackup(former.name, "the lost cluster's newest backup is " + LatestDated(*usable).name +
                                       ", but another cluster has made a newer one, " + newest.name);
}

Result<std::vector<Backup>> BackupLineage::ForNewVolume(const std::string& volume) const {
  if (std::vector<Backup> own = MadeHere(); !own.empty()) {
    std::vector<Backup> current = Current();
    return current.empty() ? own : current;
  }
  // After `volume rm` or an import, the lost cluster's data is not wanted.
  if (owner_.former && (life().since_ms == 0 || life().start == LifeStart::kRestored))
    return ForRecoveredVolume(*owner_.former);
  std::map<std::string, std::vector<Backup>> by_maker;
  for (const Backup& backup : listed_) by_maker[MakerOf(backup)].push_back(backup);
  if (by_maker.size() <= 1) return listed_;
  std::string newest;
  for (const auto& [maker, backups] : by_maker) {
    newest += (newest.empty() ? "" : ", ") + LatestDated(backups).name + " of " +
              (maker.empty() ? "an unknown cluster (made by an earlier Homeostat release)" : maker);
  }
  return AskForBackup(volume, "the destination has backups of " + std::to_string(by_maker.size()) +
                                  " clusters: the newest are " + newest +
                                  ". homeostat backup ls lists all backups");
}

Result<std::vector<Backup>> BackupLineage::ForCommand(const std::string& volume) const {
  std::vector<Backup> own = MadeHere();
  if (own.empty()) return ForNewVolume(volume);
  // A volume that starts empty is backed up at once. The person probably wants what the volume had before.
  const Backup& newest = LatestDated(own);
  const auto is_older = [&](const Backup& backup) { return backup.at_ms < newest.at_ms; };
  if (life().start == LifeStart::kMade && IsCurrent(newest) && std::ranges::none_of(Current(), is_older)) {
    const auto is_replaced = [&](const Backup& backup) {
      return is_older(backup) && IsInBackups(backup.name);
    };
    if (std::ranges::any_of(listed_, is_replaced))
      return AskForBackup(volume, newest.name + " is the only backup since " + volume +
                                      " started empty. homeostat backup ls also lists older backups, which "
                                      "may contain the data you want");
  }
  return own;
}

std::vector<Backup> BackupLineage::ForTest() const {
  std::vector<Backup> current = Current();
  return current.empty() ? MadeHere() : current;
}

std::vector<Backup> BackupLineage::ForSchedule(const BackupPlan& plan) const {
  std::vector<Backup> current = Current();
  std::erase_if(current, [&](const Backup& backup) { return !IsOwn(backup); });
  if (current.empty() || !IsMadeAsPlanned(LatestDated(current), plan)) return {};
  // A new cluster has no notes, and would take the newer backups that a restore has rejected.
  const bool rejects = IsSource(LatestDated(current)) && LatestDated(MadeHere()).at_ms > life().source_ms;
  return rejects ? std::vector<Backup>() : current;
}

bool BackupLineage::IsExtra(const std::string& made, const BackupPlan& plan) const {
  const WallMs made_ms = BackupTime(made);
  std::vector<Backup> earlier = MadeHere();
  std::erase_if(earlier, [&](const Backup& backup) { return backup.at_ms >= made_ms; });
  return !earlier.empty() && !IsCurrent(LatestDated(earlier)) && made_ms - life().since_ms < ToMs(plan.every);
}

// An empty volume or a new command may be a mistake that no size check finds. So the last far larger backup before it stays.
bool BackupLineage::MayExpire(const Backup& backup, const std::string& made) const {
  if (!IsOwn(backup)) return false;
  const auto newest = std::ranges::find(listed_, BackupTime(made), &Backup::at_ms);
  const auto record = newest == listed_.end() ? std::nullopt : ParseProvenance(newest->provenance);
  if (!record) return true;
  const auto is_far_larger = [&](const Backup& other) {
    if (other.size / kFarLargerFactor <= newest->size || !IsOwn(other)) return false;
    if (!IsCurrent(other)) return life().start == LifeStart::kMade;
    return IsCustomWay(record->way) && IsDump(other.name) && !AreSizesComparable(other, *newest);
  };
  return !is_far_larger(backup) || std::ranges::any_of(listed_, [&](const Backup& other) {
    return other.at_ms > backup.at_ms && is_far_larger(other);
  });
}

}  // namespace hs
