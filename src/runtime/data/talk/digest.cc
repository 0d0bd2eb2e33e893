#include "runtime/data/talk/digest.h"

#include <openssl/evp.h>
#include <xxhash.h>

#include <algorithm>

#include "base/check.h"
#include "core/data/object.h"

namespace hs {

void RunningDigest::Free::operator()(evp_md_ctx_st* context) const { EVP_MD_CTX_free(context); }
void RunningDigest::Free::operator()(XXH3_state_s* state) const { XXH3_freeState(state); }

RunningDigest::RunningDigest(Kind kind) {
  if (kind == Kind::kQuick) {
    quick_.reset(XXH3_createState());
    HS_CHECK(quick_ != nullptr && XXH3_128bits_reset(quick_.get()) == XXH_OK);
    return;
  }
  context_.reset(EVP_MD_CTX_new());
  const EVP_MD* method = kind == Kind::kMd5 ? EVP_md5() : kind == Kind::kSha1 ? EVP_sha1() : EVP_sha256();
  HS_CHECK(EVP_DigestInit_ex(context_.get(), method, nullptr) == 1);
}

void RunningDigest::Add(std::string_view bytes) {
  if (quick_) {
    XXH3_128bits_update(quick_.get(), bytes.data(), bytes.size());
  } else {
    EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
  }
}

std::string RunningDigest::Finish() {
  if (quick_) {
    XXH128_canonical_t canonical;
    XXH128_canonicalFromHash(&canonical, XXH3_128bits_digest(quick_.get()));
    return {reinterpret_cast<const char*>(canonical.digest), sizeof canonical.digest};
  }
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  EVP_DigestFinal_ex(context_.get(), out, &size);
  return {reinterpret_cast<const char*>(out), size};
}

Digest RunningDigest::FinishDigest() {
  Digest digest;
  const std::string bytes = Finish();
  std::copy_n(bytes.begin(), std::min(bytes.size(), digest.bytes.size()), digest.bytes.begin());
  return digest;
}

RunningDigest DigestFor(std::string_view name) {
  return RunningDigest(name.starts_with(kPartsPrefix) ? RunningDigest::Kind::kQuick
                                                      : RunningDigest::Kind::kSha256);
}

Digest ContentDigest(std::string_view name, std::string_view bytes) {
  RunningDigest digest = DigestFor(name);
  digest.Add(bytes);
  return digest.FinishDigest();
}

}  // namespace hs
