// `Range: bytes=A-B` (RFC 9110, section 14), and answers that honour it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "runtime/data/object_store.h"

namespace hs {

struct ByteRange {
  std::uint64_t from = 0;
  std::uint64_t size = 0;
  bool part = false;  // 206 instead of 200
};

// All of it where there is no range, or one that is not of one piece. Nothing: it lies behind the end.
std::optional<ByteRange> ReadRange(std::string_view header, std::uint64_t size);
// The value of that header for a part of an object of `size` bytes.
std::string ContentRange(const ByteRange& range, std::uint64_t size);

// The whole answer. False: it broke off, and the connection is of no use any more.
bool SendContent(HttpConnection& http, ObjectStore& objects, const ObjectRecord& record,
                 const ByteRange& range, HttpHeaders headers);

}  // namespace hs
