#include "runtime/s3/answers.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "runtime/data/talk/xml.h"

namespace hs {
namespace {

constexpr std::size_t kStoreWordsMax = 300;
constexpr std::array kTransientStatuses{408, 429, 500, 502, 503, 504};

}  // namespace

std::string FirstElement(std::string_view answer, std::string_view name) {
  auto texts = s3::Elements(answer, name);
  return texts.empty() ? std::string() : std::move(texts.front());
}

Result<BucketPage> ReadPage(std::string_view answer) {
  const auto no_list = Fail(Reaction::kRetryLater, "the store's answer is not a whole list of objects");
  const std::string truncated = FirstElement(answer, "IsTruncated");
  if (s3::Blocks(answer, "ListBucketResult").size() != 1 || (truncated != "true" && truncated != "false"))
    return no_list;
  BucketPage page{{}, truncated == "true", FirstElement(answer, "NextContinuationToken")};
  for (const std::string& object : s3::Blocks(answer, "Contents")) {
    BucketRow row{FirstElement(object, "Key")};
    const std::string size = FirstElement(object, "Size");
    const auto [end, failure] = std::from_chars(size.data(), size.data() + size.size(), row.size);
    if (row.key.empty() || failure != std::errc() || end != size.data() + size.size()) return no_list;
    page.rows.push_back(std::move(row));
  }
  if (page.more && page.rows.empty() && page.token.empty()) return no_list;
  return page;
}

Error StoreRefusal(int status, std::string_view answer, std::string_view region) {
  const std::string code = FirstElement(answer, "Code");
  const std::string words = FirstElement(answer, "Message").substr(0, kStoreWordsMax);
  Error error{Reaction::kRetryLater, "the store answered with status " + std::to_string(status)};
  if (!words.empty()) error.message += ": " + words;
  if (error.message.ends_with('.')) error.message.pop_back();
  if (status >= 300 && status < 400) {
    error.message += ". Set region and endpoint_url in the keys to those of the bucket";
    if (!region.empty()) error.message += " (" + std::string(region.substr(0, kStoreWordsMax)) + ")";
  }
  if (code == "ExpiredToken") error.message += ". Replace the keys and their aws_session_token";
  if (status == 404 && (code == "NoSuchKey" || code == "NoSuchUpload")) error.reaction = Reaction::kFixInput;
  if (std::ranges::count(kTransientStatuses, status) > 0 || code == "RequestTimeout" ||
      code == "InternalError" || code == "SlowDown")
    error.reaction = Reaction::kReconnect;
  return error;
}

}  // namespace hs
