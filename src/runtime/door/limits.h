// Keeps the limits of a running HAProxy: asks for its counts ten times a second, less and less often while
// nothing is asked of it, and carries out what Limiter answers. A question that fails is followed by the
// next. Who sees that requests come again says so (Look), so that an idle box is not asked in vain.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/model/door.h"
#include "runtime/door/config.h"

namespace hs {

struct KindsTick;

// Shared with the door, which changes it as its table changes.
struct LimitedServices {
  std::vector<std::string> names;                              // of services with replicas here
  bool closed = false;                                         // ends the loop
  bool rests = false;                                          // the next look is far off
  std::optional<boost::asio::steady_timer> pause;              // until it
  std::function<void(std::vector<ReplicaSample>)> on_samples;  // may be empty
  // These read and write the text of a service's KindsNote. Both may be empty.
  std::function<std::string(const std::string& service)> read_kinds;
  std::function<void(const std::string& service, std::string text)> write_kinds;
  std::function<void(const std::string& service, KindsTick& tick)> add_measures;  // may be empty

  std::vector<std::string> added;  // local servers that were added since the last look
  int quick_looks = 0;             // This many looks follow at the pace of a busy box.

  // A replica that begins to get requests is sampled at once, also on an idle box.
  void NoteChange(const DoorTable& before, const DoorTable& after);
  void Look() {
    if (rests && pause) pause->cancel();
  }
  void Close() {
    closed = true;
    if (pause) pause->cancel();
  }
};

// A replica without a port does not count, since it is no server of HAProxy.
std::vector<std::string> WithReplicasHere(const DoorTable& table);

// Lets all requests in that wait in a worker which a reload has replaced. Nobody adjusts its limits from then on, so web sockets
// in its queue would be refused. It accepts no further connections.
boost::asio::awaitable<void> LiftLimits(DoorConfig config, int worker, std::vector<std::string> services);

boost::asio::awaitable<void> KeepLimits(DoorConfig config, std::shared_ptr<LimitedServices> services);

}  // namespace hs
