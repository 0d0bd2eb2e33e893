// The listening socket behind the box's shim port (core/model/shim_port.h).
//
// A shim gets it as its standard input, which shims of all releases keep open and never read. No program accepts from it:
// the kernel answers the first packet of a connection, and a filter drops the rest. So it takes no data, tells nothing, and has
// no queue that could fill up.
#pragma once

#include <sys/types.h>

#include "base/endpoint.h"
#include "runtime/os/fd.h"

namespace hs {

class ShimSocket {
 public:
  // Does nothing when it is open already. It stays closed when that fails.
  void Open(const Endpoint& address);
  // Whether this shim of an earlier agent holds the socket. While it is closed, it becomes the one that the shim holds at `host`.
  // False also where the kernel does not let the agent look (pidfd_getfd(2)).
  bool Adopt(pid_t shim, const IpAddress& host);

  int fd() const { return socket_.get(); }              // -1: it is closed
  const Endpoint& address() const { return address_; }  // zero: it is closed

 private:
  Fd socket_;
  Endpoint address_;
};

}  // namespace hs
