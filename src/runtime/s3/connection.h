// Opens a blocking connection to an S3 store. With https, the store's certificate must be valid for its name and come
// from an authority that this box trusts (its distribution's list, or SSL_CERT_FILE).
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/time.h"
#include "runtime/data/talk/stream.h"

namespace hs {

struct S3Endpoint {
  bool tls = false;
  std::string host;  // a name or an address, without brackets
  std::string port;
  std::string authority;  // for the Host header
  std::string path;       // before the bucket; empty, or with a slash at its start
};
// http[s]://HOST[:PORT][/PATH]. Without a scheme it is http.
Result<S3Endpoint> ParseS3Endpoint(std::string_view url);

// Each read or write waits `silence_max` at most, and `stop` ends it at once. kReconnect: another try may succeed.
Result<std::unique_ptr<ByteStream>> DialS3(const S3Endpoint& endpoint, Duration silence_max,
                                           const std::stop_token& stop);

}  // namespace hs
