#include "runtime/network/resolver/upstream.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "runtime/network/resolver/sockets.h"
#include "runtime/os/fd.h"

namespace hs::dns {
namespace {

using std::chrono::milliseconds;

// A server that let its turn pass gets shorter turns for a while, so that a dead one does not cost each lookup 4 s.
constexpr std::chrono::seconds kSilenceRemembered{30};
constexpr milliseconds kSilentServerTurn{1000};

// The next server's reply has to reach a client that waits for one timeout only. The earlier server may still reply.
milliseconds TurnOf(const Settings& settings) { return milliseconds(settings.timeout) * 4 / 5; }

bool IsUsable(Verdict verdict) {
  return verdict == Verdict::kFound || verdict == Verdict::kNoData || verdict == Verdict::kNoSuchName;
}

Reply AskByTcp(const Settings& settings, const std::vector<std::string>& servers,
               const std::string& message) {
  Reply failure;
  for (const std::string& server : servers) {
    const bool last = &server == &servers.back();
    const Fd stream = ConnectTo(server, SOCK_STREAM, settings.timeout * (last ? settings.attempts : 1));
    std::string reply;
    if (!stream || !SendWhole(stream, message) || !ReceiveWhole(stream, reply)) continue;
    const Verdict verdict = Judge(message, reply);
    if (IsUsable(verdict)) return {verdict, std::move(reply)};
    if (verdict == Verdict::kServerFailure) failure.verdict = verdict;
  }
  return failure;
}

// One question to one server.
struct Exchange {
  Fd socket;
  bool awaited = false;
  std::chrono::steady_clock::time_point first_sent;
};

// An error of the socket, such as a closed port, is kUnusable.
Reply ReceiveReply(const Fd& socket, const std::string& message) {
  const ssize_t size = recv(socket.get(), nullptr, 0, MSG_DONTWAIT | MSG_PEEK | MSG_TRUNC);
  if (size < 0) return {errno == EAGAIN ? Verdict::kUnrelated : Verdict::kUnusable, {}};
  std::string reply(static_cast<std::size_t>(size), '\0');
  if (recv(socket.get(), reply.data(), reply.size(), MSG_DONTWAIT) != size) return {};
  const Verdict verdict = Judge(message, reply);
  return {verdict, std::move(reply)};
}

// The first exchange with something to read. None: the time is over, or none is awaited.
std::optional<std::size_t> AwaitReply(const std::vector<Exchange>& exchanges,
                                      std::chrono::steady_clock::time_point until) {
  std::vector<pollfd> waits;
  for (const Exchange& exchange : exchanges)
    waits.push_back({exchange.awaited ? exchange.socket.get() : -1, POLLIN, 0});
  while (std::ranges::any_of(exchanges, &Exchange::awaited)) {
    const auto left = std::chrono::ceil<milliseconds>(until - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    if (poll(waits.data(), waits.size(), static_cast<int>(left.count())) <= 0) continue;
    for (std::size_t i = 0; i < waits.size(); ++i)
      if (waits[i].revents != 0) return i;
  }
  return std::nullopt;
}

}  // namespace

Reply Upstream::Ask(const Settings& settings, const std::string& message) {
  std::vector<std::string> servers = settings.servers;
  if (servers.empty()) return {};
  if (settings.rotate)
    std::ranges::rotate(servers, servers.begin() + static_cast<std::ptrdiff_t>(rotation_++ % servers.size()));
  return settings.use_tcp ? AskByTcp(settings, servers, message) : AskByUdp(settings, servers, message);
}

Reply Upstream::AskByUdp(const Settings& settings, const std::vector<std::string>& servers,
                         const std::string& message) {
  std::vector<Exchange> exchanges(servers.size());
  const std::size_t turns = servers.size() * static_cast<std::size_t>(settings.attempts);
  const Clock::time_point end = Clock::now() + settings.timeout * static_cast<int>(turns);
  Reply best;
  // "No such name" stands once each earlier server has had a whole turn: that one may know names of its own.
  std::size_t denier = 0;
  const auto denial_stands_at = [&] {
    Clock::time_point at;
    for (std::size_t i = 0; i < denier; ++i)
      if (exchanges[i].awaited) at = std::max(at, exchanges[i].first_sent + TurnOf(settings));
    return at;
  };
  for (std::size_t turn = 0; turn < turns && best.verdict != Verdict::kNoSuchName; ++turn) {
    const std::size_t current = turn % servers.size();
    Exchange& exchange = exchanges[current];
    if (!exchange.socket)
      exchange = {ConnectTo(servers[current], SOCK_DGRAM, settings.timeout), false, Clock::now()};
    exchange.awaited = exchange.socket && send(exchange.socket.get(), message.data(), message.size(), 0) > 0;
    const bool last = turn + 1 == turns;
    const bool shortened = turn + 1 < servers.size() && IsSilent(servers[current]);
    Clock::time_point until =
        Clock::now() + (shortened ? std::min(kSilentServerTurn, TurnOf(settings)) : TurnOf(settings));
    if (last) until = end;
    while (exchange.awaited || last || best.verdict == Verdict::kNoSuchName) {
      const auto from =
          AwaitReply(exchanges, best.verdict == Verdict::kNoSuchName ? denial_stands_at() : until);
      if (!from) break;
      Reply reply = ReceiveReply(exchanges[*from].socket, message);
      if (reply.verdict == Verdict::kUnrelated) continue;
      exchanges[*from].awaited = false;
      NoteReply(servers[*from]);
      if (reply.verdict == Verdict::kFound || reply.verdict == Verdict::kNoData) return reply;
      if (reply.verdict == Verdict::kNoSuchName) {
        denier = *from;
        best = std::move(reply);
      } else if (best.verdict == Verdict::kUnusable) {
        best.verdict = reply.verdict;
      }
    }
    if (exchange.awaited && !shortened && best.verdict != Verdict::kNoSuchName) NoteSilence(servers[current]);
  }
  return best;
}

bool Upstream::IsSilent(const std::string& server) {
  const std::lock_guard lock(mutex_);
  std::erase_if(silent_until_, [now = Clock::now()](const auto& entry) { return entry.second <= now; });
  return silent_until_.contains(server);
}

void Upstream::NoteSilence(const std::string& server) {
  const std::lock_guard lock(mutex_);
  silent_until_[server] = Clock::now() + kSilenceRemembered;
}

void Upstream::NoteReply(const std::string& server) {
  const std::lock_guard lock(mutex_);
  silent_until_.erase(server);
}

}  // namespace hs::dns
