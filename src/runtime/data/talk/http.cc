#include "runtime/data/talk/http.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstring>

namespace hs {
namespace {

constexpr std::size_t kHeadMax = 32u << 10;
constexpr std::size_t kPiece = 64u << 10;
constexpr std::size_t kSmallBody = 16u << 10;
constexpr auto kLingerMax = std::chrono::seconds(10);

std::string SmallLetters(std::string_view text) {
  std::string out(text);
  for (char& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  return out;
}

std::string_view Trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

template <typename Number>
std::optional<Number> WholeNumber(std::string_view text, int base = 10) {
  Number value{};
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (failure != std::errc() || end != text.data() + text.size() || text.empty()) return std::nullopt;
  return value;
}

void AddHeaders(std::string& out, const HttpHeaders& headers) {
  for (const auto& [name, value] : headers) out += name + ": " + value + "\r\n";
}

}  // namespace

std::string_view HttpHead::Header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &HttpHeaders::value_type::first);
  return found == headers.end() ? std::string_view() : std::string_view(found->second);
}

std::optional<std::string> PercentDecoded(std::string_view text, bool query) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%') {
      const auto byte = i + 2 < text.size() ? WholeNumber<unsigned>(text.substr(i + 1, 2), 16) : std::nullopt;
      if (!byte) return std::nullopt;
      out += static_cast<char>(*byte);
      i += 2;
    } else {
      out += query && text[i] == '+' ? ' ' : text[i];
    }
  }
  return out;
}

std::string PercentEncoded(std::string_view text, std::string_view plain) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (letter || plain.find(c) != std::string_view::npos) {
      out += c;
    } else {
      out += '%';
      out += kDigits[byte >> 4];
      out += kDigits[byte & 15u];
    }
  }
  return out;
}

std::string HttpTargetParts::Get(const std::string& name, const std::string& otherwise) const {
  const auto found = query.find(name);
  return found == query.end() ? otherwise : found->second;
}

std::optional<HttpTargetParts> SplitTarget(std::string_view target) {
  HttpTargetParts parts;
  const std::size_t mark = std::min(target.find('?'), target.size());
  const auto path = PercentDecoded(target.substr(0, mark));
  if (!path || !path->starts_with('/')) return std::nullopt;
  parts.path = *path;
  std::string_view rest = target.substr(std::min(mark + 1, target.size()));
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find('&'), rest.size());
    const std::string_view pair = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (pair.empty()) continue;
    const std::size_t equals = std::min(pair.find('='), pair.size());
    const auto name = PercentDecoded(pair.substr(0, equals), true);
    const auto value = PercentDecoded(pair.substr(std::min(equals + 1, pair.size())), true);
    if (!name || !value) return std::nullopt;
    parts.query[*name] = *value;
  }
  return parts;
}

const char* StatusWords(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 204:
      return "No Content";
    case 206:
      return "Partial Content";
    case 304:
      return "Not Modified";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 409:
      return "Conflict";
    case 411:
      return "Length Required";
    case 412:
      return "Precondition Failed";
    case 416:
      return "Range Not Satisfiable";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 507:
      return "Insufficient Storage";
    default:
      return status < 400 ? "OK" : "Error";
  }
}

// ------------------------------------------------------------------------------------------------ reading

bool HttpConnection::Fill() {
  if (at_ == buffer_.size()) {
    buffer_.clear();
    at_ = 0;
  }
  const std::size_t before = buffer_.size();
  buffer_.resize(before + kPiece);
  const std::ptrdiff_t got = stream_->Read(buffer_.data() + before, kPiece);
  buffer_.resize(before + static_cast<std::size_t>(std::max<std::ptrdiff_t>(got, 0)));
  broken_ = broken_ || got < 0;
  return got > 0;
}

// Nothing: the connection ended before the first byte.
Result<std::optional<std::string>> HttpConnection::ReadHeadText() {
  while (true) {
    const std::size_t end = buffer_.find("\r\n\r\n", at_);
    if (end != std::string::npos) {
      std::string text = buffer_.substr(at_, end + 2 - at_);
      at_ = end + 4;
      return text;
    }
    if (buffer_.size() - at_ > kHeadMax) return BadInput("the head of the request is longer than 32 KiB");
    if (!Fill()) {
      if (at_ == buffer_.size()) return std::nullopt;
      return Fail(Reaction::kReconnect, "the connection ended within a head");
    }
  }
}

