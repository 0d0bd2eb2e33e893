// Decides which backups of one volume at one destination are deleted. Pure functions.
//
// Invariants:
//  1. The backup that was just made is kept, and so is every backup that the caller exempts.
//  2. A suspiciously small ("shrunk") backup causes only other shrunk backups to expire (backups.h).
//  3. A backup is kept if deleting it would make the next good backup look suspiciously small compared with
//     the previous one.
//  4. After the backup method changes, the last backup of the old method stays until a new dump has been
//     restored, unless tests are off. Further changes do not end that protection.
//  5. A plan with periods keeps the 20 newest backups of `backup now` for a week.
#pragma once

#include <set>
#include <string_view>
#include <vector>

#include "core/backup/backups.h"

namespace hs {

// The set `spared` has the dates of backups that must not be deleted, normally because they were restored
// successfully. While a backup test runs, the set also has the date of the backup under test, and this
// sentinel. The sentinel warns that a date in the set is then no proof of a successful restore.
inline constexpr WallMs kSparedForRunningTest = 0;

// Returns the backups that may be deleted once the new backup `made` has reached all destinations, oldest
// first. The result is empty if `backups` does not contain `made`. `spared` has the dates of backups to keep
// in addition to those that the plan keeps.
std::vector<Backup> ExpiredBackups(std::vector<Backup> backups, std::string_view made, const BackupPlan& plan,
                                   const std::set<WallMs>& spared = {});

}  // namespace hs
