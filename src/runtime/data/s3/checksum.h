// The checksums of S3: of a body, and of an object from those of its parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/data/crc.h"
#include "runtime/data/talk/digest.h"
#include "runtime/data/talk/http.h"

namespace hs::s3 {

inline constexpr std::string_view kChecksumHeader = "x-amz-checksum-";

struct Checksum {
  std::string algorithm;  // crc32, crc32c, crc64nvme, sha1 or sha256; empty: there is no checksum
  std::string value;      // base64; a composite one ends with a dash and the number of parts
  std::string Header() const { return std::string(kChecksumHeader) + algorithm; }
  std::string Name() const;  // CRC32
  std::string Type() const { return value.find('-') == std::string::npos ? "FULL_OBJECT" : "COMPOSITE"; }
  std::string Xml() const;
  void AddTo(HttpHeaders& headers) const;
  friend bool operator==(const Checksum&, const Checksum&) = default;
};

// `CRC32` as `crc32`.
std::string AlgorithmOf(std::string_view name);
// Null: it is no cyclic redundancy check.
const Crc* CrcOf(std::string_view algorithm);
// Those that the headers give.
std::vector<Checksum> ChecksumsIn(const HttpHeaders& headers);

class RunningChecksum {
 public:
  explicit RunningChecksum(std::string algorithm);  // empty: it computes nothing
  void Add(std::string_view bytes);
  Checksum Finish();  // once

 private:
  std::string algorithm_;
  const Crc* crc_;
  std::uint64_t value_ = 0;
  std::optional<RunningDigest> digest_;
};

struct PartChecksum {
  std::string value;
  std::uint64_t size = 0;
};
// `composite`: the checksum of the parts' checksums. Otherwise that of all bytes, which only a CRC can give.
Checksum JoinChecksums(const std::string& algorithm, bool composite, const std::vector<PartChecksum>& parts);

}  // namespace hs::s3
