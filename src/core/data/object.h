// What is known of an object beside its bytes, and which of two versions of a name holds.
//
// A record travels with every copy, so any box that has one can tell the others. Invariant: all boxes that compare the
// same two records choose the same one, in whatever order the records come.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace hs {

// Greater wins. A usual put has its moment as `major`. One that is written only if there is none takes the `major` of
// what was removed there before, or 0, and the time that was left until the end of all times as `minor`: the first of
// several such puts wins, and every later usual put or removal wins over all of them.
struct ObjectVersion {
  std::uint64_t major = 0;  // microseconds since 1970
  std::uint64_t minor = 0;
  friend auto operator<=>(const ObjectVersion&, const ObjectVersion&) = default;
};

enum class ObjectKind : std::uint8_t {
  kWhole = 0,
  kParts = 1,    // the bytes are in several objects of their own, PartName()
  kRemoved = 2,  // there is no such object any more
};

struct ObjectPart {
  std::uint32_t number = 0;
  std::uint64_t size = 0;
  Digest digest;
  friend bool operator==(const ObjectPart&, const ObjectPart&) = default;
};

struct ObjectRecord {
  std::string name;
  ObjectVersion version;
  ObjectKind kind = ObjectKind::kWhole;
  std::uint32_t copies = 2;
  std::uint64_t size = 0;
  Digest digest;  // SHA-256 of the content
  std::string
      about;  // opaque here: what an S3 client said of it. Of a part: a line with the name of its object
  std::string upload;  // kParts: names the parts
  std::vector<ObjectPart> parts;
  friend bool operator==(const ObjectRecord&, const ObjectRecord&) = default;
};

inline constexpr std::uint32_t kCopiesMax = 64;
inline constexpr std::size_t kObjectNameMax = 1024;
inline constexpr std::string_view kPartsPrefix = ".parts/";
inline constexpr std::string_view kUploadsPrefix = ".uploads/";

inline bool Replaces(const ObjectRecord& a, const ObjectRecord& b) {
  return std::tie(a.version, a.digest) > std::tie(b.version, b.digest);
}

// Of a put at `now_us` over `before` (nothing: zero). Never older than what it replaces, whatever the clock says.
ObjectVersion NextVersion(const ObjectVersion& before, std::uint64_t now_us);
// The same for a put that is written only where there is none. `removed`: the version of the removal, or zero.
ObjectVersion FirstVersion(const ObjectVersion& removed, std::uint64_t now_us);
// When it was put.
std::uint64_t PutTime(const ObjectVersion& version);

std::string PartName(std::string_view upload, std::uint32_t number);
std::string_view UploadOf(std::string_view part_name);
// Of one part of an object, as far as the object's own record tells it: the part may have another version.
ObjectRecord PartRecord(const ObjectRecord& object, const ObjectPart& part);

// For names that people give: text of at most 1,024 bytes without control characters, `.` and `..` as a folder, and a
// slash or a dot at the start. The error says which rule is broken.
Result<void> CheckObjectName(std::string_view name);
// UTF-8 that is well-formed by RFC 3629, without control characters.
bool IsPlainText(std::string_view text);

}  // namespace hs
