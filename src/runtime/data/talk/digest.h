// Digests of what passes by.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/ids.h"

struct evp_md_ctx_st;
struct XXH3_state_s;

namespace hs {

class RunningDigest {
 public:
  // kQuick finds damage and nothing else (XXH3, 128 bits): for parts, whose object has a SHA-256 of its own.
  enum class Kind { kSha256, kMd5, kSha1, kQuick };
  explicit RunningDigest(Kind kind = Kind::kSha256);
  void Add(std::string_view bytes);
  std::string Finish();   // 32, 20 or 16 bytes; once
  Digest FinishDigest();  // the same, filled up with zeros

 private:
  struct Free {
    void operator()(evp_md_ctx_st* context) const;
    void operator()(XXH3_state_s* state) const;
  };
  std::unique_ptr<evp_md_ctx_st, Free> context_;
  std::unique_ptr<XXH3_state_s, Free> quick_;
};

// As the record of an object of this name has it.
RunningDigest DigestFor(std::string_view name);
Digest ContentDigest(std::string_view name, std::string_view bytes);

}  // namespace hs
