// The S3 client for backups and `data backing`: puts, reads, lists and removes the objects of one bucket.
//
// Memory does not grow with the size of an object. Thread-safe; all calls block. Copies of a client share its connections.
// kFixInput means that the store has no such key, and kReconnect that it did not answer in any attempt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/data/store_address.h"
#include "runtime/s3/answers.h"
#include "runtime/s3/transport.h"

namespace hs {

inline constexpr std::uint64_t kS3PartSize = 64u << 20;

// The content of one object. A connection that breaks is continued at the same byte of the same version.
class S3Download {
 public:
  S3Download(std::shared_ptr<S3Transport> transport, std::string key)
      : transport_(std::move(transport)), key_(std::move(key)) {}

  // The number of bytes; 0 at the end.
  Result<std::size_t> Read(char* into, std::size_t size);

 private:
  Result<void> Request();

  std::shared_ptr<S3Transport> transport_;
  std::string key_;
  std::unique_ptr<HttpConnection> connection_;
  std::string etag_;
  std::uint64_t offset_ = 0;
  std::uint64_t broke_at_ = 0;
  int failures_ = 0;  // since the last progress of kS3Piece bytes
  bool ended_ = false;
};

class S3Client {
 public:
  // `keys`: as ReadStoreKeys reads them. Opens no connection yet.
  static Result<S3Client> Open(std::string_view keys, std::string bucket, S3Options options);

  // A file above kS3PartSize goes as a multipart upload. `sha256`: of the file, in hex; empty: not known.
  Result<void> Put(const std::string& key, const std::filesystem::path& file,
                   const std::string& sha256 = {}) const;
  S3Download Download(std::string key) const { return {transport_, std::move(key)}; }
  Result<void> Get(const std::string& key, const std::filesystem::path& file) const;
  // Reads the object back. True: it has exactly the bytes of the file.
  Result<bool> Equals(const std::string& key, const std::filesystem::path& file) const;
  // A key that does not exist is removed already.
  Result<void> Remove(const std::string& key) const;
  // Up to 1,000 keys behind `after`, in order. A page with `more` has at least one.
  Result<BucketPage> ListPage(const std::string& prefix, const std::string& after) const;
  Result<std::vector<BucketRow>> List(const std::string& prefix) const;
  // Aborts unfinished multipart uploads of the keys that `ours` accepts. A store bills their parts until then.
  Result<void> AbortUploads(const std::string& prefix,
                            const std::function<bool(const std::string& key)>& ours) const;

 private:
  explicit S3Client(std::shared_ptr<S3Transport> transport) : transport_(std::move(transport)) {}
  Result<void> PutParts(const std::string& key, const std::string& upload, FileRange content) const;
  Result<void> Abort(const std::string& key, const std::string& upload) const;

  std::shared_ptr<S3Transport> transport_;
};

}  // namespace hs
