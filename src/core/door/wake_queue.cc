#include "core/door/wake_queue.h"

#include <algorithm>
#include <utility>

#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr Duration kGateLook = 500ms;
constexpr Duration kGateBriefly = 5s;
// Between two requests that go on.
constexpr Duration kGateGapMin = 1ms;
constexpr Duration kGateGapMax = 20ms;

}  // namespace

void WakeQueue::Expect(GateTable table) {
  for (const auto& [backend, service] : table) closed_[backend] = service;
  expected_ = std::move(table);
}

void WakeQueue::Reached(Time now, GateTable table) {
  closed_ = expected_;
  closed_.merge(table);
  due_ = now;
}

bool WakeQueue::Hold(Time now, const std::string& backend, std::uint64_t request, std::size_t waiting_max) {
  const bool first = !queues_.contains(backend);
  if (first ? !closed_.contains(backend) : waiting_ >= waiting_max) return false;
  queues_[backend].waiters.push_back({request, now});
  ++waiting_;
  if (first) due_ = now;
  return true;
}

WakeQueue::Outputs WakeQueue::Step(Time now) {
  Outputs outputs;
  const auto release_first = [&](std::deque<Waiter>& waiters) {
    outputs.released.push_back(waiters.front().request);
    waiters.pop_front();
    --waiting_;
  };
  due_ = now + kGateLook;
  for (auto& [backend, queue] : queues_) {
    std::deque<Waiter>& waiters = queue.waiters;
    if (const auto gate = closed_.find(backend); gate != closed_.end()) {
      const Duration patience = gate->second.empty() ? kGateBriefly : kWakePatience;
      while (!waiters.empty() && now - waiters.front().came >= patience) release_first(waiters);
      if (gate->second.empty() || now < queue.tell_at) continue;
      queue.tell_at = now + kGateLook;
      outputs.needed.push_back(gate->second);
      continue;
    }
    queue.next = std::max(queue.next, now - kGateGapMax);
    while (!waiters.empty() && queue.next <= now) {
      if (waiters.size() > 1)
        queue.next += std::clamp<Duration>(waiters[1].came - waiters[0].came, kGateGapMin, kGateGapMax);
      release_first(waiters);
    }
    if (!waiters.empty()) due_ = std::min(due_, queue.next);
  }
  std::erase_if(queues_, [](const auto& entry) { return entry.second.waiters.empty(); });
  return outputs;
}

}  // namespace hs
