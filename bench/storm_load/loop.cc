#include "loop.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cmath>
#include <ctime>
#include <system_error>

namespace storm {

Loop::Loop() : epoll_(epoll_create1(EPOLL_CLOEXEC)) { start_ = Now(); }

double Loop::Now() const {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9 - start_;
}

void Loop::Watch(int socket, Action action) {
  epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLET, .data = {.fd = socket}};
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, socket, &event) != 0)
    throw std::system_error(errno, std::generic_category(), "epoll_ctl");
  watched_[socket] = std::move(action);
}

void Loop::RunUntil(const std::function<bool()>& done) {
  std::array<epoll_event, 16> events{};  // few, so that a burst of handshakes does not delay the timers
  while (!done()) {
    const double wait = timers_.empty() ? 1 : std::max(0.0, timers_.begin()->first - Now());
    const int count =
        epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(std::ceil(wait * 1000)));
    for (int i = 0; i < count; ++i) {
      const auto found = watched_.find(events.at(i).data.fd);
      if (found != watched_.end()) Action(found->second)();  // a copy, since it may forget its socket
    }
    const double now = Now();
    while (!timers_.empty() && timers_.begin()->first <= now) timers_.extract(timers_.begin()).mapped()();
  }
}

}  // namespace storm
