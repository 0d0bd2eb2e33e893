#include "core/membership/lateness.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr Duration kLatenessWindow = 5s;
// Any box is so late now and then; the usual waits allow for it.
constexpr Duration kLateUsual = 20ms;
constexpr std::size_t kOverdueKept = 16;
constexpr std::size_t kSlowMembers = 3;

}  // namespace

Lateness::Lateness(const Tunables& tunables, Time start)
    : late_wake_(tunables.late_wake),
      sleep_(std::max<Duration>(tunables.late_wake, 2 * tunables.probe_interval)),
      window_(start) {}

void Lateness::Woke(Time now, Duration late) {
  if (!IsSleep(late)) return Note(now, std::clamp(late - kLateUsual, Duration{}, late_wake_));
  overdue_.clear();  // the sleep would count as their round trip
  const bool again = now - late - std::exchange(woke_, now) < kLatenessWindow;
  const Duration before = std::exchange(slept_, late);
  Note(now, again && !prompt_ ? std::min({before, late, kStarvedMax}) : Duration{});
}

void Lateness::SetPrompt(bool prompt) {
  prompt_ = prompt;
  if (!prompt) return;
  late_ = std::min(late_, late_wake_);
  late_before_ = std::min(late_before_, late_wake_);
}

void Lateness::Overdue(std::uint32_t sequence, NodeId target, Time sent) {
  if (overdue_.size() == kOverdueKept) overdue_.erase(overdue_.begin());
  overdue_.push_back({sequence, target, sent});
}

void Lateness::Answered(Time now, NodeId from, std::uint32_t sequence) {
  const auto question = std::ranges::find(overdue_, sequence, &Question::sequence);
  if (question == overdue_.end() || question->target != from) return;
  std::erase_if(slow_,
                [&](const Answer& of) { return of.from == from || now - of.at > 2 * kLatenessWindow; });
  if (slow_.size() == kSlowMembers) slow_.erase(slow_.begin());
  slow_.push_back({from, now, now - question->sent});
  overdue_.erase(question);
  if (slow_.size() < kSlowMembers) return;
  // A round trip holds two wakes.
  Note(now, std::min(std::ranges::min(slow_, {}, &Answer::round_trip).round_trip / 2, late_wake_));
}

void Lateness::Note(Time now, Duration late) {
  if (now - window_ >= kLatenessWindow) {
    late_before_ = now - window_ < 2 * kLatenessWindow ? late_ : Duration{};
    late_ = {};
    window_ = now;
  }
  late_ = std::max(late_, late);
}

}  // namespace hs
