#include "runtime/network/resolver/sockets.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/time.h>
#include <unistd.h>

#include <cstring>
#include <memory>

#include "runtime/os/fd.h"

namespace hs::dns {
namespace {

constexpr int kBacklog = 128;

Fd Bound(int type, const std::string& ip, int port) {
  Fd opened(socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  setsockopt(opened.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  if (inet_pton(AF_INET, ip.c_str(), &address.sin_addr) != 1) return {};
  if (bind(opened.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return {};
  if (type == SOCK_STREAM && listen(opened.get(), kBacklog) != 0) return {};
  return opened;
}

}  // namespace

void SetPatience(const Fd& socket, std::chrono::milliseconds patience) {
  const timeval limit{patience.count() / 1000, patience.count() % 1000 * 1000};
  setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
}

Listeners ListenIn(const std::string& netns, const std::string& address, int port) {
  if (netns.empty()) return {Bound(SOCK_DGRAM, address, port), Bound(SOCK_STREAM, address, port)};
  static const Fd own(open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC));
  const Fd there(open(netns.c_str(), O_RDONLY | O_CLOEXEC));
  if (!own || !there || setns(there.get(), CLONE_NEWNET) != 0) return {};
  Listeners listeners{Bound(SOCK_DGRAM, address, port), Bound(SOCK_STREAM, address, port)};
  if (setns(own.get(), CLONE_NEWNET) != 0) _exit(1);  // questions would be asked from a container
  return listeners;
}

Fd ConnectTo(const std::string& server, int type, std::chrono::milliseconds patience) {
  addrinfo numeric{};
  numeric.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  numeric.ai_socktype = type;
  addrinfo* found = nullptr;
  if (getaddrinfo(server.c_str(), "53", &numeric, &found) != 0) return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, freeaddrinfo);
  Fd opened(socket(address->ai_family, type | SOCK_CLOEXEC, 0));
  SetPatience(opened, patience);
  if (connect(opened.get(), address->ai_addr, address->ai_addrlen) != 0) return {};
  return opened;
}

bool SendWhole(const Fd& socket, const std::string& message) {
  std::string framed;
  framed += static_cast<char>(message.size() >> 8 & 255);
  framed += static_cast<char>(message.size() & 255);
  framed += message;
  return send(socket.get(), framed.data(), framed.size(), MSG_NOSIGNAL) ==
         static_cast<ssize_t>(framed.size());
}

bool ReceiveWhole(const Fd& socket, std::string& message) {
  unsigned char size[2];
  if (recv(socket.get(), size, sizeof size, MSG_WAITALL) != sizeof size) return false;
  message.resize(static_cast<std::size_t>(size[0] << 8 | size[1]));
  return recv(socket.get(), message.data(), message.size(), MSG_WAITALL) ==
         static_cast<ssize_t>(message.size());
}

}  // namespace hs::dns
