#include "connection.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <string_view>
#include <system_error>
#include <utility>

namespace storm {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;

// A shortage of the generator's own must not count against the site.
void Require(bool succeeded, const char* call) {
  if (!succeeded) throw std::system_error(errno, std::generic_category(), call);
}

std::size_t LeadingNumber(std::string_view text, int base = 10) {
  std::size_t number = 0;
  std::from_chars(text.begin(), text.end(), number, base);
  return number;
}

// These return nothing while the body is incomplete.
std::optional<std::string> Sized(std::string_view bytes, std::size_t length) {
  if (bytes.size() < length) return std::nullopt;
  return std::string(bytes.substr(0, length));
}

std::optional<std::string> Chunked(std::string_view bytes) {
  std::string body;
  for (std::size_t line = bytes.find("\r\n"); line != kNowhere; line = bytes.find("\r\n")) {
    const std::size_t length = LeadingNumber(bytes, 16);
    bytes.remove_prefix(line + 2);
    if (bytes.size() < 2 || bytes.size() - 2 < length) break;
    if (length == 0) return body;
    body += bytes.substr(0, length);
    bytes.remove_prefix(length + 2);
  }
  return std::nullopt;
}

// Of at most 125 bytes (RFC 6455, section 5.2).
std::optional<std::string> ShortFrame(std::string_view bytes) {
  if (bytes.size() < 2) return std::nullopt;
  return Sized(bytes.substr(2), static_cast<unsigned char>(bytes[1]));
}

bool MustWait(SSL* tls, ssize_t result) {
  if (tls == nullptr) return result < 0 && errno == EAGAIN;
  const int error = SSL_get_error(tls, static_cast<int>(result));
  ERR_clear_error();
  return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
}

}  // namespace

Run::Run(Options given) : options(std::move(given)) {
  if (!options.tls) return;
  tls = SSL_CTX_new(TLS_client_method());
  Require(tls != nullptr, "SSL_CTX_new");
  SSL_CTX_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
}

Outcome Answer::Judge(int expected_status, bool body_is_right) const {
  if (status == 0) return &Second::broken;
  if (status == 429 || status == 503) return &Second::refused;
  return status == expected_status && body_is_right ? &Second::served : &Second::wrong;
}

std::uint32_t Connection::Address() const {
  return run_.options.first_address + static_cast<std::uint32_t>(client_ % run_.options.addresses);
}

void Connection::Get(const std::string& path, const std::string& headers, Handler handler) {
  request_ = "GET " + path + " HTTP/1.1\r\nHost: " + run_.options.host + "\r\n" + headers;
  if (run_.options.proxy != 0) {
    const in_addr address{htonl(Address())};
    std::array<char, INET_ADDRSTRLEN> text{};
    request_ +=
        std::string("X-Forwarded-For: ") + inet_ntop(AF_INET, &address, text.data(), text.size()) + "\r\n";
  }
  request_ += "\r\n";
  sent_ = 0;
  reused_ = socket_ >= 0;
  if (reused_ && !Send()) Close();
  if (socket_ < 0) Connect();
  handler_ = std::move(handler);
}

void Connection::AwaitEnd(Handler handler) {
  reused_ = false;
  handler_ = std::move(handler);
}

void Connection::Connect() {
  const Options& options = run_.options;
  reused_ = false;
  sent_ = 0;
  socket_ = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  Require(socket_ >= 0, "socket");
  const int on = 1;
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(socket_, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  sockaddr_in own{};
  own.sin_family = AF_INET;
  own.sin_addr.s_addr = htonl(options.proxy != 0 ? options.proxy : Address());
  Require(bind(socket_, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0, "bind");
  const sockaddr_in& door = options.doors[client_ % options.doors.size()];
  Require(
      connect(socket_, reinterpret_cast<const sockaddr*>(&door), sizeof door) == 0 || errno == EINPROGRESS,
      "connect");
  if (run_.tls != nullptr) {
    tls_ = SSL_new(run_.tls);
    Require(tls_ != nullptr, "SSL_new");
    SSL_set_fd(tls_, socket_);
    SSL_set_tlsext_host_name(tls_, options.host.c_str());
    SSL_set_connect_state(tls_);
  }
  ++run_.tally.At(run_.loop.Now()).connections;
  run_.loop.Watch(socket_, [this] { Advance(); });
}

void Connection::Close() {
  handler_ = nullptr;
  received_.clear();
  if (socket_ < 0) return;
  SSL_free(std::exchange(tls_, nullptr));
  run_.loop.Forget(socket_);
  close(std::exchange(socket_, -1));
}

bool Connection::Send() {
  while (sent_ < request_.size()) {
    const std::string_view rest = std::string_view(request_).substr(sent_);
    const ssize_t count = tls_ != nullptr ? SSL_write(tls_, rest.data(), static_cast<int>(rest.size()))
                                          : write(socket_, rest.data(), rest.size());
    if (count <= 0) return MustWait(tls_, count);
    sent_ += static_cast<std::size_t>(count);
  }
  return true;
}

bool Connection::Receive() {
  static std::array<char, 65536> buffer;
  while (true) {
    const ssize_t count = tls_ != nullptr ? SSL_read(tls_, buffer.data(), buffer.size())
                                          : read(socket_, buffer.data(), buffer.size());
    if (count <= 0) return MustWait(tls_, count);
    received_.append(buffer.data(), static_cast<std::size_t>(count));
  }
}

void Connection::Advance() {
  const bool ended = !Send() || (sent_ == request_.size() && !Receive());
  const std::optional<Answer> answer = Parse(ended);
  if (!answer && !ended) return;
  Handler handler = std::exchange(handler_, nullptr);
  const bool repeat = handler && reused_ && received_.empty();
  received_.clear();
  if (ended || last_answer_) Close();
  if (repeat) {
    Connect();
    handler_ = std::move(handler);
  } else if (handler) {
    handler(answer.value_or(Answer{}));
  }
}

std::optional<Answer> Connection::Parse(bool ended) {
  const std::size_t head_end = received_.find("\r\n\r\n");
  if (head_end == kNowhere || !received_.starts_with("HTTP/1.") || head_end < 12) return std::nullopt;
  std::string head = received_.substr(0, head_end);
  std::ranges::transform(head, head.begin(), [](unsigned char letter) { return std::tolower(letter); });
  const std::string_view rest = std::string_view(received_).substr(head_end + 4);
  const int status = static_cast<int>(LeadingNumber(head.substr(9)));
  last_answer_ = head.contains("\nconnection: close");
  constexpr std::string_view kLength = "\ncontent-length: ";
  std::optional<std::string> body;
  if (status == 101) {
    body = ShortFrame(rest);
  } else if (head.contains("\ntransfer-encoding: chunked")) {
    body = Chunked(rest);
  } else if (const std::size_t length = head.find(kLength); length != kNowhere) {
    body = Sized(rest, LeadingNumber(head.substr(length + kLength.size())));
  } else if (ended) {
    body = rest;
  }
  if (!body) return std::nullopt;
  return Answer{status, std::move(*body)};
}

}  // namespace storm
