// Asks homeostat-data, which has the objects and jobs of a box: over its socket on this box, else over the node's port.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "app/cli/context.h"
#include "runtime/data/talk/http.h"

namespace hs {

// Nobody answers, or the connection ended within an answer.
struct BoxGone : CliError {
  using CliError::CliError;
};

class DataClient {
 public:
  explicit DataClient(CliContext& context) : context_(context) {}

  // The body of a 200; anything else is thrown as CliError with the program's words, or as BoxGone.
  std::string Call(std::string_view method, std::string_view target, std::string_view body = {});

  // The same in steps, for long bodies: Begin, then http().Write, then End or Answer.
  void Begin(std::string_view method, std::string_view target, std::optional<std::uint64_t> length,
             const HttpHeaders& headers = {});
  HttpConnection& http() { return *http_; }
  // Breaks off what was begun: the other side keeps nothing of it.
  void Drop() { http_.reset(); }
  // The head of a 200 or 206, whose body is still to be read.
  HttpHead Answer(bool head_only = false);
  std::string Body();  // what follows that head
  std::string End();
  // Does `work` again when the box went away meanwhile, for 30 s: it may just be starting. A box that was never
  // reached is not waited for.
  void ThroughRestarts(const std::function<void()>& work);

 private:
  void Connect();
  CliContext& context_;
  std::unique_ptr<HttpConnection> http_;
  std::chrono::steady_clock::time_point begun_;  // the last request
  std::string token_;
  bool reached_ = false;
};

}  // namespace hs
