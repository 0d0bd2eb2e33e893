// Keeps homeostat-data running beside the agent, and tells it the world.
//
// It belongs to the box, as HAProxy does: it goes on when the agent ends, and the next agent finds it by its socket. Once
// a second it is told what changed, and everything every 5 s. Where nobody takes the word, it is started; with pauses
// that grow, when it does not stay.
//
// Runs on the agent's loop; nothing here blocks.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <string>

#include "base/backoff.h"
#include "core/data/world.h"
#include "core/model/event.h"
#include "runtime/os/fd.h"

namespace hs {

class DataProgram {
 public:
  // `dir`: the node's data directory. `program`: its path; where there is none, nothing is done. `look`: the world as it
  // is now; `program` in it is filled in here. `tell`: what the program says that it did.
  DataProgram(boost::asio::io_context& loop, std::string dir, std::string program,
              std::function<DataWorld()> look, std::function<void(Decision)> tell);

  // A connection for it, before the TLS handshake. False: it does not run.
  bool Pass(int connection) const;
  // Ends it for good: it first gives away what no other box has. `done` when it is gone, or after 20 s.
  void Shutdown(std::function<void()> done);
  // Ends it at once. Its copies stay on this box.
  void Stop();

 private:
  void Tick();
  void OpenNews();
  void HearNews();
  bool Tell(char word, const std::string& bytes) const;
  void Launch();
  void AwaitEnd(int looks_left, std::function<void()> done);

  boost::asio::io_context& loop_;
  const std::string dir_;
  const std::string socket_path_;
  const std::string program_;
  std::function<DataWorld()> look_;
  std::function<void(Decision)> tell_;
  Fd socket_;
  boost::asio::steady_timer timer_;
  boost::asio::local::datagram_protocol::socket news_;
  std::array<char, 4096> heard_{};
  int heard_now_ = 0;  // since the last look: a flood is not passed on
  std::string told_;
  Duration since_told_{};
  Duration pause_{};  // until the next start
  Backoff restarts_{1s, 60s};
  pid_t child_ = 0;
};

}  // namespace hs
