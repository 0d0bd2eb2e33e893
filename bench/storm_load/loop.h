// The event loop of the load generator: sockets and timers on one thread. Times are seconds since its start.
#pragma once

#include <functional>
#include <map>
#include <unordered_map>

namespace storm {

class Loop {
 public:
  using Action = std::function<void()>;

  Loop();

  double Now() const;
  void At(double time, Action action) { timers_.emplace(time, std::move(action)); }

  // Edge-triggered, for reading and writing. An action may also run when its socket has nothing new.
  void Watch(int socket, Action action);
  void Forget(int socket) { watched_.erase(socket); }

  void RunUntil(const std::function<bool()>& done);

 private:
  int epoll_;
  double start_ = 0;
  std::multimap<double, Action> timers_;
  std::unordered_map<int, Action> watched_;
};

}  // namespace storm
