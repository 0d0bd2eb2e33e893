#include "runtime/network/netlink.h"

#include <sys/socket.h>
#include <sys/time.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::size_t kAnswerMax = 64 * 1024;  // the kernel fills at most 32 KB of it
constexpr timeval kAnswerWait{5, 0};           // it answers at once, or is stuck

}  // namespace

void NetlinkMessage::Append(const void* data, std::size_t size) {
  bytes_.append(static_cast<const char*>(data), size);
  bytes_.resize(NLMSG_ALIGN(bytes_.size()), '\0');
}

NetlinkMessage& NetlinkMessage::Put(std::uint16_t type, const void* data, std::size_t size) {
  const nlattr head{static_cast<std::uint16_t>(NLA_HDRLEN + size), type};
  Append(&head, sizeof head);
  if (size > 0) Append(data, size);
  return *this;
}

NetlinkMessage& NetlinkMessage::PutText(std::uint16_t type, std::string_view text) {
  const std::string closed(text);
  return Put(type, closed.c_str(), closed.size() + 1);
}

std::size_t NetlinkMessage::Open(std::uint16_t type, const void* header, std::size_t size) {
  const std::size_t at = bytes_.size();
  Put(type, header, size);
  return at;
}

void NetlinkMessage::Close(std::size_t opened) {
  const auto size = static_cast<std::uint16_t>(bytes_.size() - opened);
  std::memcpy(bytes_.data() + opened, &size, sizeof size);
}

bool NetlinkMessage::AsksForAck() const {
  nlmsghdr head{};
  std::memcpy(&head, bytes_.data(), sizeof head);
  return (head.nlmsg_flags & NLM_F_ACK) != 0;
}

std::string NetlinkMessage::Bytes(std::uint32_t sequence) const {
  std::string bytes = bytes_;
  nlmsghdr head{};
  std::memcpy(&head, bytes.data(), sizeof head);
  head.nlmsg_len = static_cast<std::uint32_t>(bytes.size());
  head.nlmsg_seq = sequence;
  std::memcpy(bytes.data(), &head, sizeof head);
  return bytes;
}

std::string_view NetlinkAttributes::operator[](std::size_t type) const {
  nlattr head{};
  for (std::string_view rest = bytes; rest.size() >= sizeof head;) {
    std::memcpy(&head, rest.data(), sizeof head);
    if (head.nla_len < sizeof head || head.nla_len > rest.size()) break;
    if (static_cast<std::size_t>(head.nla_type & NLA_TYPE_MASK) == type)
      return rest.substr(sizeof head, head.nla_len - sizeof head);
    rest.remove_prefix(std::min<std::size_t>(NLA_ALIGN(head.nla_len), rest.size()));
  }
  return {};
}

std::vector<NetlinkAttributes> NetlinkAttributes::All(std::size_t type) const {
  std::vector<NetlinkAttributes> all;
  for (NetlinkAttributes rest = *this; !rest[type].empty();) {
    all.push_back(rest.Inside(type));
    rest.bytes.remove_prefix(std::min(sizeof(nlattr) + all.back().bytes.size(), rest.bytes.size()));
  }
  return all;
}

std::string_view NetlinkAttributes::Text(std::size_t type) const {
  const std::string_view raw = (*this)[type];
  return raw.substr(0, raw.find('\0'));
}

NetlinkAttributes AttributesOf(const nlmsghdr& message, std::size_t header_size) {
  const std::string_view all(reinterpret_cast<const char*>(&message), message.nlmsg_len);
  return {all.substr(std::min<std::size_t>(NLMSG_SPACE(header_size), all.size()))};
}

Fd SubscribeToNetlink(int protocol, std::uint32_t groups) {
  Fd changes(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
  if (!changes) return {};
  const sockaddr_nl name{AF_NETLINK, 0, 0, groups};
  if (bind(changes.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0) return {};
  const int bytes = 2 << 20;
  setsockopt(changes.get(), SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes);
  return changes;
}

bool ReadNotifications(int socket, const std::function<void(const nlmsghdr&)>& each) {
  bool whole = true;
  alignas(nlmsghdr) char buffer[16384];
  while (true) {
    ssize_t left = recv(socket, buffer, sizeof buffer, 0);
    if (left < 0 && errno != ENOBUFS) return whole && errno == EAGAIN;
    for (auto* message = reinterpret_cast<nlmsghdr*>(buffer); NLMSG_OK(message, left);
         message = NLMSG_NEXT(message, left))
      each(*message);
    if (left != 0) whole = false;
  }
}

Result<Netlink> Netlink::Open(int protocol) {
  Fd opened(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol));
  if (!opened) return SystemError("cannot open a netlink socket");
  setsockopt(opened.get(), SOL_SOCKET, SO_RCVTIMEO, &kAnswerWait, sizeof kAnswerWait);
  return Netlink(std::move(opened));
}

Result<int> Netlink::Finish(std::uint32_t sequence, const std::function<void(const nlmsghdr&)>& each) {
  alignas(nlmsghdr) std::array<char, kAnswerMax> buffer;
  while (true) {
    const ssize_t got = recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return SystemError("cannot read the kernel's netlink response");
    auto left = static_cast<std::size_t>(got);
    const auto* message = reinterpret_cast<const nlmsghdr*>(buffer.data());
    for (; NLMSG_OK(message, left); message = NLMSG_NEXT(message, left)) {
      if (message->nlmsg_seq != sequence) continue;
      if (message->nlmsg_type == NLMSG_DONE) return 0;
      if (message->nlmsg_type == NLMSG_ERROR)
        return -static_cast<const nlmsgerr*>(NLMSG_DATA(message))->error;
      if (each) each(*message);
    }
  }
}

Result<void> Netlink::Do(const NetlinkMessage& message, std::string_view what, int* code) {
  const std::string bytes = message.Bytes(++sequence_);
  if (send(socket_.get(), bytes.data(), bytes.size(), 0) < 0) return SystemError(std::string(what));
  const Result<int> failed = Finish(sequence_, nullptr);
  if (!failed) return std::unexpected(failed.error());
  if (code != nullptr) *code = *failed;
  if (*failed != 0) return SystemError(std::string(what), *failed);
  return {};
}

Result<void> Netlink::DoAll(const std::vector<NetlinkMessage>& messages, std::string_view what) {
  std::string bytes;
  const std::uint32_t before = sequence_;
  for (const NetlinkMessage& message : messages) bytes += message.Bytes(++sequence_);
  // A batch must fit into the send buffer.
  if (const auto size = static_cast<int>(bytes.size()); bytes.size() > kAnswerMax)
    setsockopt(socket_.get(), SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size);
  if (send(socket_.get(), bytes.data(), bytes.size(), 0) < 0) return SystemError(std::string(what));
  int first = 0;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    if (!messages[i].AsksForAck()) continue;
    const Result<int> failed = Finish(before + 1 + static_cast<std::uint32_t>(i), nullptr);
    if (!failed) return std::unexpected(failed.error());
    if (first == 0) first = *failed;
  }
  if (first != 0) return SystemError(std::string(what), first);
  return {};
}

Result<void> Netlink::List(const NetlinkMessage& message, const std::function<void(const nlmsghdr&)>& each) {
  const std::string bytes = message.Bytes(++sequence_);
  if (send(socket_.get(), bytes.data(), bytes.size(), 0) < 0)
    return SystemError("a netlink dump request to the kernel failed");
  const Result<int> failed = Finish(sequence_, each);
  if (!failed) return std::unexpected(failed.error());
  if (*failed != 0) return SystemError("a netlink dump request to the kernel failed", *failed);
  return {};
}

}  // namespace hs
