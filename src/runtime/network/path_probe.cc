#include "runtime/network/path_probe.h"

#include <poll.h>
#include <sched.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>

#include "base/check.h"
#include "base/text.h"
#include "runtime/network/resolver/message.h"
#include "runtime/os/fd.h"
#include "runtime/transport/sockets.h"

namespace hs {
namespace {

Fd OpenSocketIn(const std::string& netns, int family, int type) {
  const auto make = [&] { return Fd(socket(family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)); };
  if (netns.empty()) return make();
  const Fd home(open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  const Fd there(open(netns.c_str(), O_RDONLY | O_CLOEXEC));
  if (!home || !there || setns(there.get(), CLONE_NEWNET) != 0) return {};
  Fd made = make();
  HS_CHECK(setns(home.get(), CLONE_NEWNET) == 0);
  return made;
}

// Returns the socket's error, or ETIMEDOUT.
int AwaitProbe(const Fd& socket, short event, const std::stop_token& stop) {
  constexpr int kSliceMs = 100, kSlices = 20;
  pollfd awaited{socket.get(), event, 0};
  int code = ETIMEDOUT;
  socklen_t size = sizeof code;
  for (int i = 0; i < kSlices && awaited.revents == 0 && !stop.stop_requested(); ++i)
    poll(&awaited, 1, kSliceMs);
  if (awaited.revents != 0) getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &code, &size);
  return code;
}

PathResult ProbeLookup(const Fd& socket, const std::string& name, const std::stop_token& stop) {
  std::string question("\0\1\1\0\0\1\0\0\0\0\0\0", 12);  // RFC 1035, section 4.1
  for (const std::string_view label : Split(name, '.'))
    question.append(1, static_cast<char>(label.size())).append(label);
  question.append("\0\0\1\0\1", 5);
  if (!dns::ReadQuestion(question) || send(socket.get(), question.data(), question.size(), 0) < 0)
    return PathResult::kNotTried;
  if (AwaitProbe(socket, POLLIN, stop) == ECONNREFUSED) return PathResult::kRefused;
  std::array<char, 512> reply{};
  const ssize_t size = recv(socket.get(), reply.data(), reply.size(), 0);
  if (size <= 0) return PathResult::kNoAnswer;
  const dns::Verdict verdict = dns::Judge(question, {reply.data(), static_cast<std::size_t>(size)});
  return verdict == dns::Verdict::kFound || verdict == dns::Verdict::kNoData ? PathResult::kWorks
                                                                             : PathResult::kNoAnswer;
}

// A firewall that filters TCP by port may drop the probe, and yet pass the calls.
bool IsDatagramRefused(const PathProbe& probe, const std::stop_token& stop) {
  const Fd socket = OpenSocketIn(probe.netns, AF_INET, SOCK_DGRAM);
  const SocketAddress address = ToSocketAddress(probe.to, AF_INET);
  return socket && connect(socket.get(), address.get(), address.size) == 0 &&
         send(socket.get(), "", 0, 0) == 0 && AwaitProbe(socket, POLLIN, stop) == ECONNREFUSED;
}

}  // namespace

PathResult RunPathProbe(BoxPath::Kind kind, const PathProbe& probe, const std::stop_token& stop) {
  const int family = FamilyOf(probe.to);
  const Fd socket =
      OpenSocketIn(probe.netns, family, kind == BoxPath::Kind::kLookup ? SOCK_DGRAM : SOCK_STREAM);
  if (!socket) return PathResult::kNotTried;
  const SocketAddress address = ToSocketAddress(probe.to, family);
  int code = connect(socket.get(), address.get(), address.size) == 0 ? 0 : errno;
  if (kind == BoxPath::Kind::kLookup) return ProbeLookup(socket, probe.name, stop);
  if (code == EINPROGRESS) code = AwaitProbe(socket, POLLOUT, stop);
  // Nothing listens on the port of a packet probe, so the container's kernel answers.
  if (kind == BoxPath::Kind::kPacket)
    return code == 0 || code == ECONNREFUSED || IsDatagramRefused(probe, stop) ? PathResult::kWorks
                                                                               : PathResult::kNoAnswer;
  if (code == ECONNREFUSED) return PathResult::kRefused;
  if (code == ECONNRESET || code == EPIPE) return PathResult::kWorks;
  if (code != 0) return PathResult::kNoAnswer;
  // HAProxy closes a connection that names no service, or that ends before its TLS handshake.
  if (kind == BoxPath::Kind::kProxy) shutdown(socket.get(), SHUT_WR);
  return AwaitProbe(socket, POLLIN, stop) == ETIMEDOUT ? PathResult::kHangs : PathResult::kWorks;
}

}  // namespace hs
