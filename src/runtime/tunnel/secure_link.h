// One TLS connection between two boxes, on a socket that does not block.
//
// OpenSSL writes into memory and reads ahead, so that one system call moves many records. For one thread.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "runtime/crypto/certificates.h"
#include "runtime/tunnel/waiting.h"

struct ssl_st;
struct ssl_ctx_st;

namespace hs::tunnel {

// A context from the node's files `node.key`, `node.crt` and `ca.crt`.
using Keys = std::shared_ptr<ssl_ctx_st>;
Result<Keys> LoadKeys(const std::string& data_dir);

class SecureLink {
 public:
  enum class Side { kCalls, kAnswers };

  SecureLink(Fd socket, const Keys& keys, Side side);
  ~SecureLink();
  SecureLink(const SecureLink&) = delete;
  SecureLink& operator=(const SecureLink&) = delete;

  // Blocks. The result is the node whose certificate the cluster's authority signed.
  Result<NodeCertificate> ShakeHands(ClusterId cluster, Deadline deadline);
  // Both block. A line is given and returned without its end.
  Result<void> WriteLine(const std::string& line, Deadline deadline);
  Result<std::string> ReadLine(Deadline deadline);

  // Takes all bytes, and sends what the socket takes. False, also from Flush: the connection is broken.
  bool Write(std::span<const char> bytes);
  bool Flush();
  bool has_unsent() const { return sent_ < unsent_.size(); }

  // How many bytes it put there, perhaps 0. Nothing: the connection has ended.
  std::optional<std::size_t> Read(std::span<char> into);
  // Read may give more although the socket is not readable.
  bool has_unread() const { return has_unread_; }

  int socket() const { return socket_.get(); }

 private:
  Result<void> FlushAll(Deadline deadline);

  Fd socket_;
  ssl_st* ssl_ = nullptr;
  std::string unsent_;
  std::size_t sent_ = 0;  // of `unsent_`
  bool has_unread_ = false;
  bool ended_ = false;
};

}  // namespace hs::tunnel