Result<void> HttpConnection::ReadHeaders(std::string_view text, HttpHead& head) {
  while (!text.empty()) {
    const std::size_t end = text.find("\r\n");
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end + 2);
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos || colon == 0 ||
        line.substr(0, colon).find_first_of(" \t") != line.npos)
      return BadInput("a line of the head is no header");
    head.headers.emplace_back(SmallLetters(line.substr(0, colon)), std::string(Trim(line.substr(colon + 1))));
  }
  chunked_in_ = false;
  for (const auto& [name, value] : head.headers) {
    if (name == "content-length") {
      const auto length = WholeNumber<std::uint64_t>(value);
      if (!length || head.length) return BadInput("Content-Length is not one number");
      head.length = length;
    } else if (name == "transfer-encoding") {
      if (SmallLetters(value) != "chunked" || chunked_in_) return BadInput("only chunks are understood");
      chunked_in_ = true;
    } else if (name == "connection") {
      if (SmallLetters(value).find("close") != std::string::npos) head.keep_alive = false;
    } else if (name == "expect") {
      expects_go_on_ = SmallLetters(value) == "100-continue";
    }
  }
  if (chunked_in_ && head.length) return BadInput("a body has either chunks or a length");
  return {};
}

void HttpConnection::StartBody(const HttpHead& head) {
  keep_alive_ = head.keep_alive;
  left_ = head.length.value_or(0);
  body_ended_ = !chunked_in_ && !until_end_ && left_ == 0;
}

Result<std::optional<HttpHead>> HttpConnection::ReadRequest() {
  expects_go_on_ = false;
  until_end_ = false;
  auto text = ReadHeadText();
  if (!text) return std::unexpected(text.error());
  if (!*text) return std::nullopt;
  const std::string_view all = **text;
  const std::size_t end = all.find("\r\n");
  const std::string_view line = all.substr(0, end);
  const std::size_t first = line.find(' ');
  const std::size_t last = line.rfind(' ');
  HttpHead head;
  if (first == line.npos || last <= first || !line.substr(last + 1).starts_with("HTTP/1."))
    return BadInput("this is no HTTP/1.1 request");
  head.method = line.substr(0, first);
  head.target = line.substr(first + 1, last - first - 1);
  head.keep_alive = line.ends_with("1.1");
  if (auto read = ReadHeaders(all.substr(end + 2), head); !read) return std::unexpected(read.error());
  answering_head_ = head.method == "HEAD";
  StartBody(head);
  return head;
}

Result<HttpHead> HttpConnection::ReadResponse(bool head_only) {
  (void)Finish();  // a server that refuses may answer before it took all
  while (true) {
    until_end_ = false;
    auto text = ReadHeadText();
    if (!text) return std::unexpected(text.error());
    if (!*text) return Fail(Reaction::kReconnect, "the connection ended before the answer");
    const std::string_view all = **text;
    const std::size_t end = all.find("\r\n");
    HttpHead head;
    const auto status =
        all.starts_with("HTTP/1.") && end >= 12 ? WholeNumber<int>(all.substr(9, 3)) : std::nullopt;
    if (!status) return Fail(Reaction::kReconnect, "this is no HTTP answer");
    head.status = *status;
    if (auto read = ReadHeaders(all.substr(end + 2), head); !read) return std::unexpected(read.error());
    if (head.status < 200) continue;
    const bool no_body = head_only || head.status == 204 || head.status == 304;
    unanswered_ = false;
    if (no_body) chunked_in_ = false;
    until_end_ = !no_body && !chunked_in_ && !head.length;
    if (until_end_) head.keep_alive = false;
    StartBody(head);
    if (no_body) left_ = 0, body_ended_ = true;
    return head;
  }
}

std::optional<std::string> HttpConnection::ReadLine() {
  while (true) {
    const std::size_t end = buffer_.find("\r\n", at_);
    if (end != std::string::npos) {
      std::string line = buffer_.substr(at_, end - at_);
      at_ = end + 2;
      return line;
    }
    if (buffer_.size() - at_ > kHeadMax || !Fill()) return std::nullopt;
  }
}

// To the next chunk that has bytes, or behind the last one. False: broken off.
bool HttpConnection::NextChunk() {
  const auto line = ReadLine();
  const auto size = line ? WholeNumber<std::uint64_t>(std::string_view(*line).substr(0, line->find(';')), 16)
                         : std::nullopt;
  if (!size) return false;
  left_ = *size;
  if (left_ > 0) return true;
  body_ended_ = true;
  for (auto trailer = ReadLine(); true; trailer = ReadLine()) {
    if (!trailer) return false;
    if (trailer->empty()) return true;
  }
}

std::ptrdiff_t HttpConnection::ReadRaw(char* into, std::size_t size) {
  if (at_ < buffer_.size()) {
    const std::size_t taken = std::min(size, buffer_.size() - at_);
    std::memcpy(into, buffer_.data() + at_, taken);
    at_ += taken;
    return static_cast<std::ptrdiff_t>(taken);
  }
  return stream_->Read(into, size);
}

