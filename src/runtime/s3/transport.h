// Sends requests to one bucket of an S3 store: signs them (AWS Signature Version 4), reuses connections, and retries.
//
// Invariants:
//  1. A request succeeds only with a status that it lists. Redirects are not followed.
//  2. The signature covers the SHA-256 of the body, so the store refuses a body that was damaged on its way.
//     Each PUT also has Content-MD5.
//  3. Files pass through a buffer of kS3Piece bytes.
//
// Thread-safe; all calls block. Errors are classed as StoreRefusal describes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/data/store_address.h"
#include "runtime/data/talk/http.h"
#include "runtime/s3/connection.h"

namespace hs {

inline constexpr std::size_t kS3Piece = 256u << 10;

struct S3Options {
  int attempts = 6;  // of one request; the pause between two doubles from 250 ms
  Duration silence_max = 60s;
  std::stop_token stop = {};
};

struct FileRange {
  int file = -1;  // -1: none
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};

struct S3Request {
  std::string method = {};
  std::string key = {};  // empty: the bucket itself
  std::map<std::string, std::string> query = {};
  std::map<std::string, std::string> headers = {};  // names in small letters
  std::string body = {};
  FileRange content = {};   // sent instead of `body`
  std::string sha256 = {};  // of the body, in hex; empty: it is computed
  std::vector<int> statuses = {200};
  bool streams = false;  // the caller reads the body of the answer
};

struct S3Answer {
  HttpHead head;
  std::string body;
  std::unique_ptr<HttpConnection> connection;  // only where the request streams
};

class S3Transport {
 public:
  S3Transport(S3Endpoint endpoint, StoreKeys keys, std::string bucket, S3Options options)
      : endpoint_(std::move(endpoint)),
        keys_(std::move(keys)),
        bucket_(std::move(bucket)),
        options_(std::move(options)) {}

  Result<S3Answer> Call(S3Request request);
  // Takes back the connection of an answer that was read to its end.
  void Release(std::unique_ptr<HttpConnection> connection);
  // Waits before the next try. False: there is none after so many failures, or the program ends.
  bool PauseAfter(int failures) const;

 private:
  Result<std::unique_ptr<HttpConnection>> Acquire();
  Result<S3Answer> CallOnce(const S3Request& request);
  HttpHeaders SignedHeaders(const S3Request& request, const std::string& path,
                            const std::string& query) const;

  const S3Endpoint endpoint_;
  const StoreKeys keys_;
  const std::string bucket_;
  const S3Options options_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<HttpConnection>> idle_;
};

}  // namespace hs
