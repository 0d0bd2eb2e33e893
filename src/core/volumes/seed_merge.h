// Decides which changes of a folder beside the compose file go into the volume that began as a copy of it.
//
// A seed is that folder as one deploy packed it. The merge is three-way, path by path: the earlier seed, the new seed, the
// volume. Content, owner and mode are decided separately.
//
// Invariants:
//  1. Content in the volume is replaced or removed only if an earlier seed has the same content.
//  2. The files of a database change together or not at all, so none of them changes.
//  3. Each change of content that does not arrive is listed with its reason.
//  4. A merge that was interrupted can be repeated, with any seed, if the interrupted one counts as an earlier seed.
//
// Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace hs {

struct FileRights {
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::uint32_t mode = 0;
  friend bool operator==(const FileRights&, const FileRights&) = default;
};

enum class SeedKind : std::uint8_t { kFile, kFolder, kLink, kOther };
enum class SeedFormat : std::uint8_t { kEmpty, kText, kBinary, kSqlite };

struct SeedEntry {
  SeedKind kind = SeedKind::kFile;
  std::string content;  // kFile: a digest; kLink: its target
  FileRights rights;
  SeedFormat format = SeedFormat::kEmpty;  // kFile
  std::uint64_t bytes = 0;                 // kFile
  friend bool operator==(const SeedEntry&, const SeedEntry&) = default;
};

// By relative path. The empty path is the folder itself.
using SeedTree = std::map<std::string, SeedEntry>;

enum class SeedAction : std::uint8_t { kRemove, kPut, kSetRights };

struct SeedStep {
  SeedAction action = SeedAction::kPut;
  std::string path;
  FileRights rights;  // kPut, kSetRights
  friend bool operator==(const SeedStep&, const SeedStep&) = default;
};

enum class KeptReason : std::uint8_t {
  kBothChanged,
  kDatabase,
  kEmptied,  // the new seed lacks a whole folder, as a fresh clone does
};
const char* ToString(KeptReason reason);  // both-changed, database, emptied

struct SeedMerge {
  std::vector<SeedStep> steps;             // in the order of execution
  std::map<std::string, KeptReason> kept;  // paths that stay as the volume has them
  bool replaces_earlier = true;            // false: the next merge must start from the same earlier seeds
};

// The paths of the volume that MergeSeed needs to know.
std::set<std::string> PathsToCompare(const std::vector<SeedTree>& earlier, const SeedTree& next);

// `earlier`: every seed that the volume may have received last; an unknown one is an empty tree. At least one.
// `volume`: what is at PathsToCompare, without following links.
SeedMerge MergeSeed(const std::vector<SeedTree>& earlier, const SeedTree& next, const SeedTree& volume);

// Kind and content. Null is a path that is absent.
bool HasSameContent(const SeedEntry* a, const SeedEntry* b);
const SeedEntry* EntryAt(const SeedTree& tree, const std::string& path);

}  // namespace hs
