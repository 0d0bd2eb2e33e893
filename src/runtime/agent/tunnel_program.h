// Keeps homeostat-tunnel running while DATA/tunnel/ has offers or reaches, and keeps the world's file up to date for it.
//
// The program goes on when the agent ends. Runs on the agent's loop; files are small and are not synced.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <string>

#include "runtime/helper/helper.h"
#include "runtime/os/fd.h"
#include "runtime/tunnel/files/world.h"

namespace hs {

class TunnelProgram {
 public:
  // `look` gets the world as it was told last, also by an earlier agent, and returns it as it is now.
  using Look = std::function<tunnel::World(const tunnel::World& before)>;
  TunnelProgram(boost::asio::io_context& loop, const std::string& data_dir, Look look);

  // A connection for it, before the TLS handshake. False: it does not run.
  bool Pass(int connection) const;
  // Members, paths or files have changed. It looks once a second anyway.
  void LookSoon();
  // A file may be new, and the program starts without the wait for the next look.
  void LookUnlessRunning();
  // Ends the program and its streams for good.
  void Stop();

 private:
  void Arm(Duration wait);
  void Tick();

  const std::string data_dir_;
  const std::string folder_;
  Look look_;
  Fd socket_;
  boost::asio::steady_timer timer_;
  tunnel::World world_;
  std::string trouble_;  // as it was logged last
  Helper helper_;
  bool stopped_ = false;
};

}  // namespace hs
