#include "runtime/address/door_probe.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "runtime/transport/sockets.h"

namespace hs {
namespace {

constexpr Duration kDoorProbeTimeout = 1200ms;

// 0, EINPROGRESS, or why it has failed.
int BeginConnect(const Endpoint& to, Fd& socket) {
  socket = Fd(::socket(FamilyOf(to), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return errno;
  const SocketAddress address = ToSocketAddress(to, FamilyOf(to));
  return ::connect(socket.get(), address.get(), address.size) == 0 ? 0 : errno;
}

int ConnectState(const Fd& socket) {
  pollfd writable{socket.get(), POLLOUT, 0};
  if (::poll(&writable, 1, 0) != 1) return EINPROGRESS;
  int error = 0;
  socklen_t size = sizeof error;
  return ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

}  // namespace

DoorProbe::DoorProbe(Time now, const Endpoint& door) : deadline_(now + kDoorProbeTimeout) {
  error_ = BeginConnect(door, socket_);
}

std::optional<AddressElection::DoorAnswer> DoorProbe::Poll(Time now) {
  using enum AddressElection::DoorAnswer;
  if (error_ == EINPROGRESS) error_ = ConnectState(socket_);
  if (error_ == ECONNREFUSED) return kRefuses;
  if (error_ != 0 && error_ != EINPROGRESS) return kSilent;
  if (error_ == 0) {
    if (!connected_) ::shutdown(socket_.get(), SHUT_WR);
    connected_ = true;
    char byte = 0;
    if (::recv(socket_.get(), &byte, 1, 0) >= 0) return kAnswers;
    if (errno != EAGAIN) return kSilent;
  }
  return now < deadline_ ? std::nullopt : std::optional(kSilent);
}

// The kernel answers on loopback before connect(2) returns.
bool IsRefusedHere(std::uint16_t port, bool v4) {
  Fd socket;
  const int error = BeginConnect({v4 ? IpAddress::V4(127, 0, 0, 1) : *IpAddress::Parse("::1"), port}, socket);
  const bool refused = (error == EINPROGRESS ? ConnectState(socket) : error) == ECONNREFUSED;
  const linger reset{1, 0};  // leaves nothing in TIME_WAIT
  ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  return refused;
}

}  // namespace hs
