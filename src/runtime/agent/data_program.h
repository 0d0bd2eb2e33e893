// Runs homeostat-data beside the agent while it is needed, and tells it the world.
//
// It belongs to the box, as HAProxy does: it goes on when the agent ends, and the next agent finds it by its socket. It is
// told the world when that changes, and every 5 s. Where nobody takes the word, it is started; with pauses that grow, when it
// does not stay.
//
// It rests on a box that never had a store, and after it has ended for want of objects and work. The agent then listens in
// its place, starts it for the first connection, and passes that on. The agent never answers for it.
//
// Runs on the agent's loop; nothing here blocks.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/data/world.h"
#include "core/model/event.h"

namespace hs {

class DataProgram {
 public:
  // What is cheap to know of the world.
  struct Glance {
    bool needed = false;     // as NeedsDataProgram() says
    bool informed = true;    // false: the agent still waits for the cluster's documents
    std::uint64_t mark = 0;  // another one: the world may have changed
  };
  struct Cluster {
    std::function<Glance(bool rests)> glance;
    std::function<DataWorld()> look;     // `program` in it is filled in here
    std::function<void(Decision)> tell;  // what the program says that it did
  };

  // `dir`: the node's data directory. `program`: its path; where there is none, nothing is done.
  DataProgram(boost::asio::io_context& loop, std::string dir, std::string program, Cluster cluster);
  ~DataProgram();  // the program stays
  DataProgram(const DataProgram&) = delete;
  DataProgram& operator=(const DataProgram&) = delete;

  // A connection for it, before the TLS handshake. False: it does not run, and cannot be started now.
  bool Pass(int connection);
  // Members have changed.
  void LookSoon();
  // Ends it for good: it first gives away what no other box has. `done` when it is gone, or after 20 s.
  void Shutdown(std::function<void()> done);
  // Ends it at once. Its copies stay on this box.
  void Stop();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
