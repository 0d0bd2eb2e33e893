// Finds out what a draining replica still has in its hands: nothing, so that nobody waits for `drain_wait` in
// vain; or requests, which may take longer than that.
//
// Intuition: the shop has closed its door and the clerk looks round every quarter of a second. Empty for a
// whole second: the lights go out. Somebody is still being served: as long as the house rules allow.
//
// Empty means: this box's HAProxy, through which all doors send, has no request and no connection on the
// replica, at each look of kDrainQuiet, in none of its processes: those of before a reload finish what they have.
//
// Invariant: a replica that nobody can take over from is never told to be busy. Requests go on coming to it, so
// that would say nothing of those it has.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "core/model/door.h"
#include "runtime/door/config.h"
#include "runtime/door/server_counts.h"

namespace hs {

inline constexpr Duration kDrainQuiet = 1s;
// The same for the replica that has the static files of an outgoing version, once it has answered requests. Browsers need a
// moment to ask for the files of its last pages (versions.h).
inline constexpr Duration kDrainQuietAfterPages = 3s;

class DrainWatch {
 public:
  using Replica = std::pair<std::string, std::string>;  // service, name of the server

  // What drains here by the newest table.
  void Take(const DoorTable& table);
  bool empty() const { return watched_.empty(); }
  // Of a HAProxy process, "@1" or "@!PID".
  std::string Question(const std::string& process) const;
  struct News {
    std::vector<Replica> idle;  // quiet for long enough
    std::vector<Replica> busy;  // with requests
  };
  // The counts of all that was asked for. Each is told once as busy, and once as idle.
  News Step(Time now, const std::vector<ServerCount>& counts);
  // As Step() takes them, where no HAProxy has ever run.
  std::vector<ServerCount> NothingInside() const;
  // Nothing is known of this moment.
  void Missed();

 private:
  struct Quiet {
    bool tcp = false;    // the service has ports of plain TCP as well
    bool alone = false;  // nobody can take over
    bool has_old_files = false;
    Time since = kNever;
    bool told = false;
    bool told_busy = false;
  };
  std::map<Replica, Quiet> watched_;
  // Services with ports of plain TCP. Where a service lost them, nobody tells what is left on its
  // connections: what drains then is not watched.
  std::set<std::string> tcp_;
};

// Shared with the door, which changes it as its table changes.
struct Drains {
  DrainWatch watch;
  std::function<void(const std::string& server)> on_idle;
  std::function<void(const std::string& server)> on_busy;
  bool looking = false;  // WatchDrains runs, or is about to
  bool unused = false;   // HAProxy has not started, and no connection waits for it
  bool closed = false;
};

// Looks until nothing drains any more.
boost::asio::awaitable<void> WatchDrains(DoorConfig config, std::shared_ptr<Drains> drains);

}  // namespace hs
