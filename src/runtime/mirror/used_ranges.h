// The parts of a copy that hold data. A catch-up skips the others, and a comparison does not read them.
#pragma once

#include <cstdint>
#include <optional>

#include "runtime/mirror/drbd.h"

namespace hs::mirror {

struct ByteRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};
// The next range at or after `from` in pieces of 64 MiB that were written to, of `length` at most. Nothing: none is left.
Result<std::optional<ByteRange>> NextWrittenRange(const std::string& file, std::uint64_t from,
                                                  std::uint64_t length);

// Discards the free space of the mounted file system from `from` on, and reserves it again in this box's file.
// It ends after 1 s or with the catch-up, and returns how far it came. It can hang like all that uses the file system.
Result<std::uint64_t> TrimFreeSpace(const Drbd& drbd, const Place& place, std::uint64_t from);

}  // namespace hs::mirror
