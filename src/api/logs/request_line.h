// A request that failed or was slow, as a line of text and as JSON. The stored line is also what people read and search:
//
//   GET shop.example/cart 500 12ms failed replica=web-3fa9c1de door=box1
//
// An access log also has the requests that went well. Its lines end with `client=192.0.2.7 bytes=512 id=ID`.
//
// A line "(left out) 120" counts requests that have no line of their own. Lines are printable ASCII. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace hs {

// Returns whether a box of this version keeps requests. An older one would answer with its replicas' output.
bool KeepsRequests(std::string_view version);

// The outcomes that only an access log has.
inline constexpr std::string_view kServedOutcome = "served", kCancelledOutcome = "cancelled",
                                  kMaintenanceOutcome = "maintenance";
// Returns whether a stored line has one of them.
bool IsUneventfulRequest(std::string_view text);

struct LoggedRequest {
  std::string method{};
  std::string host{};
  std::string path{};  // without the query
  int status = 0;      // 0: the client got none
  std::int64_t duration_ms = 0;
  std::string outcome{};  // failed, slow, refused, timeout, broken or abandoned
  std::string replica{};  // empty: it reached none, or the replica is not known
  std::string door{};     // the name of the box
  // Only an access log has these.
  std::string id{};
  std::string client{};
  std::uint64_t bytes = 0;  // of the response, with its headers
  friend bool operator==(const LoggedRequest&, const LoggedRequest&) = default;
};

// The fields may hold any bytes. Long ones are cut and end in "...", and bytes that are not printable become %XX.
std::string LoggedRequestText(const LoggedRequest& request);
std::optional<LoggedRequest> ParseLoggedRequest(std::string_view text);

std::string RequestsLeftOutText(std::uint64_t count);
std::optional<std::uint64_t> ParseRequestsLeftOut(std::string_view text);

// Returns a stored line as a line of JSON. A count and a damaged line become {note, left_out}, or nothing without `notes`.
std::string StoredRequestJson(WallMs at_ms, std::string_view service, std::string_view text, bool notes);
std::string RequestsLeftOutNote(std::uint64_t count);

}  // namespace hs
