#include "runtime/door/control.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <csignal>

#include "runtime/door/processes.h"
#include "runtime/os/run_async.h"

namespace hs {

namespace asio = boost::asio;
using asio::awaitable;
using asio::use_awaitable;
using asio::experimental::awaitable_operators::operator||;
using boost::system::error_code;

namespace {

constexpr std::size_t kAnswerUsual = 8 * 1024;
constexpr std::size_t kAnswerMax = 64 * 1024 * 1024;

// Calls `cut` unless the work is done in time; cancelled by destroying the timer.
awaitable<void> Expire(Duration timeout) {
  asio::steady_timer timer(co_await asio::this_coro::executor, timeout);
  error_code error;
  co_await timer.async_wait(asio::redirect_error(use_awaitable, error));
}

awaitable<Result<std::string>> Exchange(std::string socket_path, std::string line) {
  error_code error;
  asio::local::stream_protocol::socket socket(co_await asio::this_coro::executor);
  co_await socket.async_connect(asio::local::stream_protocol::endpoint(socket_path),
                                asio::redirect_error(use_awaitable, error));
  if (error)
    co_return Fail(Reaction::kReconnect, "HAProxy does not answer: " + error.message(),
                   ReasonCode::kDoorDown);
  line += '\n';
  co_await asio::async_write(socket, asio::buffer(line), asio::redirect_error(use_awaitable, error));
  if (!error) socket.shutdown(asio::local::stream_protocol::socket::shutdown_send, error);
  if (error) co_return Fail(Reaction::kReconnect, "HAProxy's command socket: " + error.message());
  // Most answers come with one read: a dynamic buffer offers the room that its string has.
  std::string answer;
  answer.reserve(kAnswerUsual);
  co_await asio::async_read(socket, asio::dynamic_buffer(answer, kAnswerMax),
                            asio::redirect_error(use_awaitable, error));
  if (error && error != asio::error::eof) {
    co_return Fail(Reaction::kReconnect, "HAProxy's command socket: " + error.message());
  }
  co_return answer;
}

}  // namespace

awaitable<Result<std::string>> AskHaproxy(std::string socket_path, std::string line, Duration timeout) {
  if (socket_path.size() >= sizeof(sockaddr_un::sun_path))
    co_return BadInput("the path is too long: " + socket_path);
  auto answer = co_await (Exchange(std::move(socket_path), std::move(line)) || Expire(timeout));
  if (answer.index() == 0) co_return std::get<0>(std::move(answer));
  co_return Fail(Reaction::kRetryLater, fmt::format("HAProxy did not answer within {} ms", ToMs(timeout)));
}

awaitable<Result<void>> CheckHaproxyConfig(std::string binary, std::string path) {
  const std::string program = FindProgram(binary);
  if (program.empty()) co_return Fail(Reaction::kRetryLater, kHaproxyMissing);
  const std::vector<std::string> argv = {program, "-c", "-f", path};
  const Result<ProgramEnd> end = co_await RunAsync(argv, kHaproxyStart);
  if (!end) co_return std::unexpected(end.error());
  if (end->exit_code == 0) co_return Result<void>{};
  const std::string why = WhyHaproxyFailed(*end);
  // Any other signal is a crash, which one service's lines may cause.
  if (end->exit_code == 128 + SIGKILL)
    co_return Fail(Reaction::kRetryLater,
                   "HAProxy did not finish its check of the new configuration: " + why);
  co_return BadInput("HAProxy refuses the new configuration: " + why);
}

std::string WhyHaproxyFailed(const ProgramEnd& end) {
  if (end.signal == 0) return AlertsOf(end.out);
  // HAProxy prints the cause of a crash.
  const bool explains = end.signal != SIGKILL && !end.out.empty();
  return WhyKilled(end, kHaproxyStart) + (explains ? ": " + AlertsOf(end.out) : "");
}

}  // namespace hs
