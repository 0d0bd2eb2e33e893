#include "runtime/door/wake_gate.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <cstring>
#include <deque>
#include <vector>

#include "core/model/sleep.h"
#include "runtime/door/waiting.h"
#include "runtime/os/unix_socket.h"
#include "runtime/transport/client_hello.h"

namespace hs {
namespace {

using GateClock = std::chrono::steady_clock;
using GateStream = boost::asio::posix::stream_descriptor;

constexpr Duration kGateLook = 500ms;
constexpr Duration kGateBriefly = 5s;
// Between two requests that go on.
constexpr Duration kGateGapMin = 1ms;
constexpr Duration kGateGapMax = 20ms;

}  // namespace

struct WakeGate::Impl : std::enable_shared_from_this<Impl> {
  explicit Impl(boost::asio::io_context& io) : listener(io), timer(io), pause(io) {}

  struct Waiter {
    std::shared_ptr<GateStream> stream;
    GateClock::time_point came;
  };
  struct Queue {
    std::deque<Waiter> waiters;
    GateClock::time_point told{};
    GateClock::time_point next{};  // the first waiter goes on then, if the backend is open
  };

  void Accept();
  void Take(const std::shared_ptr<GateStream>& stream);
  void Look();
  void LookAt(GateClock::time_point at);

  GateStream listener;
  boost::asio::steady_timer timer;
  boost::asio::steady_timer pause;
  OnWaiting on_waiting;
  GateTable expected;
  GateTable closed;
  std::map<std::string, Queue> queues;  // by backend; none is empty
  std::size_t waiting = 0;
  std::size_t waiting_max = 0;
};

void WakeGate::Impl::Accept() {
  const auto again = [self = shared_from_this()](const boost::system::error_code&) { self->Accept(); };
  while (listener.is_open()) {
    Fd asker(::accept4(listener.native_handle(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (!asker && errno == EAGAIN) return listener.async_wait(GateStream::wait_read, again);
    if (!asker) {  // no descriptor is free
      pause.expires_after(100ms);
      return pause.async_wait(again);
    }
    const auto stream = std::make_shared<GateStream>(listener.get_executor());
    boost::system::error_code error;
    stream->assign(asker.get(), error);
    if (error) continue;
    (void)asker.Release();
    stream->async_wait(GateStream::wait_read, [self = shared_from_this(), stream](
                                                  const boost::system::error_code&) { self->Take(stream); });
  }
}

// HAProxy writes its first message in one piece.
void WakeGate::Impl::Take(const std::shared_ptr<GateStream>& stream) {
  std::array<char, 8192> hello{};
  const ssize_t size = ::recv(stream->native_handle(), hello.data(), hello.size(), 0);
  if (size <= 0 || !listener.is_open()) return;
  const std::string backend(ServerNameIn({hello.data(), static_cast<std::size_t>(size)}));
  if (!closed.contains(backend) && !queues.contains(backend)) return;
  Queue& queue = queues[backend];
  const bool first = queue.waiters.empty();
  if (!first && waiting >= waiting_max) return;
  queue.waiters.push_back({stream, GateClock::now()});
  ++waiting;
  if (first) Look();
}

void WakeGate::Impl::LookAt(GateClock::time_point at) {
  if (queues.empty()) return;
  timer.expires_at(at);
  timer.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled) self->Look();
  });
}

void WakeGate::Impl::Look() {
  const auto now = GateClock::now();
  auto again = now + kGateLook;
  std::vector<std::string> needed;
  for (auto& [backend, queue] : queues) {
    std::deque<Waiter>& waiters = queue.waiters;
    const std::size_t before = waiters.size();
    if (const auto gate = closed.find(backend); gate != closed.end()) {
      const Duration patience = gate->second.empty() ? kGateBriefly : kWakePatience;
      while (!waiters.empty() && now - waiters.front().came >= patience) waiters.pop_front();
      if (!gate->second.empty() && now - queue.told >= kGateLook) {
        queue.told = now;
        needed.push_back(gate->second);
      }
    } else {
      queue.next = std::max(queue.next, now - kGateGapMax);
      while (!waiters.empty() && queue.next <= now) {
        const auto came = waiters.front().came;
        waiters.pop_front();
        if (!waiters.empty())
          queue.next += std::clamp<Duration>(waiters.front().came - came, kGateGapMin, kGateGapMax);
      }
      if (!waiters.empty()) again = std::min(again, queue.next);
    }
    waiting -= before - waiters.size();
  }
  std::erase_if(queues, [](const auto& entry) { return entry.second.waiters.empty(); });
  LookAt(again);
  for (const std::string& service : needed) {
    if (on_waiting) on_waiting(service);
  }
}

WakeGate::WakeGate(boost::asio::io_context& io) : impl_(std::make_shared<Impl>(io)) {}

void WakeGate::Tell(OnWaiting on_waiting) { impl_->on_waiting = std::move(on_waiting); }

void WakeGate::Expect(GateTable table) {
  for (const auto& [backend, service] : table) impl_->closed[backend] = service;
  impl_->expected = std::move(table);
}

void WakeGate::Reached(GateTable table) {
  impl_->closed = impl_->expected;
  impl_->closed.merge(table);
  impl_->LookAt(GateClock::now());
}

Result<void> WakeGate::Open(const DoorConfig& config) {
  if (impl_->listener.is_open() || impl_->closed.empty()) return {};
  const std::string path = GateSocketPath(config);
  Fd socket = BindUnix(path, SOCK_STREAM);
  const WorkerUser& worker = config.worker;
  rlimit files{};
  if (!socket || ::listen(socket.get(), SOMAXCONN) != 0 || ::getrlimit(RLIMIT_NOFILE, &files) != 0 ||
      (worker.uid != 0 && ::lchown(path.c_str(), worker.uid, worker.gid) != 0))
    return Fail(Reaction::kRetryLater, fmt::format("cannot listen on {}: {}", path, std::strerror(errno)));
  // A request that goes on takes up to three of HAProxy's connections. The agent needs descriptors for other work too.
  impl_->waiting_max = std::min<std::size_t>(config.connections_max / 3, files.rlim_cur / 3);
  boost::system::error_code error;
  impl_->listener.assign(socket.get(), error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("cannot watch {}: {}", path, error.message()));
  (void)socket.Release();
  impl_->Accept();
  return {};
}

void WakeGate::Close() {
  boost::system::error_code ignored;
  impl_->listener.close(ignored);
  impl_->on_waiting = nullptr;
  impl_->queues.clear();
  impl_->waiting = 0;
}

}  // namespace hs
