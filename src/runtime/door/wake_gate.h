// The socket at which requests of one HAProxy wait for a service that sleeps (waiting.h).
// core/door/wake_queue.h decides how long. A request goes on when its connection is closed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "core/door/wake_queue.h"
#include "runtime/door/config.h"

namespace boost::asio {
class io_context;
}

namespace hs {

class WakeGate {
 public:
  using OnWaiting = std::function<void(const std::string& service)>;

  explicit WakeGate(boost::asio::io_context& io);
  ~WakeGate() { Close(); }
  WakeGate(const WakeGate&) = delete;
  WakeGate& operator=(const WakeGate&) = delete;

  // For each service that WakeQueue says is needed.
  void Tell(OnWaiting on_waiting);
  void Expect(GateTable table);
  void Reached(GateTable table);
  // Does nothing if it is open, or while no backend is closed. A full disk can make it fail.
  Result<void> Open(const DoorConfig& config);
  void Close();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
