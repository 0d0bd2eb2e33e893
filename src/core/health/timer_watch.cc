#include "core/health/timer_watch.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr Duration kTimersStalledAfter = 15s;
// Meanwhile each answer repeats the reason, in case a datagram is lost.
constexpr Duration kTimersSilentAfter = kTimersStalledAfter + 3s;
constexpr Duration kCountedPerDatagramMax = 1s;
constexpr Duration kPauseLeast = 6s;  // A Tick is missing.
constexpr Duration kBacklogReadWithin = 5s;
// A clock that stops right after a pause is found this much later at most.
constexpr Duration kBacklogMax = 5min;
// The neighbour on the ring probes most often, and is among the first senders.
constexpr std::size_t kTimedSendersMax = 64;

}  // namespace

Duration TimerWatch::RecordInput(Time now) {
  const Duration gap = now - std::exchange(heard_at_, now);
  if (gap >= kPauseLeast) {
    backlog_ = std::min(backlog_ + gap, kBacklogMax);
    resumed_at_ = now;
  }
  return gap;
}

void TimerWatch::RecordTick(Time now) {
  RecordInput(now);
  if (now - resumed_at_ >= kBacklogReadWithin) backlog_ = {};
  state_ = State::kRunning;
  ticked_at_ = now;
  counted_ = {};
  senders_.clear();
}

void TimerWatch::RecordDatagram(Time now, NodeId from, WallMs sent_ms) {
  counted_ += std::min(RecordInput(now), kCountedPerDatagramMax);
  const Duration outside = CountBySender(from, sent_ms) - backlog_;
  // Datagrams that queued up during a pause span much time too, but this box's clock has counted that pause.
  const bool clock_stopped = now - ticked_at_ < outside / 2;
  const Duration waited = clock_stopped ? outside : counted_;
  if (waited >= kTimersStalledAfter) state_ = std::max(state_, State::kStalled);
  if (waited >= kTimersSilentAfter) state_ = State::kSilent;
}

Duration TimerWatch::CountBySender(NodeId from, WallMs sent_ms) {
  if (sent_ms == 0) return {};
  const auto sender = std::ranges::find(senders_, from, &Sender::id);
  if (sender == senders_.end()) {
    if (senders_.size() < kTimedSendersMax) senders_.push_back({from, sent_ms});
    return {};
  }
  // Steps back count too, so that reordered datagrams add nothing.
  const WallMs limit_ms = ToMs(kCountedPerDatagramMax);
  sender->counted += 1ms * std::clamp(sent_ms - std::exchange(sender->sent_ms, sent_ms), -limit_ms, limit_ms);
  return sender->counted;
}

}  // namespace hs
