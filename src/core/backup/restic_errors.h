// Reads what restic reports on standard error, where its exit status does not say enough. Pure functions.
//
// The forms are those of restic 0.14 to 0.18. An unknown form never makes an error harmless.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hs {

// Whether a disk or a quota is exhausted. That may be the repository's or the box's.
bool ReportsNoSpace(std::string_view errors);
// Whether `check` or `prune` has found that data is missing or corrupt.
bool ReportsDamage(std::string_view errors);

// Returns the short ids of the snapshots that a listing skipped for their corrupt content. Returns nothing if it
// skipped any for another cause, such as a timeout.
std::optional<std::vector<std::string>> CorruptSnapshotsIn(std::string_view errors);

// A file that `backup` could not read.
struct SkippedFile {
  enum class Cause : std::uint8_t { kNotFound, kOther, kUnknown };  // 0.14 omits the cause of some errors
  enum class State : std::uint8_t { kAbsent, kCreatedSinceStart, kOlder, kUnknown };
  Cause cause = Cause::kUnknown;
  State state = State::kUnknown;  // of its path, after the backup
};
// Whether the file was deleted during the backup, which is then complete without it.
bool HasFileVanished(SkippedFile file);

// The paths for which a `restore` reported errors. Each starts with a slash, at the top of the snapshot.
struct RestoreErrors {
  // A report is "PATH: CAUSE", and both parts may contain the separator. So it has several readings, the shortest first.
  std::vector<std::vector<std::string>> readings;
};
// Returns nothing unless restic went through the whole snapshot, and reported every error.
std::optional<RestoreErrors> RestoreErrorsIn(std::string_view errors);

}  // namespace hs
