// Tries one network path of this box with real sockets (core/network/path_watch.h). No probe reaches an app.
#pragma once

#include <stop_token>
#include <string>

#include "base/endpoint.h"
#include "core/network/path_watch.h"

namespace hs {

struct PathProbe {
  std::string netns;  // of a container. If it is empty, the probe starts on the box.
  Endpoint to;
  std::string name{};  // the name to look up
};

// Blocks for up to 2 s at each step. The thread is in the container's network namespace only while it opens the socket.
PathResult RunPathProbe(BoxPath::Kind kind, const PathProbe& probe, const std::stop_token& stop);

}  // namespace hs
