// The body of an S3 request, without its chunk framing. Its end is given only after all that the client said of it was
// verified: signature, length, Content-MD5, and the checksum in a header or a trailer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "runtime/data/s3/checksum.h"
#include "runtime/data/s3/request.h"
#include "runtime/data/talk/xml.h"

namespace hs::s3 {

class BodyReader {
 public:
  // `algorithm`: of the checksum that it must have, and that is computed also where the client sends none.
  // `own_checksum`: false where the checksum headers speak of something else than this body.
  explicit BodyReader(const Request& request, std::string algorithm = {}, bool own_checksum = true);
  // As a ByteSource. After -1 there is a fault.
  std::ptrdiff_t operator()(char* into, std::size_t size);

  // One may be there before the first read.
  const std::optional<Fault>& fault() const { return fault_; }
  // Both once the end was read.
  const std::string& Md5() const { return md5_; }  // hex
  const Checksum& checksum() const { return checksum_; }

 private:
  Answered<void> Prepare(std::string algorithm, bool own_checksum);
  Answered<void> Verify();

  const Request& request_;
  std::optional<ChunkReader> chunks_;
  std::optional<RunningDigest> signed_digest_;
  RunningDigest md5_running_{RunningDigest::Kind::kMd5};
  RunningChecksum checksum_running_{""};
  std::optional<std::string> wanted_checksum_;  // of a header
  std::uint64_t size_ = 0;
  std::string md5_;
  Checksum checksum_;
  std::optional<Fault> fault_;
  bool ended_ = false;
};

// All of a body of at most 4 MiB.
Answered<Xml> ReadXmlBody(const Request& request, bool own_checksum = true);

}  // namespace hs::s3
