#include "core/backup/unused_backups.h"

#include <algorithm>
#include <functional>
#include <map>

#include "core/backup/backup_provenance.h"

namespace hs {
namespace {

constexpr WallMs kNameRoundingMs = 1000;

// Returns "_data" for shop_data, and ".media" for shop.media. A stack's name has neither character.
std::string_view WithoutStack(std::string_view volume) {
  return volume.substr(std::min(volume.find_first_of("_."), volume.size()));
}

bool HasRestoreCommand(const Backup& backup, const BackupPlan& plan) {
  return !IsDump(backup.name) || !plan.back.empty();
}

std::string AsShellWord(const std::string& word) {
  const auto is_plain = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("_-./:@+,=%").contains(c);
  };
  if (std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string UnusedBackupWarning(const BackupPlan& plan, const Backup& backup) {
  const std::string owner = VolumeOfBackup(backup.name);
  const std::string found = owner == plan.volume
                                ? "its backups"
                                : "backups of " + owner + ", a volume of a stack with another name";
  const std::string first =
      HasRestoreCommand(backup, plan)
          ? "To restore the newest: "
          : "They are dumps, and x-copies has no command to load them. Give it `dump`, or `by` and `back`, "
            "deploy again, and run: ";
  return "the new volume " + plan.volume + " starts without data, although " + plan.outside + " has " +
         found + ". " + first + "homeostat backup restore " + plan.volume + " " + AsShellWord(backup.name);
}

}  // namespace

bool IsNamesake(std::string_view volume, std::string_view other) {
  return volume == other || (!WithoutStack(volume).empty() && WithoutStack(volume) == WithoutStack(other));
}

std::string VolumeOfBackup(std::string_view name) {
  const std::string_view folder = name.substr(0, name.rfind('/'));
  return std::string(folder.substr(folder.rfind('/') + 1));
}

std::vector<std::string> UnusedBackupWarnings(const NewVolume& volume, const std::vector<Backup>& listed,
                                              WallMs now_ms) {
  const BackupPlan& plan = volume.plan;
  std::map<std::string, std::vector<Backup>> by_volume;
  for (const Backup& backup : listed) {
    const auto record = ParseProvenance(backup.provenance);
    const bool is_of_new_volume =
        record && record->cluster == volume.cluster && backup.at_ms + kNameRoundingMs > volume.deployed_ms;
    if (!is_of_new_volume) by_volume[VolumeOfBackup(backup.name)].push_back(backup);
  }
  // The restorer loads the volume's own backup if it can, or else reports why the volume waits.
  if (const auto own = BackupToRestore(by_volume[plan.volume], now_ms))
    return HasRestoreCommand(*own, plan) ? std::vector<std::string>()
                                         : std::vector{UnusedBackupWarning(plan, *own)};
  // A volume with a `name` of its own has that name in each stack.
  if (volume.stack + std::string(WithoutStack(plan.volume)) != plan.volume) return {};
  std::vector<Backup> newest;
  for (const auto& [other, backups] : by_volume) {
    if (!IsNamesake(plan.volume, other) || volume.in_use.contains(other)) continue;
    const auto backup = BackupToRestore(backups, now_ms);
    if (backup && FitsDatabase(*backup, plan)) newest.push_back(*backup);
  }
  std::ranges::stable_sort(newest, std::greater(), &Backup::at_ms);
  std::vector<std::string> warnings;
  for (const Backup& backup : newest) warnings.push_back(UnusedBackupWarning(plan, backup));
  return warnings;
}

}  // namespace hs
