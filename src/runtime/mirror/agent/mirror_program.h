// Keeps homeostat-mirror running beside the agent, tells it the world, and hears what it says of its copies.
//
// The program goes on when the agent ends, and the next agent finds it by its socket. It is started only where the world has an
// order or the disk has a copy. It is replaced when its file changes; mounts and DRBD are the kernel's, and stay.
//
// Runs on the agent's loop; nothing here blocks.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/mirror/world.h"
#include "core/model/event.h"
#include "core/model/mirror.h"

namespace hs {

class MirrorProgram {
 public:
  struct Calls {
    // The world as it is now. It is asked for every 100 ms while the program is needed, else once a second.
    std::function<mirror::World()> look;
    // All copies of this box, sorted by id, whenever that changes. Until the first call nothing is known of them.
    std::function<void(std::vector<MirrorStatus>)> seen;
    std::function<void(Decision)> tell;
  };
  // `dir`: the node's data directory. `program`: the path of homeostat-mirror. No call is made before the loop runs.
  MirrorProgram(boost::asio::io_context& loop, std::string dir, std::string program, Calls calls);
  ~MirrorProgram();

  // The world may have changed: looks at once.
  void Refresh();
  // For a box that shuts down or leaves, after its services have stopped. The program unmounts, takes DRBD down and ends; the
  // copies stay on the disk. `done` when it is gone, or after 20 s. Not for an agent that merely restarts.
  void Shutdown(std::function<void()> done);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hs
