// Makes one file of a draft equal to its source: its content, with as few writes as possible, and its attributes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"

namespace hs::mirror {

// Up to 64 KiB of a file that are no hole.
struct PieceDigest {
  std::uint64_t offset = 0;
  std::uint64_t digest = 0;
};

class ContentSync {
 public:
  // A write fails when the target's file system has less than `left_free_bytes` free.
  explicit ContentSync(std::uint64_t left_free_bytes) : left_free_bytes_(left_free_bytes) {}

  // `known` is what the call before returned for `to`, by offset. A piece that still has its digest is read only from `from`.
  // Any other is compared with `to`, and the pages that differ are written and read back. `path` is for errors.
  Result<std::vector<PieceDigest>> Run(int from, int to, const std::vector<PieceDigest>& known,
                                       const std::string& path);

  std::uint64_t read_bytes() const { return read_bytes_; }
  std::uint64_t written_bytes() const { return written_bytes_; }

 private:
  bool WriteDifferences(int to, std::uint64_t offset, bool compares);
  bool HasRoom(int to);

  std::uint64_t left_free_bytes_;
  std::uint64_t read_bytes_ = 0;
  std::uint64_t written_bytes_ = 0;
  std::uint64_t room_check_at_bytes_ = 0;
  std::string piece_;
  std::string found_;
};

// Owner, mode, extended attributes and time of modification. Both descriptors may be O_PATH, also of a symbolic link.
Result<void> SyncAttributes(int from, int to, const std::string& path);

// The path that opens this very file again.
std::string PathOfDescriptor(int fd);

}  // namespace hs::mirror
