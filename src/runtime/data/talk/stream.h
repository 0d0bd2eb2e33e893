// A connection that blocks: a socket, with TLS or without.
//
// Every wait has a limit, so a peer that says nothing costs its thread for that long at most.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/endpoint.h"
#include "base/result.h"
#include "base/time.h"
#include "runtime/crypto/identity.h"
#include "runtime/crypto/token.h"
#include "runtime/os/fd.h"

namespace boost::asio::ssl {
class context;
}

namespace hs {

// A TLS connection to a node's port that names this server is for its data program.
inline constexpr const char* kDataServer = "data.homeostat";

class ByteStream {
 public:
  virtual ~ByteStream() = default;
  // At least a byte; 0 at the end, -1 when the connection broke or the wait was too long.
  virtual std::ptrdiff_t Read(char* into, std::size_t size) = 0;
  // All of it, or false.
  virtual bool Write(std::string_view bytes) = 0;
  // The node at the other end; zero: a person, or not proven.
  virtual NodeId peer() const { return {}; }
  virtual Digest peer_key() const { return {}; }
  // The descriptor, which stays the stream's; -1: it has none.
  virtual int descriptor() const { return -1; }
};

using TlsSettings = std::shared_ptr<boost::asio::ssl::context>;

void SetWaits(int socket, Duration wait);

std::unique_ptr<ByteStream> PlainStream(Fd socket);
// The server's side of a handshake; null: it failed.
std::unique_ptr<ByteStream> AcceptTls(Fd socket, const TlsSettings& tls, ClusterId cluster);

Result<Fd> DialUnix(const std::string& path);
Result<Fd> DialTcp(const Endpoint& address, Duration wait);
// To the data program of `node` at `address`.
Result<std::unique_ptr<ByteStream>> DialNode(const Endpoint& address, const TlsSettings& tls,
                                             ClusterId cluster, NodeId node);
// For a person. Without a fingerprint nobody checks which cluster answers.
Result<std::unique_ptr<ByteStream>> DialAsPerson(const Endpoint& address,
                                                 const std::optional<CaFingerprint>& ca);

}  // namespace hs
