#include "runtime/door/access_log.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "base/text.h"

namespace hs {
namespace {

using AccessSocket = boost::asio::local::stream_protocol::socket;

constexpr int kAccessRingBytes = 2 << 20;  // about 10,000 lines
constexpr std::size_t kAccessReadBytes = 64 << 10;
// Lines collect meanwhile, so neither HAProxy nor the agent makes a system call for each.
constexpr Duration kAccessReadPause = 50ms;

struct AccessListener {
  boost::asio::local::stream_protocol::acceptor acceptor;
  std::function<void(std::string_view)> on_line;
};

boost::asio::awaitable<void> ReadAccessLines(std::shared_ptr<AccessListener> listener, AccessSocket socket) {
  boost::asio::steady_timer pause(socket.get_executor());
  boost::system::error_code error;
  auto token = boost::asio::redirect_error(boost::asio::use_awaitable, error);
  std::string buffer(kAccessReadBytes, '\0');
  for (std::size_t held = 0; !error;) {
    held += co_await socket.async_read_some(boost::asio::buffer(buffer) + held, token);
    if (error || !listener->acceptor.is_open()) co_return;
    const bool is_full = held == buffer.size();
    std::string_view rest(buffer.data(), held);
    while (rest.contains('\n')) listener->on_line(TakeUpTo(rest, '\n'));
    held = rest.size() == buffer.size() ? 0 : rest.size();
    std::char_traits<char>::move(buffer.data(), rest.data(), held);
    pause.expires_after(is_full ? Duration{} : kAccessReadPause);
    co_await pause.async_wait(token);
  }
}

boost::asio::awaitable<void> AcceptAccessWriters(std::shared_ptr<AccessListener> listener) {
  boost::asio::steady_timer pause(listener->acceptor.get_executor());
  boost::system::error_code error;
  auto token = boost::asio::redirect_error(boost::asio::use_awaitable, error);
  while (listener->acceptor.is_open()) {
    AccessSocket socket = co_await listener->acceptor.async_accept(token);
    if (!error)
      boost::asio::co_spawn(pause.get_executor(), ReadAccessLines(listener, std::move(socket)),
                            boost::asio::detached);
    pause.expires_after(kAccessReadPause);
    co_await pause.async_wait(token);
  }
}

}  // namespace

bool HasAccessLog(const DoorService& service) {
  return std::ranges::any_of(service.route_rules, &RouteRule::access_log);
}

bool HasAccessLogs(const DoorTable& table) { return std::ranges::any_of(table.services, HasAccessLog); }

std::string RenderAccessLogSection(const DoorTable& table, const DoorConfig& config) {
  if (!HasAccessLogs(table)) return "";
  return fmt::format("ring access\n  format raw\n  maxlen 1024\n  size {}\n  server agent {}\n\n",
                     kAccessRingBytes, InnerSocket(config, "access"));
}

std::string RenderAccessLogChoice(const RouteRule& rule, const std::string& at) {
  if (!rule.access_log) return "";
  return fmt::format(R"(  http-request set-var(txn.id) uuid if {0}
  http-request set-header X-Request-Id %[var(txn.id)] if {0}
  http-request set-log-level debug if {0}
)",
                     at);
}

std::string RenderUnmeasured(const DoorTable& table, std::string_view phase, std::string_view condition) {
  std::string out = fmt::format("  {} set-log-level silent if {}\n", phase, condition);
  if (HasAccessLogs(table))
    out += fmt::format("  {} set-log-level debug if {{ var(txn.id) -m found }} {}\n", phase, condition);
  return out;
}

Result<std::shared_ptr<void>> ListenToAccessLog(boost::asio::io_context& io, const DoorConfig& config,
                                                std::function<void(std::string_view)> on_line) {
  const std::string path = config.dir + "/access.sock";
  const auto listener = std::make_shared<AccessListener>(
      AccessListener{boost::asio::local::stream_protocol::acceptor(io), std::move(on_line)});
  auto& acceptor = listener->acceptor;
  ::unlink(path.c_str());
  boost::system::error_code error;
  acceptor.open({}, error);
  if (!error) acceptor.bind({path}, error);
  if (!error && config.worker.uid != 0 && ::chown(path.c_str(), config.worker.uid, config.worker.gid) != 0)
    error = {errno, boost::system::system_category()};
  if (!error) acceptor.listen(AccessSocket::max_listen_connections, error);
  if (error)
    return Fail(Reaction::kRetryLater, fmt::format("cannot listen on {}: {}", path, error.message()));
  boost::asio::co_spawn(io, AcceptAccessWriters(listener), boost::asio::detached);
  return std::shared_ptr<void>(listener.get(), [listener](void*) {
    boost::system::error_code ignored;
    listener->acceptor.close(ignored);
  });
}

}  // namespace hs
