// Keeps the HAProxy between services (names_config.h) at what the newest table asks for.
//
// The same thermostat as the door's (door.h): each round asks what it has, and closes the difference. It
// belongs to the box and outlives the agent. It starts when something of the cluster is reached by name.
//
// Single-threaded: everything on the io_context.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "runtime/door/names_config.h"

namespace boost::asio {
class io_context;
}

namespace hs {

class WakeGate;

class NamesProxy {
 public:
  // Called when the state changes; empty: the newest table is served.
  using OnStatus = std::function<void(const std::string& error)>;

  // Called when HAProxy has all of a table that was applied.
  using OnServed = std::function<void(const NamesTable& table)>;

  NamesProxy(boost::asio::io_context& io, NamesConfig config, OnStatus on_status, OnServed on_served = {});
  ~NamesProxy();  // HAProxy stays
  NamesProxy(const NamesProxy&) = delete;
  NamesProxy& operator=(const NamesProxy&) = delete;

  // Makes the directory and chooses the ports, of last time if possible. To be called once, before Apply. The
  // answer names them as NamesConfig has them.
  Result<NamesConfig> Prepare();

  // The whole table each time.
  void Apply(NamesTable table);
  // Sets NamesTable::busy, for this table and those that follow.
  void SetBusy(std::set<std::string> services);
  // Sets NamesTable::http_ports, for the tables that follow.
  void SetHttpPorts(std::map<std::string, std::uint16_t> ports);
  // The newest one. Valid until the next Apply.
  const NamesTable& table() const;

  // Calls `done` once no connection is on this replica any more, or it is no longer in the table. At once
  // where there is none.
  void WhenIdle(std::string server, std::function<void()> done);

  WakeGate& gate();

  // Ends HAProxy for good (the node leaves). `done` is called when it is gone or 5 s have passed.
  void Shutdown(std::function<void()> done);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
