// HTTP/1.1 on a connection that blocks, for both sides: heads, and bodies piece by piece.
//
// Bodies are framed by Content-Length or in chunks. runtime/http/parser/parser.h says what is refused.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "runtime/data/talk/stream.h"
#include "runtime/http/parser/parser.h"

namespace hs {

// The path of a target, and its query decoded.
struct HttpTargetParts {
  std::string path;  // decoded
  std::map<std::string, std::string> query;
  bool Has(const std::string& name) const { return query.contains(name); }
  std::string Get(const std::string& name, const std::string& otherwise = {}) const;
};
std::optional<HttpTargetParts> SplitTarget(std::string_view target);

// Hears what a server does with one request.
class RequestObserver {
 public:
  virtual ~RequestObserver() = default;
  virtual void Concerns(std::string name) = 0;
  virtual void Answers(int status) = 0;  // before the first byte of the answer is sent
};

class HttpConnection {
 public:
  explicit HttpConnection(std::unique_ptr<ByteStream> stream) : stream_(std::move(stream)) {}

  // ---- The server's side
  // Nothing: the client has gone. An error: what it sent is no request; answer 400 and close.
  Result<std::optional<HttpHead>> ReadRequest();
  // A whole answer. `head_only`: for HEAD; the length is that of `body`, or of `length`.
  bool Respond(int status, const HttpHeaders& headers, std::string_view body, bool head_only = false,
               std::optional<std::uint64_t> length = {});
  // An answer piece by piece: `length` bytes follow with Write(); without it they go in chunks, up to Finish().
  bool StartResponse(int status, const HttpHeaders& headers, std::optional<std::uint64_t> length);
  // Null: none.
  void Observe(RequestObserver* observer) { observer_ = observer; }
  // Tells the observer of an object, key or job that the request's head does not name.
  void Concerns(const std::string& name) {
    if (observer_ != nullptr) observer_->Concerns(name);
  }

  // ---- The client's side
  // Without a length the body goes in chunks, up to Finish().
  bool SendRequest(std::string_view method, std::string_view target, const HttpHeaders& headers,
                   std::optional<std::uint64_t> length);
  Result<HttpHead> ReadResponse(bool head_only = false);

  // ---- Both
  // Of the body that came: 0 at its end, -1 when it broke off.
  std::ptrdiff_t Read(char* into, std::size_t size);
  // The rest of the body; an error when it broke off or is longer.
  Result<std::string> ReadAll(std::size_t size_max);
  bool Write(std::string_view bytes);
  bool Finish();

  // The last request was answered, its body read, and the other side wants to go on.
  bool reusable() const { return keep_alive_ && BodyEnded() && !broken_ && !unanswered_; }
  ByteStream& stream() { return *stream_; }

 private:
  bool BodyEnded() const { return !parser_ || parser_->ended; }
  bool Fill();
  Result<bool> Parse(HttpParser& parser);
  Result<std::optional<HttpHead>> ReadHead(HttpParser::Kind kind);
  void StartMessage(std::string line, const HttpHeaders& headers, std::optional<std::uint64_t> length);
  std::ptrdiff_t ReadRaw(char* into, std::size_t size);
  void Linger();
  bool Send(std::string_view bytes);
  bool Flush();

  std::unique_ptr<ByteStream> stream_;
  RequestObserver* observer_ = nullptr;
  std::string buffer_;  // came, and not read yet
  std::size_t at_ = 0;
  std::unique_ptr<HttpParser> parser_;  // of the message whose head came last
  bool body_broke_ = false;
  bool expects_go_on_ = false;  // the client waits for a word before it sends its body
  bool chunked_out_ = false;
  bool unanswered_ = false;
  std::string unsent_;  // a head, which leaves together with what follows
  bool keep_alive_ = true;
  bool broken_ = false;
  bool answering_head_ = false;
};

}  // namespace hs
