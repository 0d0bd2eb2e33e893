#include "runtime/network/carrier/box_socket.h"

#include <netinet/in.h>
#include <netinet/udp.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace hs {
namespace {

constexpr std::size_t kBatchBytesMax = 65000;
constexpr std::size_t kBatchDatagramsMax = 64;  // UDP_MAX_SEGMENTS of Linux up to 6.8
constexpr int kSocketRoomBytes = 8 << 20;

// Root may exceed net.core.rmem_max and wmem_max.
void GiveRoom(const Fd& socket, int forced, int plain) {
  if (setsockopt(socket.get(), SOL_SOCKET, forced, &kSocketRoomBytes, sizeof kSocketRoomBytes) != 0)
    setsockopt(socket.get(), SOL_SOCKET, plain, &kSocketRoomBytes, sizeof kSocketRoomBytes);
}

}  // namespace

SocketName::SocketName(const Endpoint& endpoint) {
  if (endpoint.ip.IsV4()) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(endpoint.port);
    std::memcpy(&address.sin_addr, endpoint.ip.bytes.data() + 12, 4);
    std::memcpy(&storage, &address, size = sizeof address);
  } else {
    sockaddr_in6 address{};
    address.sin6_family = AF_INET6;
    address.sin6_port = htons(endpoint.port);
    std::memcpy(&address.sin6_addr, endpoint.ip.bytes.data(), 16);
    std::memcpy(&storage, &address, size = sizeof address);
  }
}

Endpoint SocketName::ToEndpoint() const {
  Endpoint endpoint{IpAddress::V4(0, 0, 0, 0)};
  if (storage.ss_family == AF_INET) {
    sockaddr_in address{};
    std::memcpy(&address, &storage, sizeof address);
    std::memcpy(endpoint.ip.bytes.data() + 12, &address.sin_addr, 4);
    endpoint.port = ntohs(address.sin_port);
  } else {
    sockaddr_in6 address{};
    std::memcpy(&address, &storage, sizeof address);
    std::memcpy(endpoint.ip.bytes.data(), &address.sin6_addr, 16);
    endpoint.port = ntohs(address.sin6_port);
  }
  return endpoint;
}

Fd ConnectUdp(const Endpoint& to) {
  SocketName name(to);
  Fd opened(socket(name.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (opened && connect(opened.get(), name.get(), name.size) != 0) opened.Close();
  return opened;
}

int PathMtuTo(const Endpoint& to) {
  const Fd path = ConnectUdp(to);
  int mtu = 0;
  socklen_t size = sizeof mtu;
  const bool v4 = to.ip.IsV4();
  getsockopt(path.get(), v4 ? int{IPPROTO_IP} : int{IPPROTO_IPV6}, v4 ? IP_MTU : IPV6_MTU, &mtu, &size);
  return mtu;
}

bool BoxSocket::Open(const Endpoint& at) {
  SocketName name(at);
  socket_.Close();
  Fd opened(socket(name.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!opened || bind(opened.get(), name.get(), name.size) != 0) return false;
  GiveRoom(opened, SO_RCVBUFFORCE, SO_RCVBUF);
  GiveRoom(opened, SO_SNDBUFFORCE, SO_SNDBUF);
  const int on = 1;
  setsockopt(opened.get(), SOL_UDP, UDP_GRO, &on, sizeof on);
  socket_ = std::move(opened);
  return true;
}

void BoxSocket::Send(const Endpoint& to, std::string_view datagram) {
  const bool joins =
      to == to_ && datagram.size() <= each_bytes_ &&
      held_.size() + datagram.size() <= std::min(kBatchBytesMax, kBatchDatagramsMax * each_bytes_);
  if (!joins) Flush();
  if (held_.empty()) each_bytes_ = datagram.size();
  to_ = to;
  held_.append(datagram);
  if (datagram.size() < each_bytes_) Flush();
}

void BoxSocket::Flush() {
  if (held_.empty()) return;
  SocketName name(to_);
  bool sent = false;
  if (held_.size() > each_bytes_) {
    const auto each = static_cast<std::uint16_t>(each_bytes_);
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof each)> control{};
    iovec all{held_.data(), held_.size()};
    msghdr message{name.get(), name.size, &all, 1, control.data(), control.size(), 0};
    auto* const option = reinterpret_cast<cmsghdr*>(control.data());
    option->cmsg_level = SOL_UDP;
    option->cmsg_type = UDP_SEGMENT;
    option->cmsg_len = CMSG_LEN(sizeof each);
    std::memcpy(control.data() + CMSG_LEN(0), &each, sizeof each);
    // Other errors: a datagram exceeds the MTU of the path, or the interface computes no checksums.
    sent = sendmsg(socket_.get(), &message, 0) >= 0 || errno == EAGAIN;
  }
  for (std::size_t at = 0; !sent && at < held_.size(); at += each_bytes_)
    sendto(socket_.get(), held_.data() + at, std::min(each_bytes_, held_.size() - at), 0, name.get(),
           name.size);
  held_.clear();
}

bool BoxSocket::Receive(const std::function<void(const Endpoint&, std::string_view)>& take) {
  received_.resize(1 << 16);
  SocketName name;
  int each = 0;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof each)> control{};
  iovec all{received_.data(), received_.size()};
  msghdr message{name.get(), name.size, &all, 1, control.data(), control.size(), 0};
  const ssize_t got = recvmsg(socket_.get(), &message, 0);
  if (got < 0) return false;
  const cmsghdr* const option = CMSG_FIRSTHDR(&message);
  if (option != nullptr && option->cmsg_level == SOL_UDP && option->cmsg_type == UDP_GRO)
    std::memcpy(&each, control.data() + CMSG_LEN(0), sizeof each);
  const std::string_view bytes(received_.data(), static_cast<std::size_t>(got));
  const std::size_t step = each > 0 ? static_cast<std::size_t>(each) : bytes.size();
  const Endpoint from = name.ToEndpoint();
  for (std::size_t at = 0; at < bytes.size(); at += step) take(from, bytes.substr(at, step));
  return true;
}

}  // namespace hs
