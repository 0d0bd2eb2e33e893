#include "runtime/door/header_limit.h"

#include <fmt/format.h>

namespace hs {
namespace {

constexpr int kHeadersMax = 256;
constexpr int kSmallBufferBytes = 4 << 10;  // holds a browser's request with its cookies

// HAProxy evaluates the condition itself, so the file stays right when its package is upgraded.
std::string WhereSmallBuffersExist(std::string_view line) {
  return fmt::format(".if version_atleast(3.4.0)\n  {}\n.endif\n", line);
}

}  // namespace

// A buffer also holds the request's line, 8 bytes for each header, and the headers that doors add.
std::string RenderHeaderRoom(const DoorConfig& config) {
  const std::uint32_t bytes = config.headers_kb << 10;
  return fmt::format("  tune.bufsize {}\n  tune.maxrewrite {}\n  tune.http.maxhdr {}\n", bytes + bytes / 4,
                     bytes / 16, kHeadersMax) +
         WhereSmallBuffersExist(fmt::format("tune.bufsize.small {}", kSmallBufferBytes));
}

std::string RenderSmallRetries() { return WhereSmallBuffersExist("option use-small-buffers l7-retries"); }

// HAProxy does not tell a request that overflows its buffer from one that is malformed.
std::string RenderUnreadRequest(const DoorConfig& config) {
  return fmt::format(
      R"(  http-error status 400 content-type "text/plain" string "the request is malformed, or its headers are larger than {} KB\n"
)",
      config.headers_kb);
}

std::string RenderRequestLimit(const DoorConfig& config) {
  return fmt::format(
      R"(  http-request return status 431 content-type "text/plain" string "the request's headers are larger than {} KB\n" if {{ req.hdrs,length gt {} }}
)",
      config.headers_kb, config.headers_kb << 10);
}

std::string RenderAnswerLimit(const DoorConfig& config) {
  return fmt::format(
      R"(  http-response return status 502 content-type "text/plain" string "the headers of the service's answer are larger than {} KB\n" if {{ res.hdrs,length gt {} }}
  errorfile 502 {}
)",
      config.headers_kb, config.headers_kb << 10, EscapeWord(UnreadAnswerPath(config)));
}

std::string UnreadAnswerPath(const DoorConfig& config) { return config.dir + "/unread.http"; }

std::string RenderUnreadAnswer(const DoorConfig& config) {
  return RenderRefusal(fmt::format(
      "the replica closed the connection, or its answer is malformed or has more than {} KB of headers\n",
      config.headers_kb));
}

}  // namespace hs