std::ptrdiff_t HttpConnection::Read(char* into, std::size_t size) {
  if (std::exchange(expects_go_on_, false) && !stream_->Write("HTTP/1.1 100 Continue\r\n\r\n")) return -1;
  const auto fail = [this] {
    broken_ = true;
    return std::ptrdiff_t{-1};
  };
  if (body_ended_) return 0;
  if (chunked_in_ && left_ == 0 && !NextChunk()) return fail();
  if (body_ended_) return 0;
  const std::size_t want = until_end_ ? size : static_cast<std::size_t>(std::min<std::uint64_t>(size, left_));
  const std::ptrdiff_t got = ReadRaw(into, want);
  if (until_end_) {
    body_ended_ = got == 0;
    return got < 0 ? fail() : got;
  }
  if (got <= 0) return fail();
  left_ -= static_cast<std::uint64_t>(got);
  if (left_ > 0) return got;
  if (chunked_in_) {
    const auto behind = ReadLine();  // a chunk ends with an empty line
    if (!behind || !behind->empty()) return fail();
  } else {
    body_ended_ = true;
  }
  return got;
}

Result<std::string> HttpConnection::ReadAll(std::size_t size_max) {
  std::string all;
  while (true) {
    const std::size_t before = all.size();
    all.resize(before + std::clamp<std::size_t>(left_, 4096, 1 << 20));
    const std::ptrdiff_t got = Read(all.data() + before, all.size() - before);
    all.resize(before + static_cast<std::size_t>(std::max<std::ptrdiff_t>(got, 0)));
    if (got < 0) return Fail(Reaction::kReconnect, "the body broke off");
    if (got == 0) return all;
    if (all.size() > size_max)
      return BadInput("the body is longer than " + std::to_string(size_max) + " bytes");
  }
}

// ------------------------------------------------------------------------------------------------ writing

bool HttpConnection::Respond(int status, const HttpHeaders& headers, std::string_view body, bool head_only,
                             std::optional<std::uint64_t> length) {
  std::string out = "HTTP/1.1 " + std::to_string(status) + " " + StatusWords(status) + "\r\n";
  AddHeaders(out, headers);
  // What the client still sends of a refused body would be taken for its next request.
  char rest[4096];
  for (std::size_t read = 0; !expects_go_on_ && !body_ended_ && read < kSmallBody;) {
    const std::ptrdiff_t got = Read(rest, sizeof rest);
    if (got <= 0) break;
    read += static_cast<std::size_t>(got);
  }
  if (!reusable()) {
    out += "Connection: close\r\n";
    keep_alive_ = false;
  }
  if (status != 204 && status != 304)
    out += "Content-Length: " + std::to_string(length.value_or(body.size())) + "\r\n";
  out += "\r\n";
  if (!head_only && !answering_head_) out += body;
  const bool sent = stream_->Write(out);
  if (sent && !keep_alive_) Linger();
  return sent;
}

// Closing while the client still sends would take the answer away from it.
void HttpConnection::Linger() {
  const auto until = std::chrono::steady_clock::now() + kLingerMax;
  std::string rest(kPiece, '\0');
  while (!expects_go_on_ && !body_ended_ && std::chrono::steady_clock::now() < until) {
    if (Read(rest.data(), rest.size()) <= 0) return;
  }
}

bool HttpConnection::StartResponse(int status, const HttpHeaders& headers,
                                   std::optional<std::uint64_t> length) {
  std::string out = "HTTP/1.1 " + std::to_string(status) + " " + StatusWords(status) + "\r\n";
  AddHeaders(out, headers);
  chunked_out_ = !length;
  out += length ? "Content-Length: " + std::to_string(*length) + "\r\n\r\n"
                : "Transfer-Encoding: chunked\r\n\r\n";
  unsent_ = std::move(out);
  return true;
}

bool HttpConnection::SendRequest(std::string_view method, std::string_view target, const HttpHeaders& headers,
                                 std::optional<std::uint64_t> length) {
  std::string out = std::string(method) + " " + std::string(target) + " HTTP/1.1\r\n";
  if (std::ranges::count(headers, "host", &HttpHeaders::value_type::first) == 0) out += "Host: homeostat\r\n";
  AddHeaders(out, headers);
  chunked_out_ = !length;
  out += length ? "Content-Length: " + std::to_string(*length) + "\r\n\r\n"
                : "Transfer-Encoding: chunked\r\n\r\n";
  unsent_ = std::move(out);
  unanswered_ = true;
  return true;
}

bool HttpConnection::Flush() {
  const bool sent = unsent_.empty() || stream_->Write(unsent_);
  unsent_.clear();
  broken_ = broken_ || !sent;
  return sent;
}

bool HttpConnection::Send(std::string_view bytes) {
  if (!unsent_.empty() && bytes.size() < kPiece) {
    unsent_ += bytes;
    return Flush();
  }
  const bool sent = Flush() && stream_->Write(bytes);
  broken_ = broken_ || !sent;
  return sent;
}

bool HttpConnection::Write(std::string_view bytes) {
  if (bytes.empty()) return true;
  if (!chunked_out_) return Send(bytes);
  char size[20];
  const auto end = std::to_chars(size, size + sizeof size, bytes.size(), 16).ptr;
  return Send(std::string(size, end) + "\r\n") && Send(bytes) && Send("\r\n");
}

bool HttpConnection::Finish() { return std::exchange(chunked_out_, false) ? Send("0\r\n\r\n") : Flush(); }

}  // namespace hs
