// Listens on the ports of a HAProxy that does not run yet, and gives it the sockets when it starts.
//
// Nothing is accepted here. Connections wait in the kernel, so HAProxy sees each of them with its client's address. HAProxy
// fetches the sockets with its option -x, as it does from the process that it replaces (management.txt, "-x").
//
// Single-threaded: everything on the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/endpoint.h"
#include "runtime/door/config.h"

namespace hs {

class HeldPorts {
 public:
  // `on_connection` is called once for each port on which a connection waits.
  HeldPorts(boost::asio::io_context& io, std::function<void()> on_connection)
      : io_(io), on_connection_(std::move(on_connection)) {}

  // Adds the ports that HAProxy would listen on for a table without routes. False: one of them cannot be had.
  bool Hold(const DoorTable& table, const DoorConfig& config, const DoorPorts& ports);
  bool empty() const { return sockets_.empty(); }
  std::set<Endpoint> endpoints() const;

  // The value for HAProxy's -x, good for one start. Empty: no port is held, or the socket cannot be made.
  std::string Offer(const DoorConfig& config);
  // Connections that still wait are reset, unless HAProxy has the sockets.
  void Release();

 private:
  using Socket = std::shared_ptr<boost::asio::posix::stream_descriptor>;

  bool HoldOne(const Endpoint& endpoint, int backlog);
  void WhenReadable(const Socket& socket, std::function<void()> act);
  void SendSockets();

  boost::asio::io_context& io_;
  std::function<void()> on_connection_;
  std::map<Endpoint, Socket> sockets_;
  std::string offer_path_;
  Socket offer_;
  Socket taker_;  // HAProxy's connection; open until Release(), since HAProxy acknowledges on it
};

}  // namespace hs
