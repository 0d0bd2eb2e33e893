// The listening sockets of the reaches. For one thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/os/fd.h"
#include "runtime/tunnel/files/tunnel_files.h"

namespace hs::tunnel {

struct Listener {
  TunnelReach reach;
  Fd socket;         // does not block; none: `trouble` says why
  std::string mark;  // which namespace or socket file it has; another one needs a new socket
  std::string trouble;
};

// `address`: a local address. A unix socket takes the place of an earlier one, and gets `mode`.
Result<Fd> BindLocal(const std::string& address, int type, mode_t mode);

class Listeners {
 public:
  Listeners() = default;
  ~Listeners() { Follow({}); }
  Listeners(const Listeners&) = delete;
  Listeners& operator=(const Listeners&) = delete;

  // Closes and opens sockets until they are those of `reaches`. One that failed is tried again at each call.
  void Follow(const std::vector<TunnelReach>& reaches);
  const std::map<std::string, Listener>& all() const { return listeners_; }
  // For the file kStateFile.
  std::string StateText() const;

 private:
  std::map<std::string, Listener> listeners_;  // by the reach's name
};

}  // namespace hs::tunnel
