// Asks HAProxy what it counted and listens to its request log, so that a second of traffic becomes numbers.
//
// Intuition: the meter reader. Comes by once a second, reads every turnstile, and keeps a letter box in
// between (a Unix datagram socket in the door's folder) into which HAProxy drops one line per request.
//
// The letter box is a path, not a connection: an agent that starts again opens a new one there, and HAProxy,
// old workers included, goes on writing without a word. While nobody reads, lines are lost; counts are not.
//
// Single-threaded, on the io_context. What the numbers mean is in stats.h.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "core/door/departed_clients.h"
#include "core/model/load.h"
#include "runtime/door/config.h"
#include "runtime/door/stats.h"

namespace boost::asio {
class io_context;
}

namespace hs {

class DoorTelemetry {
 public:
  using Clock = std::function<Time()>;
  // What the door carried since the last time; none the first time, and when HAProxy runs but does not tell:
  // that is silence, not idleness.
  using Done = std::function<void(const std::optional<std::vector<ServiceLoad>>&)>;

  DoorTelemetry(boost::asio::io_context& io, DoorConfig config, Clock clock);
  ~DoorTelemetry();
  DoorTelemetry(const DoorTelemetry&) = delete;
  DoorTelemetry& operator=(const DoorTelemetry&) = delete;

  // Opens the letter box. The door's folder is there. `on_lines`: whenever lines came.
  Result<void> Open(std::function<void()> on_lines = {});

  // `on_line` gets each line of the log. `on_counts` is called at each measurement, after the lines that came before it.
  void Observe(std::function<void(std::string_view)> on_line,
               std::function<void(const std::vector<WorkerStats>&)> on_counts);

  // Before Open. `on_line` gets each line of the access logs (access_log.h), and some others.
  void ObserveAccess(std::function<void(std::string_view)> on_line);

  // Finds the clients that have left. `list` is called at each measurement at which requests are in flight.
  void ObserveClients(std::function<std::vector<PeerClosedSocket>()> list);

  // Calls `done` once, within 800 ms; at once with nothing while an earlier call is not done.
  // `names_dir`: of the proxy between services, whose published ports are counted too; empty: it has none.
  void Measure(Done done, std::string names_dir = {});

  const DoorTraffic& traffic() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
