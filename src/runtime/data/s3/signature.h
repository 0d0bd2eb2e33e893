// AWS Signature Version 4, as S3 clients sign their requests: in the Authorization header, in the address (presigned),
// and for each chunk of a body. Source: Amazon S3 API Reference, "Authenticating Requests".
//
// Nothing here reads a clock or a file; times come as arguments.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/data/talk/http.h"

namespace hs::s3 {

// What a client claims. Nothing is proven yet.
struct Claim {
  std::string key_id;
  std::string moment;                // 20261224T101500Z
  std::string scope;                 // 20261224/us-east-1/s3/aws4_request
  std::vector<std::string> headers;  // signed ones, in their order
  std::string signature;
  std::string payload;          // SHA-256 of the body in hex, or a word for how it is signed
  std::uint64_t expires_s = 0;  // presigned: how long it is good
};

// Nothing: the request carries no signature of this kind.
std::optional<Claim> ReadClaim(const HttpHead& head, const HttpTargetParts& target);

// An address signed in the older way (signature version 2), as s3cmd makes them: for reading one object until a moment.
struct OldClaim {
  std::string key_id;
  std::string signature;
  std::int64_t until = 0;  // seconds since 1970
};
std::optional<OldClaim> ReadOldClaim(const HttpHead& head, const HttpTargetParts& target);
std::string OldSignatureOf(const OldClaim& claim, const std::string& secret, const HttpHead& head);

// The key for one day and scope.
std::string SigningKey(const std::string& secret, const std::string& scope);
std::string SignatureOf(const Claim& claim, const std::string& signing_key, const HttpHead& head,
                        const HttpTargetParts& target);

// Seconds since 1970 of such a moment; nothing when it is none.
std::optional<std::int64_t> SecondsOf(const std::string& moment);

inline constexpr std::string_view kSignedChunks = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
inline constexpr std::string_view kSignedChunksWithTrailer = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
inline constexpr std::string_view kUnsignedChunks = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";

// Takes the chunks of a body apart and checks the signature of each (nothing else reads them). -1 from Read when one is
// wrong.
class ChunkReader {
 public:
  using Read = std::function<std::ptrdiff_t(char*, std::size_t)>;
  ChunkReader(const Claim& claim, std::string signing_key, Read read);
  std::ptrdiff_t operator()(char* into, std::size_t size);
  // The headers behind the last chunk, once the end was read. Those of signed chunks are verified.
  const HttpHeaders& trailers() const { return trailers_; }

 private:
  bool ReadTrailers();
  bool NextChunk();
  std::optional<std::string> ReadLine();
  std::ptrdiff_t ReadSome(char* into, std::size_t size);

  const std::string scope_line_;
  const std::string signing_key_;
  const bool is_signed_;
  std::string previous_;
  Read read_;
  std::string buffer_;
  std::size_t at_ = 0;
  std::string chunk_;  // whole, and verified
  std::size_t given_ = 0;
  bool ended_ = false;
  HttpHeaders trailers_;
};

}  // namespace hs::s3
