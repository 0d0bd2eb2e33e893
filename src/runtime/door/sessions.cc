#include "runtime/door/sessions.h"

#include <fmt/format.h>

#include "base/text.h"
#include "runtime/door/control.h"

namespace hs {
namespace {

// SC_ST_EST of HAProxy's `enum sc_state`. The states before it lead to a connection.
constexpr int kEstablished = 8;

// A line of another form counts as established.
bool IsConnecting(std::string_view session) {
  constexpr std::string_view kServerSide = " scb=[";
  const std::size_t at = session.find(kServerSide);
  if (at == std::string_view::npos) return false;
  session.remove_prefix(at + kServerSide.size());
  return ParseInteger<int>(TakeUpTo(session, ',')).value_or(kEstablished) < kEstablished;
}

}  // namespace

std::vector<std::string> ShutdownCommands(std::string_view listing, std::string_view server) {
  std::string_view name = server;
  const std::string_view backend = TakeUpTo(name, '/');
  const std::string of_server = fmt::format(" be={} srv={} ", backend, name);
  std::vector<std::string> one_by_one;
  bool some_connect = false;
  for (std::string_view session : Split(listing, '\n')) {
    if (!session.contains(of_server)) continue;
    if (IsConnecting(session)) {
      some_connect = true;
    } else {
      one_by_one.push_back(fmt::format("shutdown session {}", TakeUpTo(session, ':')));
    }
  }
  if (some_connect) return one_by_one;
  // A session's id is its address in memory, which the next session may get. So ids are used only where needed.
  return {fmt::format("{}{}", kShutdownSessions, server)};
}

boost::asio::awaitable<Result<void>> ShutdownSessions(std::string socket_path, std::string worker,
                                                      std::string server, Duration timeout) {
  const Result<std::string> listing = co_await AskHaproxy(socket_path, worker + " show sess", timeout);
  const std::vector<std::string> commands = ShutdownCommands(listing.value_or(""), server);
  for (const std::string& command : commands) {
    const Result<std::string> done =
        co_await AskHaproxy(socket_path, fmt::format("{} {}", worker, command), timeout);
    if (!done) co_return std::unexpected(done.error());
  }
  co_return Result<void>{};
}

}  // namespace hs
