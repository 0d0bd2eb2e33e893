// Parses one HTTP/1.1 message with Beast, without I/O and without copying its body.
//
// Heads are at most 32 KiB. What is not plain HTTP/1.1 is refused: folded lines, two lengths, a length beside chunks,
// another transfer coding. (RFC 9112)
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace hs {

using HttpHeaders = std::vector<std::pair<std::string, std::string>>;

struct HttpHead {
  std::string method;                   // of a request
  std::string target;                   // as it was sent
  int status = 0;                       // of an answer
  HttpHeaders headers;                  // names in small letters
  std::optional<std::uint64_t> length;  // of the body; nothing: in chunks, or up to the end of the connection
  bool keep_alive = true;
  std::string_view Header(std::string_view name) const;  // empty when absent
};

class HttpParser {
 public:
  enum class Kind { kRequest, kAnswer, kAnswerToHead };
  static std::unique_ptr<HttpParser> Make(Kind kind);
  virtual ~HttpParser() = default;

  // Takes the head, a chunk's framing, or up to `left` bytes of the body. Returns how many bytes it took; 0: it needs more.
  virtual Result<std::size_t> Put(std::string_view bytes) = 0;

  HttpHead head;           // after the first Put that took bytes
  std::uint64_t left = 0;  // bytes of the body that come next, before any framing
  bool until_end = false;  // the body ends with the connection, and `left` is no limit
  bool ended = false;
};

// Such as "Not Found".
std::string ReasonPhrase(int status);

}  // namespace hs
