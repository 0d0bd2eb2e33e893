// One client's HTTP/1.1 connection, with or without TLS. It connects when a request needs it, and is kept alive.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "loop.h"
#include "options.h"
#include "tally.h"
#include "tls.h"

namespace storm {

// What all clients of a run share.
struct Run {
  Options options;
  Loop loop;
  Tally tally;
};

struct Answer {
  int status = 0;    // 0: the connection broke
  std::string body;  // after status 101, the first message of the web socket

  Outcome Judge(int expected_status, bool body_is_right) const;
};

class Connection {
 public:
  using Handler = std::function<void(const Answer&)>;

  // The client's number decides its address and its door.
  Connection(Run& run, std::size_t client) : run_(run), client_(client) {}
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection() { Close(); }

  // The handler runs once, from the loop, and may destroy the connection. As in a browser, the request is
  // repeated if a connection that was kept alive ends before the answer's first byte.
  void Get(const std::string& path, const std::string& headers, Handler handler);

  // The handler runs when the peer ends the connection.
  void AwaitEnd(Handler handler);

  // Closes normally, with a FIN. A pending handler does not run.
  void Close();

  bool Busy() const { return static_cast<bool>(handler_); }

 private:
  std::uint32_t Address() const;
  void Connect();
  void QueueRequest();
  void Advance();
  bool Send();     // false: the connection has ended
  bool Receive();  // the same
  std::optional<Answer> Parse(bool ended);

  Run& run_;
  std::size_t client_;
  int socket_ = -1;
  std::optional<TlsClient> tls_;
  bool reused_ = false;
  bool last_answer_ = false;  // the peer has announced that it closes
  std::string request_;
  std::string unsent_;  // as on the wire
  std::string received_;
  Handler handler_;
};

}  // namespace storm
