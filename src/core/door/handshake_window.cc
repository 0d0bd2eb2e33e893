#include "core/door/handshake_window.h"

#include <algorithm>
#include <cmath>
#include <ranges>

namespace hs {
namespace {

constexpr Duration kSampleGapMax = 2s;  // The door was idle or frozen.
constexpr Duration kHandshakeRateSpan = 1s;
constexpr Duration kGrowthSpan = 200ms;
constexpr Duration kSamplePauseMin = 100ms, kSamplePauseMax = 400ms;
constexpr double kHandshakesPerSample = 16;

constexpr double kBacklogSecondsMax = 1.5;  // Clients give up after 3 to 5 s.
constexpr std::int64_t kBurstMax = 1200;
constexpr Duration kBurstSpan = 2s;
constexpr double kShedShareMin = 0.1;

// The backlog that the window allows. It keeps the door busy from one sample to the next.
constexpr double kWindowSeconds = 0.25;
constexpr std::int64_t kHandshakesMin = 32;

// HAProxy takes only a few connections from the kernel between two handshakes. If more arrive, the accept queue grows.
// A closed window empties that queue within milliseconds.
constexpr double kQueueSecondsOfFlooding = 0.25;
constexpr double kQueueSecondsMax = 1;

// The kernel passes more than the door serves. The window's refusals then show that the overload lasts.
constexpr double kPassedTimes = 2;
constexpr double kServedMemory = 5;  // seconds

double SecondsBetween(Time from, Time to) { return std::chrono::duration<double>(to - from).count(); }

}  // namespace

std::optional<WindowLimits> HandshakeWindow::Step(Time now, const HandshakeSample& sample) {
  if (!points_.empty()) served_most_ *= std::exp(-SecondsBetween(points_.back().at, now) / kServedMemory);
  RecordSample(now, sample);
  served_most_ = std::max(served_most_, RecentRates().served);
  points_.back().per_second = PerSecond();
  resets_backlog_ = !sheds_ && IsOverloaded();
  if (resets_backlog_) {
    sheds_ = true;
    sheds_since_ = now;
  } else if (sheds_ && HasRecovered()) {
    sheds_ = false;
    backlog_begin_.reset();
  }
  return sheds_ ? std::optional(Limits()) : std::nullopt;
}

// A sample costs the door as much as half a handshake, so a slow door is asked less often.
std::optional<Duration> HandshakeWindow::Pause() const {
  if (!sheds_ && !backlog_begin_) return std::nullopt;
  if (!sheds_) return kGrowthSpan;
  if (resets_backlog_ || Limits().flooding == WindowLimits::kClosed) return kSamplePauseMin;
  const double seconds = kHandshakesPerSample / std::max(1.0, RecentRates().served);
  return std::clamp<Duration>(std::chrono::milliseconds(static_cast<std::int64_t>(1000 * seconds)),
                              kSamplePauseMin, kSamplePauseMax);
}

// Whatever waits now counts as a burst that has just come.
void HandshakeWindow::BeginHistory(Time now, const HandshakeSample& sample, std::int64_t unfinished_before) {
  const std::int64_t begun =
      std::clamp<std::int64_t>(sample.unfinished - unfinished_before, 0, sample.runnable);
  points_ = {
      {{sample.arrived - begun, sample.admitted - begun, sample.unfinished - begun}, now - kGrowthSpan}};
  backlog_begin_.reset();
  sheds_since_ = now;
}

void HandshakeWindow::RecordSample(Time now, const HandshakeSample& sample) {
  // The counts fall when a reload replaces the worker.
  if (points_.empty() || sample.arrived < points_.back().arrived) {
    BeginHistory(now, sample, 0);
  } else if (now - points_.back().at > kSampleGapMax) {
    BeginHistory(now, sample, backlog_begin_.value_or(points_.back()).unfinished);
    sheds_ = false;
  }
  const Point calm = backlog_begin_.value_or(points_.back());
  // Requests on open connections are runnable too, and a handshake that waits for its client is unfinished too.
  const std::int64_t begun = sample.unfinished - calm.unfinished + calm.backlog;
  const std::int64_t backlog = std::clamp<std::int64_t>(begun, 0, sample.runnable) + sample.queued;
  backlog_begin_ = backlog >= kHandshakesMin ? std::optional(calm) : std::nullopt;
  if (resets_backlog_) points_.clear();  // Those connections would count as served.
  points_.push_back({sample, now, backlog});
  while (points_.size() > 1 && now - points_[1].at >= kHandshakeRateSpan) points_.pop_front();
}

const HandshakeWindow::Point& HandshakeWindow::Before(Duration age) const {
  for (const Point& point : points_ | std::views::reverse) {
    if (points_.back().at - point.at >= age) return point;
  }
  return points_.front();
}

HandshakeWindow::Rates HandshakeWindow::RecentRates() const {
  const Point& first = points_.front();
  const Point& last = points_.back();
  if (last.at == first.at) return {};
  const auto rate = [&](std::int64_t count) {
    return static_cast<double>(std::max<std::int64_t>(0, count)) / SecondsBetween(first.at, last.at);
  };
  const std::int64_t admitted = last.admitted - first.admitted;
  const std::int64_t held_back = (last.backlog - last.queued) - (first.backlog - first.queued);
  return {rate(last.arrived - first.arrived), rate(admitted), rate(admitted - held_back)};
}

bool HandshakeWindow::IsOverloaded() const {
  if (!backlog_begin_) return false;
  const Point& last = points_.back();
  const Point& recent = Before(kGrowthSpan);
  const auto offered_rate = [&](const Point& since) {
    return static_cast<double>(last.arrived + last.queued - since.arrived - since.queued) /
           SecondsBetween(since.at, last.at);
  };
  if (last.backlog <= recent.backlog) return false;
  // The handshakes of a burst all finish late, so its backlog grows with the usual traffic. But the arrivals have slowed.
  const bool is_burst =
      last.backlog <= kBurstMax &&
      (last.at - backlog_begin_->at < kBurstSpan || offered_rate(recent) < offered_rate(*backlog_begin_) / 2);
  const bool is_long = static_cast<double>(last.backlog) > RecentRates().served * kBacklogSecondsMax;
  return !is_burst && is_long;
}

bool HandshakeWindow::HasRecovered() const {
  const Rates rates = RecentRates();
  const bool kernel_refuses =
      rates.arrived > (1 - kShedShareMin) * static_cast<double>(points_.front().per_second);
  return points_.back().at - sheds_since_ >= kHandshakeRateSpan && !kernel_refuses &&
         rates.arrived - rates.admitted <= rates.arrived * kShedShareMin;
}

std::int64_t HandshakeWindow::PerSecond() const {
  return std::max(kHandshakesMin, static_cast<std::int64_t>(kPassedTimes * served_most_));
}

// Each runnable task takes a place in the window, so requests on open connections and handshakes with other boxes go first.
WindowLimits HandshakeWindow::Limits() const {
  const Point& last = points_.back();
  const Rates rates = RecentRates();
  const std::int64_t window =
      std::max(kHandshakesMin, static_cast<std::int64_t>(rates.served * kWindowSeconds));
  const std::int64_t empty = last.unfinished - last.runnable;
  const auto is_queue_over = [&](double seconds) {
    return last.queued > kHandshakesMin && static_cast<double>(last.queued) > rates.arrived * seconds;
  };
  return {.ordinary = is_queue_over(kQueueSecondsMax) ? WindowLimits::kClosed : empty + window,
          .flooding = is_queue_over(kQueueSecondsOfFlooding) ? WindowLimits::kClosed : empty + window / 2,
          .per_second = last.per_second,
          .resets_backlog = resets_backlog_};
}

}  // namespace hs
