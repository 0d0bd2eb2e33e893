// The newest word of the agent on the cluster, for all threads.
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>

#include "core/data/world.h"

namespace hs {

class WorldBoard {
 public:
  void Set(DataWorld world) {
    const std::lock_guard lock(mutex_);
    world_ = std::make_shared<const DataWorld>(std::move(world));
    changed_.notify_all();
  }
  // Ends every wait, as a change would.
  void Wake() {
    const std::lock_guard lock(mutex_);
    world_ = std::make_shared<const DataWorld>(*world_);
    changed_.notify_all();
  }
  std::shared_ptr<const DataWorld> Get() const {
    const std::lock_guard lock(mutex_);
    return world_;
  }
  // Until it is another than `seen`, or for so long.
  std::shared_ptr<const DataWorld> WaitForChange(const std::shared_ptr<const DataWorld>& seen,
                                                 Duration wait) const {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, wait, [&] { return world_ != seen; });
    return world_;
  }
  // By the clock that all boxes share.
  std::uint64_t NowUs() const {
    const auto own = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(own).count() +
                                      Get()->clock_ahead_us);
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::shared_ptr<const DataWorld> world_ = std::make_shared<const DataWorld>();
};

}  // namespace hs
