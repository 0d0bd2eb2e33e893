// Gives renewed certificates to the door's running HAProxy, with `set ssl cert` and `commit ssl cert`.
//
// A reload would do it too. But each reload leaves a worker behind for as long as one of its web sockets is open, and the door
// ends the oldest of too many workers. Renewals come without end, so they would fill the memory and then cut connections.
//
// A host that is added or removed still needs a reload, and so does a certificate that HAProxy does not take in this way.
#pragma once

#include <sys/types.h>

#include <boost/asio/awaitable.hpp>
#include <map>
#include <string>

#include "runtime/door/config.h"
#include "runtime/door/sites.h"

namespace hs {

class Renewals {
 public:
  // `loaded`: the configuration that `worker` runs. Returns the one that it runs afterwards, which is also on disk. That is
  // `loaded` when nothing was renewed or a step failed. The caller then sees the old mark, and reloads.
  boost::asio::awaitable<std::string> Apply(DoorConfig config, DoorSites sites, std::string loaded,
                                            pid_t worker);

 private:
  pid_t worker_ = 0;
  std::map<std::string, std::string> given_;  // host -> PEM, as worker_ has taken them
};

}  // namespace hs
