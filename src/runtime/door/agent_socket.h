// The socket at which HAProxy asks once a second whether its agent runs (forwarding.h).
//
// It answers from the agent's own loop, so an agent that is stopped or hangs is as silent as one that has ended.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <memory>

#include "base/result.h"
#include "runtime/door/config.h"

namespace hs {

class AgentSocket {
 public:
  explicit AgentSocket(boost::asio::io_context& io);
  ~AgentSocket() { Close(); }
  AgentSocket(const AgentSocket&) = delete;
  AgentSocket& operator=(const AgentSocket&) = delete;

  // Does nothing if it is open. A full disk can make it fail.
  Result<void> Open(const DoorConfig& config);
  void Close();

 private:
  std::shared_ptr<boost::asio::posix::stream_descriptor> listener_;
};

}  // namespace hs
