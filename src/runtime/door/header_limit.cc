#include "runtime/door/header_limit.h"

#include <fmt/format.h>

namespace hs {
namespace {

constexpr int kHeaderBytesMax = 64 << 10;
// A buffer also holds the request's line, 8 bytes for each header, and the headers that doors add.
constexpr int kBufferBytes = 80 << 10;
constexpr int kRewriteBytes = 4 << 10;
constexpr int kHeadersMax = 256;

}  // namespace

std::string RenderHeaderRoom() {
  return fmt::format("  tune.bufsize {}\n  tune.maxrewrite {}\n  tune.http.maxhdr {}\n", kBufferBytes,
                     kRewriteBytes, kHeadersMax);
}

// HAProxy does not tell a request that overflows its buffer from one that is malformed.
std::string RenderUnreadRequest() {
  return R"(  http-error status 400 content-type "text/plain" string "the request is malformed, or its headers are larger than 64 KB\n"
)";
}

std::string RenderRequestLimit() {
  return fmt::format(
      R"(  http-request return status 431 content-type "text/plain" string "the request's headers are larger than 64 KB\n" if {{ req.hdrs,length gt {} }}
)",
      kHeaderBytesMax);
}

std::string RenderAnswerLimit(const DoorConfig& config) {
  return fmt::format(
      R"(  http-response return status 502 content-type "text/plain" string "the headers of the service's answer are larger than 64 KB\n" if {{ res.hdrs,length gt {} }}
  errorfile 502 {}
)",
      kHeaderBytesMax, EscapeWord(UnreadAnswerPath(config)));
}

std::string UnreadAnswerPath(const DoorConfig& config) { return config.dir + "/unread.http"; }

std::string RenderUnreadAnswer() {
  return RenderRefusal(
      "the replica closed the connection, or its answer is malformed or has more than 64 KB of headers\n");
}

}  // namespace hs
