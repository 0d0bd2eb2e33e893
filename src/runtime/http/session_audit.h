// Records the requests of one connection in the audit log. An entry is written as its work begins, and amended if that fails.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <optional>

#include "runtime/audit/socket_peer.h"
#include "runtime/http/backend.h"
#include "runtime/http/pending.h"

namespace hs {

class SessionAudit {
 public:
  SessionAudit(ApiBackend& backend, boost::asio::any_io_executor executor, int socket)
      : backend_(backend), executor_(std::move(executor)), peer_(PeerOfSocket(socket)) {}

  // Before `result` is carried out. A change waits up to 500 ms until a second box has its entry. A write of documents waits in
  // End instead, since the view that it was made from must not grow old.
  Task<void> Begin(const ApiRequest& request, const ApiResult& result);
  // Adds what only the work itself tells, such as the id of a new token.
  void AddToSubject(const std::string& words);
  // Before a whole answer is sent.
  Task<void> End(int status);
  // Before the next request. An answer that is streamed has no End.
  void Reset();

 private:
  void Record();
  Task<void> AwaitCopy();

  ApiBackend& backend_;
  boost::asio::any_io_executor executor_;
  SocketPeer peer_;
  std::optional<AuditEntry> entry_;
  std::optional<Pending<bool>> copied_;
};

}  // namespace hs
