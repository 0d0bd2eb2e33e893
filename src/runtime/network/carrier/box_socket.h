// The carrier's UDP socket. It sends and receives up to 64 KB of datagrams with one system call (UDP_SEGMENT and UDP_GRO in
// udp(7)), and works datagram by datagram on kernels and interfaces without them. Never blocks: what does not fit is lost.
#pragma once

#include <sys/socket.h>

#include <functional>
#include <string>
#include <string_view>

#include "base/endpoint.h"
#include "runtime/os/fd.h"

namespace hs {

// An endpoint as system calls take it.
struct SocketName {
  SocketName() = default;
  explicit SocketName(const Endpoint& endpoint);
  Endpoint ToEndpoint() const;
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }

  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
};

// A UDP socket that is connected to `to`, and does not block. None: errno says why.
Fd ConnectUdp(const Endpoint& to);
// Of the kernel's route there. 0: it has none.
int PathMtuTo(const Endpoint& to);

class BoxSocket {
 public:
  // False: errno says why.
  bool Open(const Endpoint& at);
  int fd() const { return socket_.get(); }

  // It may be held back until Flush.
  void Send(const Endpoint& to, std::string_view datagram);
  void Flush();
  // The datagrams of one system call. False: none was waiting.
  bool Receive(const std::function<void(const Endpoint& from, std::string_view datagram)>& take);

 private:
  Fd socket_;
  Endpoint to_;
  std::string held_;            // datagrams for `to_`; only the last may be shorter than the first
  std::size_t each_bytes_ = 0;  // of the first
  std::string received_;
};

}  // namespace hs
