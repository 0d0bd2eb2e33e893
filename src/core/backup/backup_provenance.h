// The record of where a backup came from. Every destination stores it with the backup. Pure functions.
//
// Its text is part of a file name, so it is short and has only lower-case letters, digits, dots and hyphens:
//
//   cluster-3fa9c1de07b2.life-restored-1798761600000-1798675200000.revision-12.way-postgres.done-1a2b3c
//
// A reader skips fields that it does not know.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/backup/backups.h"
#include "core/volumes/volume_life.h"

namespace hs {

inline constexpr std::size_t kProvenanceBytesMax = 220;

struct Provenance {
  std::string cluster;  // the short id of the cluster that made the backup (ClusterMark)
  VolumeLife life = {};
  std::uint64_t revision = 0;  // the stack's revision number
  std::string way = {};        // the backup method (WayOf)
  // Up to this date the cluster ran an older release, whose backups have no record. It is 0 if the cluster
  // has no such backups.
  WallMs released_ms = 0;
  // Short hashes of the migrations applied to the data. ProvenanceText omits those that do not fit.
  std::vector<std::string> migrations = {};
  bool manual = false;  // `backup now` asked for the backup.
  friend bool operator==(const Provenance&, const Provenance&) = default;
};

std::string ProvenanceText(const Provenance& record);
// Returns nothing if the text is empty, or is not a record.
std::optional<Provenance> ParseProvenance(std::string_view text);

// Returns the start of a cluster's id, which is given in hex.
std::string ClusterMark(std::string_view id);
// Returns six hex digits of a hash.
std::string ShortMark(std::uint64_t hash);

// Returns a short name for the plan's backup method: "files" for a file backup, the database kind for a
// built-in dump (such as "postgres"), or "by-" and a short hash for a custom dump command.
std::string WayOf(const BackupPlan& plan);
bool IsCustomWay(std::string_view way);
// Returns whether the backup was made by the plan's method. A backup without a record is judged by its name,
// which distinguishes dumps from file archives.
bool IsMadeAsPlanned(const Backup& backup, const BackupPlan& plan);
// Returns false if the backup is a dump of another kind of database than the plan names.
bool FitsDatabase(const Backup& backup, const BackupPlan& plan);

// Returns whether the two backups should be of similar size, because they come from the same data and use the
// same backup method.
bool AreSizesComparable(const Backup& older, const Backup& newer);

}  // namespace hs
