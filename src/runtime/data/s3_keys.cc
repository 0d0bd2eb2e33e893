#include "runtime/data/s3_keys.h"

#include <algorithm>

#include "runtime/crypto/primitives.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::string_view kPrefix = ".keys/";
constexpr std::uint32_t kKeyCopies = 5;
constexpr auto kKeyKnown = std::chrono::seconds(5);
constexpr std::size_t kKnownMax = 1000;

// Letters and digits only, which every client takes.
std::string RandomWord(std::size_t size, std::string_view letters) {
  std::string word = RandomBytes(size);
  for (char& c : word) c = letters[static_cast<unsigned char>(c) % letters.size()];
  return word;
}

bool IsKeyId(std::string_view id) {
  return id.size() == 20 &&
         std::ranges::all_of(id, [](char c) { return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); });
}

}  // namespace

Result<S3Key> S3Keys::Create() {
  // 32 letters each: no rest, so every letter is as likely as the others.
  constexpr std::string_view kUpper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  constexpr std::string_view kLower = "abcdefghijklmnopqrstuvwxyz234567";
  S3Key key{"HS" + RandomWord(18, kUpper), RandomWord(40, kLower)};
  const auto put = objects_.Put({{std::string(kPrefix) + key.id, key.secret, {}, kKeyCopies}});
  if (!put) return std::unexpected(put.error());
  return key;
}

Result<std::vector<ObjectInfo>> S3Keys::List() {
  auto rows = objects_.List(kPrefix, "", 10'000);
  if (!rows) return rows;
  for (ObjectInfo& row : *rows) row.name.erase(0, kPrefix.size());
  return rows;
}

Result<void> S3Keys::Remove(const std::string& id) {
  const auto secret = SecretOf(id);
  if (!secret) return std::unexpected(secret.error());
  if (!*secret) return BadInput("there is no key '" + id + "'");
  const std::lock_guard lock(mutex_);
  known_.erase(id);
  return objects_.Remove(std::string(kPrefix) + id);
}

Result<std::optional<std::string>> S3Keys::SecretOf(const std::string& id) {
  if (!IsKeyId(id)) return std::nullopt;
  const auto now = std::chrono::steady_clock::now();
  {
    const std::lock_guard lock(mutex_);
    const auto found = known_.find(id);
    if (found != known_.end() && found->second.until > now) return found->second.secret;
  }
  std::optional<std::string> secret;
  if (const auto opened = objects_.Open(std::string(kPrefix) + id)) {
    auto read = ReadFile((*opened)->path());
    if (!read) return std::unexpected(read.error());
    secret = *std::move(read);
  } else if (opened.error().reaction != Reaction::kFixInput) {
    return Fail(Reaction::kRetryLater, opened.error().message);
  }
  const std::lock_guard lock(mutex_);
  if (known_.size() >= kKnownMax) known_.clear();
  known_[id] = {secret, now + kKeyKnown};
  return secret;
}

}  // namespace hs
