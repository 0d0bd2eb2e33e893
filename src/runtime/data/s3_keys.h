// The keys with which S3 clients sign. Each is an object of the program's own, so every box knows it.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "runtime/data/objects.h"

namespace hs {

struct S3Key {
  std::string id;
  std::string secret;
};

class S3Keys {
 public:
  explicit S3Keys(Objects& objects) : objects_(objects) {}
  Result<S3Key> Create();
  Result<std::vector<ObjectInfo>> List();  // names are ids
  Result<void> Remove(const std::string& id);
  // Nothing: there is none. An error: that cannot be told now. One that was removed is good for 5 s more at most.
  Result<std::optional<std::string>> SecretOf(const std::string& id);

 private:
  struct KnownKey {
    std::optional<std::string> secret;
    std::chrono::steady_clock::time_point until;
  };
  Objects& objects_;
  std::mutex mutex_;
  std::map<std::string, KnownKey> known_;
};

}  // namespace hs
