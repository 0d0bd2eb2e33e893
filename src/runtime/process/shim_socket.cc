#include "runtime/process/shim_socket.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "runtime/os/spawn.h"

namespace hs {
namespace {

constexpr int kHalfOpenMax = 128;
constexpr std::uint32_t kTcpFlagsOffset = 13;

// Only SYN and RST pass, so that no handshake is completed on this side.
bool FilterHandshakes(int fd) {
  std::array<sock_filter, 4> code{{{BPF_LD | BPF_B | BPF_ABS, 0, 0, kTcpFlagsOffset},
                                   {BPF_JMP | BPF_JSET | BPF_K, 0, 1, TH_SYN | TH_RST},
                                   {BPF_RET | BPF_K, 0, 0, ~0U},
                                   {BPF_RET | BPF_K, 0, 0, 0}}};
  const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
  return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

bool BindShimSocket(int fd, const Endpoint& address) {
  if (address.ip.IsV4()) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    v4.sin_port = htons(address.port);
    memcpy(&v4.sin_addr, address.ip.bytes.data() + 12, 4);
    return bind(fd, reinterpret_cast<const sockaddr*>(&v4), sizeof v4) == 0;
  }
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(address.port);
  memcpy(&v6.sin6_addr, address.ip.bytes.data(), 16);
  return bind(fd, reinterpret_cast<const sockaddr*>(&v6), sizeof v6) == 0;
}

// Zero: it is no socket of IPv4 or IPv6.
Endpoint BoundAddressOf(int fd) {
  sockaddr_storage name{};
  socklen_t size = sizeof name;
  Endpoint address;
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&name), &size) != 0) return address;
  if (name.ss_family == AF_INET) {
    sockaddr_in v4{};
    memcpy(&v4, &name, sizeof v4);
    address = {IpAddress::V4(0, 0, 0, 0), ntohs(v4.sin_port)};
    memcpy(address.ip.bytes.data() + 12, &v4.sin_addr, 4);
  } else if (name.ss_family == AF_INET6) {
    sockaddr_in6 v6{};
    memcpy(&v6, &name, sizeof v6);
    address.port = ntohs(v6.sin6_port);
    memcpy(address.ip.bytes.data(), &v6.sin6_addr, 16);
  }
  return address;
}

}  // namespace

void ShimSocket::Open(const Endpoint& address) {
  if (socket_ || address.port == 0) return;
  Fd made(socket(address.ip.IsV4() ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!made || !FilterHandshakes(made.get()) || !BindShimSocket(made.get(), address) ||
      listen(made.get(), kHalfOpenMax) != 0)
    return;
  socket_ = std::move(made);
  address_ = address;
}

bool ShimSocket::Adopt(pid_t shim, const IpAddress& host) {
  const Fd process(OpenPidfd(shim));
  Fd held(process ? static_cast<int>(syscall(SYS_pidfd_getfd, process.get(), STDIN_FILENO, 0)) : -1);
  const Endpoint address = held ? BoundAddressOf(held.get()) : Endpoint{};
  if (address.port == 0 || address.ip != host) return false;
  if (!socket_) {
    socket_ = std::move(held);
    address_ = address;
  }
  return address == address_;
}

}  // namespace hs
