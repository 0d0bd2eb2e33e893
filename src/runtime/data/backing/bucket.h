// A bucket of any store that speaks S3: puts, gets, removes and lists what lies below one prefix.
//
// All calls block.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/data/world.h"
#include "runtime/data/local_store.h"
#include "runtime/s3/client.h"

namespace hs {

struct BucketCall {
  std::string method;  // PUT, GET or DELETE
  std::string key;
  std::filesystem::path file;  // PUT: the content. GET: where to
  std::string sha256;          // PUT: of the content, for the store to check; empty: not known
};

class Bucket {
 public:
  // `scratch` gives the name of a new file.
  static Result<Bucket> Open(const StoreAccess& access, std::function<std::filesystem::path()> scratch);

  // Up to 16 at a time. For each, in order. An error has the store's words; kFixInput: it has no such key.
  std::vector<Result<void>> Run(const std::vector<BucketCall>& calls) const;
  // Hands the content over as it comes.
  Result<HeldContent> Get(const std::string& key,
                          const std::function<Result<HeldContent>(const ByteSource& source)>& take) const;
  // At most 1,000 whose keys begin with `folder`, behind `after`.
  Result<BucketPage> List(const std::string& folder, const std::string& after) const;
  // Puts, gets and removes a small file.
  Result<void> Try() const;

 private:
  Bucket(S3Client client, std::string prefix, std::function<std::filesystem::path()> scratch)
      : client_(std::move(client)), prefix_(std::move(prefix)), scratch_(std::move(scratch)) {}
  Result<void> RunOne(const BucketCall& call) const;

  S3Client client_;
  std::string prefix_;
  std::function<std::filesystem::path()> scratch_;
};

}  // namespace hs
