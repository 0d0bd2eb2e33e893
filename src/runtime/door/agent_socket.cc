#include "runtime/door/agent_socket.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>
#include <cstring>

#include "runtime/door/forwarding.h"
#include "runtime/os/unix_socket.h"

namespace hs {
namespace {

using AgentListener = boost::asio::posix::stream_descriptor;

boost::asio::awaitable<void> AnswerAgentChecks(std::shared_ptr<AgentListener> listener) {
  boost::system::error_code error;
  auto waiting = boost::asio::redirect_error(boost::asio::use_awaitable, error);
  while (listener->is_open()) {
    const Fd asker(::accept4(listener->native_handle(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (asker) {
      (void)::send(asker.get(), kAgentAnswer.data(), kAgentAnswer.size(), MSG_NOSIGNAL);
    } else if (errno == EAGAIN) {
      co_await listener->async_wait(AgentListener::wait_read, waiting);
    } else {  // no descriptor is free
      boost::asio::steady_timer pause(listener->get_executor(), 100ms);
      co_await pause.async_wait(waiting);
    }
  }
}

}  // namespace

AgentSocket::AgentSocket(boost::asio::io_context& io) : listener_(std::make_shared<AgentListener>(io)) {}

Result<void> AgentSocket::Open(const DoorConfig& config) {
  if (listener_->is_open()) return {};
  const std::string path = AgentSocketPath(config);
  Fd socket = BindUnix(path, SOCK_STREAM);
  const WorkerUser& worker = config.worker;
  if (!socket || (worker.uid != 0 && ::lchown(path.c_str(), worker.uid, worker.gid) != 0))
    return Fail(Reaction::kRetryLater, fmt::format("cannot listen on {}: {}", path, std::strerror(errno)));
  boost::system::error_code error;
  listener_->assign(socket.get(), error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("cannot watch {}: {}", path, error.message()));
  (void)socket.Release();
  boost::asio::co_spawn(listener_->get_executor(), AnswerAgentChecks(listener_), boost::asio::detached);
  return {};
}

void AgentSocket::Close() {
  boost::system::error_code ignored;
  listener_->close(ignored);
}

}  // namespace hs
