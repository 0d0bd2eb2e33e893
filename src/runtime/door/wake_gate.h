// The socket at which requests of one HAProxy wait for a service that sleeps (waiting.h).
//
// Invariants:
//  1. A backend counts as closed from before HAProxy loses its last server until after it has a new one.
//  2. Waiting requests go on in the order and at about the pace of their arrival, so a slow start makes no burst of them.
//  3. A request waits at most kWakePatience. Then it goes on, and HAProxy refuses it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/result.h"
#include "runtime/door/config.h"

namespace boost::asio {
class io_context;
}

namespace hs {

// Backends without a server for which requests wait -> the service that they wake. Empty: another box has sent them, since
// it heard of a replica here before this HAProxy did. They wait briefly, and wake nothing.
using GateTable = std::map<std::string, std::string>;

class WakeGate {
 public:
  using OnWaiting = std::function<void(const std::string& service)>;

  explicit WakeGate(boost::asio::io_context& io);
  ~WakeGate() { Close(); }
  WakeGate(const WakeGate&) = delete;
  WakeGate& operator=(const WakeGate&) = delete;

  // Called at the first request that waits for a service, and twice a second while any does.
  void Tell(OnWaiting on_waiting);
  // HAProxy is about to get this table.
  void Expect(GateTable table);
  // HAProxy has all servers of this table.
  void Reached(GateTable table);
  // Does nothing if it is open, or while no backend is closed. A full disk can make it fail.
  Result<void> Open(const DoorConfig& config);
  void Close();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
