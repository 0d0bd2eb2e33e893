#include "runtime/tunnel/secure_link.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>

#include "base/check.h"
#include "runtime/os/files.h"
#include "runtime/transport/tls.h"
#include "runtime/tunnel/files/folder.h"

namespace hs::tunnel {
namespace {

constexpr std::size_t kReadAhead = 128 << 10;
constexpr std::size_t kLineMax = 1024;

// Appends to the std::string that is the BIO's data.
const BIO_METHOD* AppendingMethod() {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "appending");
    BIO_meth_set_write(method, [](BIO* bio, const char* bytes, int size) {
      static_cast<std::string*>(BIO_get_data(bio))->append(bytes, static_cast<std::size_t>(size));
      return size;
    });
    BIO_meth_set_ctrl(method,
                      [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  return kMethod;
}

std::unexpected<Error> LinkEnded() {
  return Fail(Reaction::kReconnect, "the other box closed the connection");
}

}  // namespace

Result<Keys> LoadKeys(const std::string& data_dir) {
  Identity identity;
  identity.node_key_pem = ReadFile(data_dir + "/node.key").value_or("");
  identity.node_certificate_pem = ReadFile(data_dir + "/node.crt").value_or("");
  identity.authority.certificate_pem = ReadFile(data_dir + "/ca.crt").value_or("");
  const auto context = MakeTlsContext(identity);
  if (!context) return std::unexpected(context.error());
  SSL_CTX* raw = (*context)->native_handle();
  SSL_CTX_clear_mode(raw, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE);
  SSL_CTX_set_read_ahead(raw, 1);
  SSL_CTX_set_default_read_buffer_len(raw, kReadAhead);
  SSL_CTX_set_ciphersuites(raw, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  return Keys(*context, raw);
}

SecureLink::SecureLink(Fd socket, const Keys& keys, Side side)
    : socket_(std::move(socket)), ssl_(SSL_new(keys.get())) {
  BIO* out = BIO_new(AppendingMethod());
  HS_CHECK(ssl_ != nullptr && out != nullptr);
  BIO_set_data(out, &unsent_);
  BIO_set_init(out, 1);
  SSL_set_bio(ssl_, BIO_new_socket(socket_.get(), BIO_NOCLOSE), out);
  if (side == Side::kCalls) {
    SSL_set_tlsext_host_name(ssl_, kServerName);
    SSL_set_connect_state(ssl_);
  } else {
    SSL_set_accept_state(ssl_);
  }
}

SecureLink::~SecureLink() { SSL_free(ssl_); }

Result<NodeCertificate> SecureLink::ShakeHands(ClusterId cluster, Deadline deadline) {
  while (true) {
    ERR_clear_error();
    const int state = SSL_get_error(ssl_, SSL_do_handshake(ssl_));
    const char* const reason = ERR_reason_error_string(ERR_peek_error());
    if (auto sent = FlushAll(deadline); !sent) return std::unexpected(sent.error());
    if (state == SSL_ERROR_NONE) break;
    if (state != SSL_ERROR_WANT_READ)
      return reason == nullptr ? LinkEnded() : Fail(Reaction::kRefuse, std::string("TLS: ") + reason);
    if (auto ready = Await(socket(), POLLIN, deadline); !ready) return std::unexpected(ready.error());
  }
  const auto peer = PeerOf(ssl_, cluster);
  if (!peer) return Fail(Reaction::kRefuse, "the other side has no certificate of this cluster");
  return *peer;
}

Result<void> SecureLink::WriteLine(const std::string& line, Deadline deadline) {
  if (!Write(line + "\n")) return LinkEnded();
  return FlushAll(deadline);
}

Result<std::string> SecureLink::ReadLine(Deadline deadline) {
  std::string line;
  while (line.size() < kLineMax) {
    char letter = 0;
    const auto got = Read({&letter, 1});
    if (!got) return LinkEnded();
    if (*got == 0) {
      if (auto ready = Await(socket(), POLLIN, deadline); !ready) return std::unexpected(ready.error());
    } else if (letter == '\n') {
      return line;
    } else {
      line += letter;
    }
  }
  return BadInput("the other box sent a line that is too long");
}

bool SecureLink::Write(std::span<const char> bytes) {
  std::size_t taken = 0;
  return SSL_write_ex(ssl_, bytes.data(), bytes.size(), &taken) == 1 && Flush();
}

bool SecureLink::Flush() {
  if (!has_unsent()) return true;
  const ssize_t sent = ::send(socket(), unsent_.data() + sent_, unsent_.size() - sent_, MSG_NOSIGNAL);
  if (sent < 0) return MustWait();
  sent_ += static_cast<std::size_t>(sent);
  if (!has_unsent()) {
    unsent_.clear();
    sent_ = 0;
  }
  return true;
}

Result<void> SecureLink::FlushAll(Deadline deadline) {
  while (Flush()) {
    if (!has_unsent()) return {};
    if (auto ready = Await(socket(), POLLOUT, deadline); !ready) return ready;
  }
  return LinkEnded();
}

// Stops where OpenSSL holds no more bytes, which spares the system call that would find the socket empty.
std::optional<std::size_t> SecureLink::Read(std::span<char> into) {
  std::size_t size = 0;
  has_unread_ = !ended_;
  while (has_unread_ && size < into.size()) {
    std::size_t got = 0;
    if (SSL_read_ex(ssl_, into.data() + size, into.size() - size, &got) == 1) {
      size += got;
      has_unread_ = SSL_has_pending(ssl_) == 1;
    } else {
      ended_ = SSL_get_error(ssl_, 0) != SSL_ERROR_WANT_READ;
      has_unread_ = false;
    }
  }
  if (!ended_) return size;
  has_unread_ = true;  // the end, after these bytes
  return size == 0 ? std::nullopt : std::optional(size);
}

}  // namespace hs::tunnel
