#include "runtime/door/socket_reset.h"

#include <netinet/tcp.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <functional>
#include <string>

#include "base/text.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"
#include "runtime/transport/sockets.h"

namespace hs {
namespace {

using SocketChoice = std::function<bool(int socket)>;

// Returns the numbers in a folder of the process in /proc.
std::set<int> NumbersIn(pid_t process, const char* folder) {
  std::set<int> numbers;
  std::error_code error;
  std::filesystem::directory_iterator entry("/proc/" + std::to_string(process) + folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (const auto number = ParseInteger<int>(entry->path().filename().string())) numbers.insert(*number);
  }
  return numbers;
}

// `ask` is getsockname or getpeername. Returns no endpoint for a descriptor that has none.
Endpoint EndpointBy(int (*ask)(int, sockaddr*, socklen_t*), int socket) {
  SocketAddress address;
  socklen_t size = sizeof address.storage;
  if (ask(socket, address.get(), &size) != 0) return {};
  const int family = address.get()->sa_family;
  return family == AF_INET || family == AF_INET6 ? ToEndpoint(address.get()) : Endpoint{};
}

bool IsUnanswered(int socket) {
  // The offset of tcpi_bytes_acked in the kernel's tcp_info. The C library's struct ends earlier.
  constexpr std::size_t kAckedAt = 120;
  std::array<char, kAckedAt + sizeof(std::uint64_t)> bytes{};
  socklen_t size = bytes.size();
  if (getsockopt(socket, IPPROTO_TCP, TCP_INFO, bytes.data(), &size) != 0 || size != bytes.size())
    return false;
  std::uint64_t acked = 0;
  std::memcpy(&acked, bytes.data() + kAckedAt, sizeof acked);
  int unread = 0;
  return acked == 0 && ioctl(socket, FIONREAD, &unread) == 0 && unread > 0;
}

// The process may have closed the descriptor, or reused its number. Neither is a failure.
bool ResetIf(const Fd& process, int descriptor, const SocketChoice& is_meant) {
  const Fd copy(static_cast<int>(syscall(SYS_pidfd_getfd, process.get(), descriptor, 0)));
  if (!copy) return errno == EBADF;
  const sockaddr nowhere{AF_UNSPEC, {}};
  return !is_meant(copy.get()) || connect(copy.get(), &nowhere, sizeof nowhere) == 0;
}

bool ResetChosen(pid_t process, const std::set<int>& descriptors, const SocketChoice& is_meant) {
  if (descriptors.empty()) return true;
  const Fd handle(OpenPidfd(process));
  if (!handle) return false;
  // A socket stays in an epoll set until its last copy is closed (epoll(7)). If the process closed its copy first, it would
  // get this socket's error again, and apply it to the next connection with that number.
  // A signal to the process would let its other threads run until one thread has been scheduled to take it.
  for (const int thread : NumbersIn(process, "/task")) tgkill(process, thread, SIGSTOP);
  const bool reset =
      std::ranges::all_of(descriptors, [&](int one) { return ResetIf(handle, one, is_meant); });
  kill(process, SIGCONT);
  return reset;
}

}  // namespace

bool ResetSocketsOf(pid_t process, const std::set<int>& descriptors, const Endpoint& peer) {
  return ResetChosen(process, descriptors,
                     [&](int socket) { return peer && EndpointBy(getpeername, socket) == peer; });
}

bool ResetUnansweredSocketsOf(pid_t process, const Endpoint& listener) {
  return ResetChosen(process, NumbersIn(process, "/fd"), [&](int socket) {
    const Endpoint local = EndpointBy(getsockname, socket);
    return local.port == listener.port && (listener.ip.IsUnspecified() || local.ip == listener.ip) &&
           IsUnanswered(socket);
  });
}

}  // namespace hs
