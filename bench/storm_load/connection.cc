#include "connection.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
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
[[noreturn]] void Fail(const char* call) { throw std::system_error(errno, std::generic_category(), call); }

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

}  // namespace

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
  reused_ = socket_ >= 0;
  if (reused_) QueueRequest();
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
  socket_ = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket_ < 0) Fail("socket");
  const int on = 1;
  setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(socket_, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  sockaddr_in own{};
  own.sin_family = AF_INET;
  own.sin_addr.s_addr = htonl(options.proxy != 0 ? options.proxy : Address());
  if (bind(socket_, reinterpret_cast<const sockaddr*>(&own), sizeof own) != 0) Fail("bind");
  const sockaddr_in& door = options.doors[client_ % options.doors.size()];
  if (connect(socket_, reinterpret_cast<const sockaddr*>(&door), sizeof door) != 0 && errno != EINPROGRESS)
    Fail("connect");
  if (options.tls) tls_.emplace(options.host, unsent_);
  QueueRequest();
  ++run_.tally.At(run_.loop.Now()).connections;
  run_.loop.Watch(socket_, [this] { Advance(); });
}

void Connection::Close() {
  handler_ = nullptr;
  received_.clear();
  if (socket_ < 0) return;
  unsent_.clear();
  tls_.reset();
  run_.loop.Forget(socket_);
  close(std::exchange(socket_, -1));
}

void Connection::QueueRequest() {
  if (tls_) return tls_->Write(request_, unsent_);
  unsent_ += request_;
}

bool Connection::Send() {
  while (!unsent_.empty()) {
    const ssize_t count = write(socket_, unsent_.data(), unsent_.size());
    if (count < 0) return errno == EAGAIN;
    unsent_.erase(0, static_cast<std::size_t>(count));
  }
  return true;
}

bool Connection::Receive() {
  static std::array<char, 65536> buffer;
  while (true) {
    const ssize_t count = read(socket_, buffer.data(), buffer.size());
    if (count <= 0) return count < 0 && errno == EAGAIN;
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(count));
    if (!tls_) received_ += bytes;
    if (tls_ && !tls_->Read(bytes, received_, unsent_)) return false;
  }
}

void Connection::Advance() {
  const bool ended = !Receive() || !Send();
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
