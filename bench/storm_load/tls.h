// The client's side of TLS 1.3 (RFC 8446) with X25519 and AES-128-GCM, for load only. It is not secure: all
// connections share one key, and the server's certificate is not read.
//
// The server does a full handshake. libssl's client would pay as much as the server, and measure itself.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace storm {

class TlsClient {
 public:
  // Each function appends the bytes for the server to `wire`.
  TlsClient(const std::string& host, std::string& wire);

  // At most 16 KB. They wait for the end of the handshake.
  void Write(std::string_view plain, std::string& wire);

  // Appends what the server's `bytes` carry to `plain`. False after an alert or a damaged record.
  bool Read(std::string_view bytes, std::string& plain, std::string& wire);

 private:
  struct Direction {
    Direction() = default;
    explicit Direction(std::string traffic_secret);
    std::string NextNonce();

    std::string secret, key, iv;
    std::uint64_t records = 0;
  };

  bool ReadRecord(std::string_view record, std::string& plain, std::string& wire);
  bool ReadHandshake(std::string_view bytes, std::string& wire);
  bool ReadServerHello(std::string_view message);
  void FinishHandshake(std::string& wire);
  void WriteRecord(char type, std::string_view content, std::string& wire);

  bool established_ = false;
  std::string transcript_, handshake_secret_;
  std::string partial_record_, partial_message_, waiting_;
  Direction in_, out_;
};

}  // namespace storm
