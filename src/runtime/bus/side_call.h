// A call that blocks, on a thread of its own. The loop looks for its end. Destroying it waits for that.
#pragma once

#include <future>
#include <optional>
#include <utility>

#include "base/time.h"

namespace hs {

template <typename Answer>
class SideCall {
 public:
  // Where no thread can be made, Take() runs it.
  template <typename Function>
  void Start(Function function) {
    future_ = std::async(std::launch::async | std::launch::deferred, std::move(function));
  }
  bool busy() const { return future_.valid(); }
  std::optional<Answer> Take() {
    if (!busy() || future_.wait_for(0s) == std::future_status::timeout) return std::nullopt;
    return future_.get();
  }

 private:
  std::future<Answer> future_;
};

}  // namespace hs
