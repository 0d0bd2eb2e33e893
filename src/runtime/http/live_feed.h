// One look at the cluster for all dashboards that are open at this node.
//
// However large the cluster is, looking takes at most 1 % of a core: after a look the next one waits a hundred times
// (HttpLimits::pause_per_look) as long as this one took.
#pragma once

#include <chrono>
#include <ctime>
#include <memory>

#include "api/load/live.h"
#include "runtime/http/backend.h"
#include "runtime/http/collector.h"

namespace hs {

class LiveFeed : public std::enable_shared_from_this<LiveFeed> {
 public:
  LiveFeed(ApiBackend& backend, int pause_per_look) : backend_(backend), pause_per_look_(pause_per_look) {}

  // As LiveBoard has it.
  std::string Since(std::uint64_t& version) {
    if (std::chrono::steady_clock::now() >= next_look_) Look();
    return board_.Since(version);
  }

 private:
  static constexpr std::chrono::milliseconds kLookPause{50};
  // Loads change all the time, so each page gets all of them, in large clusters less often.
  static constexpr std::chrono::seconds kTopPause{2};
  static constexpr std::size_t kTopBytesPerSecond = 50'000;

  // Of this thread alone: other programs on a busy box make no look dearer.
  static std::chrono::nanoseconds Used() {
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  }

  void Look() {
    const auto begin = Used();
    const NodeView view = backend_.View();
    board_.Look(view);
    if (std::chrono::steady_clock::now() >= next_top_) AskTop(view);
    const std::chrono::nanoseconds pause = pause_per_look_ * (Used() - begin);
    next_look_ = std::chrono::steady_clock::now() + std::max<std::chrono::nanoseconds>(kLookPause, pause);
  }

  // Once for all pages: another node may have to be asked.
  void AskTop(const NodeView& view) {
    static const Who kPages{"dashboards", Access::kRead};
    next_top_ = std::chrono::steady_clock::now() + kTopPause;
    ApiResult top =
        Handle({.method = "GET", .path = "/v1/top", .query = "", .body = "", .who = kPages}, view);
    if (auto* own = std::get_if<ApiResponse>(&top)) return TakeTop(std::move(own->body));
    auto* ask = std::get_if<AskNodeCommand>(&top);
    if (ask == nullptr) return;
    backend_.FetchFrom(ask->node, ask->target,
                       std::make_shared<Collector>([feed = weak_from_this(),
                                                    own = std::move(ask->own.body)](const std::string& told) {
                         // Nothing, or cut off on the way.
                         if (const auto live = feed.lock()) live->TakeTop(told.ends_with('}') ? told : own);
                       }));
  }

  void TakeTop(std::string answer) {
    next_top_ += std::chrono::seconds(answer.size() / kTopBytesPerSecond);
    board_.TakeTop(std::move(answer));
  }

  ApiBackend& backend_;
  const int pause_per_look_;
  LiveBoard board_;
  std::chrono::steady_clock::time_point next_look_{}, next_top_{};
};

}  // namespace hs
