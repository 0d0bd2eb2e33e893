// One file, folder or link with all that an archive keeps of it. Names are bytes: no locale is ever applied to them.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <ctime>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::bundle {

struct TreeOwner {
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
};

// A range of a file that is no hole.
struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

struct FileEntry {
  std::string name;                // without a slash at its end
  mode_t type = 0;                 // S_IFREG and its like; kHardLinkType
  mode_t mode = 0;                 // the lower 12 bits
  std::optional<TreeOwner> owner;  // nothing: whatever a new file gets
  std::optional<timespec> mtime;   // likewise
  std::string target;              // of a symbolic or a hard link
  dev_t device = 0;
  std::uint64_t size = 0;                         // of a regular file, with its holes
  std::vector<Extent> extents;                    // ascending, and within `size`
  std::map<std::string, std::string> attributes;  // extended ones; ACLs in the kernel's form (acl_text.h)
};

inline constexpr mode_t kHardLinkType = 0;

// Content travels in pieces: each extent is cut after every kContentPieceBytes. The digests depend on that number.
inline constexpr std::size_t kContentPieceBytes = 256 << 10;
using TakePiece = std::function<Result<void>(std::uint64_t offset, std::string_view bytes)>;
using Content = std::function<Result<void>(const TakePiece&)>;

// Calls `take(offset, size)` for each piece.
Result<void> ForEachPiece(const FileEntry& entry,
                          const std::function<Result<void>(std::uint64_t, std::size_t)>& take);
// The content of the open file `fd`.
Result<void> ReadContent(const FileEntry& entry, int fd, const TakePiece& take);
// Fills `bytes` from `offset` on. `name` is for the error.
Result<void> ReadExactly(const std::string& name, int fd, std::uint64_t offset, char* bytes,
                         std::size_t size);
Result<void> WriteExactly(const std::string& name, int fd, std::uint64_t offset, std::string_view bytes);

// A digest of entries and their content, in order. It is stored in archives, so it never changes. Not against adversaries.
class EntryDigest {
 public:
  void Add(const FileEntry& entry);
  void Add(std::string_view piece);
  std::uint64_t value() const { return value_; }

 private:
  std::uint64_t value_ = 0;
};

// "NAME: WHY", as a failure of this box.
std::unexpected<Error> FileError(const std::string& name, const std::string& why);
std::unexpected<Error> FileErrno(const std::string& name);

}  // namespace hs::bundle
