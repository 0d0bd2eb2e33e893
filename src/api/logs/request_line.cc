#include "api/logs/request_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "api/json.h"
#include "base/text.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr std::string_view kRequestsLeftOut = "(left out) ";
constexpr std::size_t kLoggedMethodMax = 20, kLoggedHostMax = 100, kLoggedWordMax = 256;

std::string RequestWord(std::string_view text, std::size_t size_max, char separator = ' ') {
  std::string word;
  for (const char c : text) {
    if (word.size() >= size_max) return word + "...";
    if (c > ' ' && c <= '~' && c != separator) {
      word += c;
    } else {
      word += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return word.empty() ? "-" : word;
}

std::string FromRequestWord(std::string_view word) { return std::string(word == "-" ? "" : word); }

}  // namespace

bool KeepsRequests(std::string_view version) { return FormatOfVersion(version) > kFormatFourth; }

std::string LoggedRequestText(const LoggedRequest& request) {
  std::string text = fmt::format(
      "{} {}{} {} {}ms {} replica={} door={}", RequestWord(request.method, kLoggedMethodMax, '('),
      RequestWord(request.host, kLoggedHostMax, '/'),
      RequestWord((request.path.starts_with('/') ? "" : "/") + request.path, kLoggedWordMax),
      request.status == 0 ? "-" : std::to_string(request.status), request.duration_ms, request.outcome,
      RequestWord(request.replica, kLoggedWordMax), RequestWord(request.door, kLoggedWordMax));
  if (request.id.empty()) return text;
  return text + fmt::format(" client={} bytes={} id={}", RequestWord(request.client, kLoggedHostMax),
                            request.bytes, RequestWord(request.id, kLoggedHostMax));
}

bool IsUneventfulRequest(std::string_view text) {
  for (int word = 0; word < 4; ++word) TakeUpTo(text, ' ');
  const std::string_view outcome = TakeUpTo(text, ' ');
  return outcome == kServedOutcome || outcome == kCancelledOutcome || outcome == kMaintenanceOutcome;
}

std::optional<LoggedRequest> ParseLoggedRequest(std::string_view text) {
  std::vector<std::string_view> words = Split(text, ' ');
  const bool is_access = words.size() == 10 && TakeUpTo(words[7], '=') == "client" &&
                         TakeUpTo(words[8], '=') == "bytes" && TakeUpTo(words[9], '=') == "id";
  if (words.size() == 7)
    words.resize(10);
  else if (!is_access)
    return std::nullopt;
  if (!std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) return std::nullopt;
  const std::size_t slash = words[1].find('/');
  const auto status = words[2] == "-" ? std::optional(0) : ParseInteger<int>(words[2]);
  const auto duration_ms = ParseInteger<std::int64_t>(TakeUpTo(words[3], 'm'));
  if (slash == std::string_view::npos || !status || !duration_ms || TakeUpTo(words[5], '=') != "replica" ||
      TakeUpTo(words[6], '=') != "door")
    return std::nullopt;
  return LoggedRequest{.method = FromRequestWord(words[0]),
                       .host = FromRequestWord(words[1].substr(0, slash)),
                       .path = std::string(words[1].substr(slash)),
                       .status = *status,
                       .duration_ms = *duration_ms,
                       .outcome = std::string(words[4]),
                       .replica = FromRequestWord(words[5]),
                       .door = FromRequestWord(words[6]),
                       .id = std::string(words[9]),
                       .client = FromRequestWord(words[7]),
                       .bytes = ParseInteger<std::uint64_t>(words[8]).value_or(0)};
}

std::string RequestsLeftOutText(std::uint64_t count) { return fmt::format("{}{}", kRequestsLeftOut, count); }

std::optional<std::uint64_t> ParseRequestsLeftOut(std::string_view text) {
  if (!text.starts_with(kRequestsLeftOut)) return std::nullopt;
  return ParseInteger<std::uint64_t>(text.substr(kRequestsLeftOut.size()));
}

std::string RequestsLeftOutNote(std::uint64_t count) {
  return fmt::format(
      "left out: about {} more requests in this period. The reverse proxy logs only "
      "some requests of a burst, and none while it cannot write to its disk",
      count);
}

std::string StoredRequestJson(WallMs at_ms, std::string_view service, std::string_view text, bool notes) {
  const std::optional<LoggedRequest> request = ParseLoggedRequest(text);
  if (!request && !notes) return "";
  json::object object;
  if (!request) {
    const std::uint64_t count = ParseRequestsLeftOut(text).value_or(1);
    object["note"] = RequestsLeftOutNote(count);
    object["left_out"] = count;
  }
  object["at_ms"] = at_ms;
  object["service"] = SafeText(service);
  if (request) {
    object["method"] = request->method;
    object["host"] = request->host;
    object["path"] = request->path;
    object["status"] = request->status == 0 ? json::value() : json::value(request->status);
    object["duration_ms"] = request->duration_ms;
    object["outcome"] = request->outcome;
    object["replica"] = request->replica;
    object["door"] = request->door;
    if (!request->id.empty()) {
      object["id"] = request->id;
      object["client"] = request->client;
      object["bytes"] = request->bytes;
    }
    object["line"] = SafeText(text);
  }
  return json::serialize(object) + "\n";
}

}  // namespace hs
